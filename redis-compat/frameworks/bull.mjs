// Bull's job queue with its default settings and prefix. In a cluster each Queue object is connected
// to another node, like the processes of an application behind a load balancer.

import Queue from 'bull';
import { done, equal, eventually, queueTimeoutMs, sleep, sorted, step, threeNodes, upTo } from '../lib/steps.mjs';

// A step with three Queue objects of one new queue. An error event of any of them fails the step.
const queueStep = (name, body) => step(`queue/${name}`, async () => {
  const queues = threeNodes.map((node) => new Queue(name, { redis: { ...node } }));
  const error = new Promise((_, reject) => queues.forEach((queue) => queue.on('error', reject)));
  await Promise.race([body(queues), error]);
  await Promise.all(queues.map((queue) => queue.close()));
});

// Waits until so many jobs have ended, and no other job is left.
async function ended(queue, completed, failed = 0) {
  await eventually(async () => (await queue.getCompletedCount()) >= completed
    && (await queue.getFailedCount()) >= failed, queueTimeoutMs);
  equal(await queue.getJobCounts(),
    { waiting: 0, active: 0, delayed: 0, paused: 0, completed, failed });
}

await queueStep('each-once', async (queues) => {
  const ran = [[], [], []];
  queues.forEach((queue, i) => queue.process(4, async ({ data }) => {
    ran[i].push(data.number);
    await sleep(5);
  }));
  const jobs = await Promise.all(upTo(300).map((number) => queues[number % 3].add({ number })));
  equal(sorted(jobs.map(({ id }) => Number(id))), upTo(300));
  await ended(queues[0], 300);
  equal(sorted(ran.flat()), upTo(300));
  equal(ran.map((numbers) => numbers.length > 0), [true, true, true]);
});

await queueStep('order', async (queues) => {
  const ran = [];
  queues[1].process(async ({ data }) => ran.push(data.number));
  for (const number of upTo(30)) await queues[number % 3].add({ number });
  await ended(queues[2], 30);
  equal(ran, upTo(30));
});

await queueStep('priority', async (queues) => {
  for (const priority of [4, 2, 6, 1, 5, 3]) await queues[priority % 3].add({}, { priority });
  const ran = [];
  queues[2].process(async ({ opts }) => ran.push(opts.priority));
  await ended(queues[0], 6);
  equal(ran, upTo(6));
});

await queueStep('same-id', async (queues) => {
  await Promise.all(upTo(30).map((i) => queues[i % 3].add({}, { jobId: 'only' })));
  equal(await queues[0].getWaitingCount(), 1);
});

await queueStep('delay', async ([producer, ...workers]) => {
  const ran = [];
  for (const worker of workers) {
    worker.process(async ({ opts, timestamp }) =>
      ran.push({ delay: opts.delay, early: Date.now() < timestamp + opts.delay }));
  }
  for (const delay of [1500, 500]) await producer.add({}, { delay });
  await ended(producer, 2);
  equal(ran, [{ delay: 500, early: false }, { delay: 1500, early: false }]);
});

await queueStep('retry', async ([producer, ...workers]) => {
  const attempts = { 2: [], 9: [] };
  for (const worker of workers) {
    worker.process(async ({ data, attemptsMade }) => {
      attempts[data.failures].push(attemptsMade);
      if (attemptsMade < data.failures) throw new Error('not yet');
      return 'at last';
    });
  }
  const lucky = await producer.add({ failures: 2 }, { attempts: 3, backoff: 100 });
  const hopeless = await producer.add({ failures: 9 }, { attempts: 2 });
  equal(await lucky.finished(), 'at last');
  await ended(producer, 1, 1);
  equal(attempts, { 2: [0, 1, 2], 9: [0, 1] });
  equal((await producer.getJob(hopeless.id)).failedReason, 'not yet');
});

await queueStep('pause', async ([producer, worker, operator]) => {
  let runs = 0;
  worker.process(async () => ++runs);
  await operator.pause();
  await producer.addBulk(upTo(5).map(() => ({ data: {} })));
  await sleep(200);
  equal([runs, await operator.getPausedCount()], [0, 5]);
  await operator.resume();
  await ended(producer, 5);
  equal(runs, 5);
});

done();
