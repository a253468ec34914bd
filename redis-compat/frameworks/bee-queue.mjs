// The job queue bee-queue with its default prefix. In a cluster each Queue object is connected to
// another node.

import Queue from 'bee-queue';
import { done, equal, eventually, queueTimeoutMs, sleep, sorted, step, threeNodes, upTo } from '../lib/steps.mjs';

// A step with three Queue objects of one new queue. An error event of any of them fails the step.
const queueStep = (name, body, settings = {}) => step(`queue/${name}`, async () => {
  const queues = threeNodes.map((redis) => new Queue(name, { redis, ...settings }));
  const error = new Promise((_, reject) => queues.forEach((queue) => queue.on('error', reject)));
  await Promise.race([Promise.all(queues.map((queue) => queue.ready())), error]);
  await Promise.race([body(queues), error]);
  await Promise.all(queues.map((queue) => queue.close()));
});

// Waits until so many jobs have ended, and no other job is left.
async function ended(queue, succeeded, failed = 0) {
  await eventually(async () => {
    const health = await queue.checkHealth();
    return health.succeeded + health.failed >= succeeded + failed;
  }, queueTimeoutMs);
  equal(await queue.checkHealth(),
    { waiting: 0, active: 0, delayed: 0, succeeded, failed, newestJob: succeeded + failed });
}

await queueStep('each-once', async (queues) => {
  const ran = [[], [], []];
  queues.forEach((queue, i) => queue.process(4, async ({ data }) => {
    ran[i].push(data.number);
    await sleep(5);
  }));
  const jobs = await Promise.all(
    upTo(300).map((number) => queues[number % 3].createJob({ number }).save()));
  equal(sorted(jobs.map(({ id }) => Number(id))), upTo(300));
  await ended(queues[0], 300);
  equal(sorted(ran.flat()), upTo(300));
  equal(ran.map((numbers) => numbers.length > 0), [true, true, true]);
});

await queueStep('order', async (queues) => {
  const ran = [];
  queues[1].process(async ({ data }) => ran.push(data.number));
  for (const number of upTo(30)) await queues[number % 3].createJob({ number }).save();
  await ended(queues[2], 30);
  equal(ran, upTo(30));
});

await queueStep('result', async ([producer, worker]) => {
  const job = await producer.createJob({ x: 2, y: 3 }).save();
  const result = new Promise((resolve) => job.on('succeeded', resolve));
  worker.process(async ({ data }) => data.x + data.y);
  equal(await result, 5);
});

// bee-queue runs delayed jobs only with this setting, on any server.
await queueStep('delay', async ([producer, ...workers]) => {
  const ran = [];
  const began = Date.now();
  for (const worker of workers) {
    worker.process(async ({ data: { delay } }) =>
      ran.push({ delay, early: Date.now() < began + delay }));
  }
  for (const delay of [2500, 500]) {
    await producer.createJob({ delay }).delayUntil(began + delay).save();
  }
  await ended(producer, 2);
  equal(ran, [{ delay: 500, early: false }, { delay: 2500, early: false }]);
}, { activateDelayedJobs: true });

await queueStep('retry', async ([producer, ...workers]) => {
  const attempts = { 2: 0, 9: 0 };
  for (const worker of workers) {
    worker.process(async ({ data: { failures } }) => {
      if (++attempts[failures] <= failures) throw new Error('not yet');
    });
  }
  await producer.createJob({ failures: 2 }).retries(5).save();
  await producer.createJob({ failures: 9 }).retries(1).save();
  await ended(producer, 1, 1);
  equal(attempts, { 2: 3, 9: 2 });
});

done();
