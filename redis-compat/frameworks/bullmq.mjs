// BullMQ with its default settings and prefix. Its events are a stream. In a cluster the producer,
// the workers and the reader of events are connected to different nodes.

import { FlowProducer, Queue, QueueEvents, Worker } from 'bullmq';
import { done, equal, eventually, queueTimeoutMs, sleep, sorted, step, threeNodes, upTo } from '../lib/steps.mjs';

const at = (node) => ({ connection: { ...threeNodes[node] } });

// A step with a new queue, its events, and a function that starts a worker at each node.
const queueStep = (title, body) => step(`queue/${title}`, async () => {
  const name = `mq-${title}`; // Bull has the same prefix, and steps of the same titles
  const parts = [new Queue(name, at(0)), new QueueEvents(name, { ...at(1), lastEventId: '0' })];
  const work = (process) => parts.push(...[0, 1, 2].map((node) => new Worker(name, process, at(node))));
  try {
    await body(parts[0], parts[1], work);
  } finally {
    await Promise.all(parts.map((part) => part.close()));
  }
});

await queueStep('each-once', async (queue, events, work) => {
  const [ran, completed] = [[], []];
  events.on('completed', ({ jobId }) => completed.push(Number(jobId)));
  work(async ({ data }) => {
    ran.push(data.number);
    await sleep(2);
  });
  await Promise.all(upTo(300).map((number) => queue.add('job', { number })));
  await eventually(() => completed.length >= 300, queueTimeoutMs);
  equal([sorted(ran), sorted(completed)], [upTo(300), upTo(300)]);
});

await queueStep('delay-and-retry', async (queue, events, work) => {
  work(async ({ attemptsMade }) => {
    if (attemptsMade < 2) throw new Error('not yet');
    return attemptsMade;
  });
  const job = await queue.add('job', {}, { delay: 200, attempts: 3, backoff: 50 });
  equal(await job.waitUntilFinished(events), 2);
});

await queueStep('flow', async (queue, events, work) => {
  work(async (job) => job.data.number
    ?? Object.values(await job.getChildrenValues()).reduce((sum, number) => sum + number));
  const flows = new FlowProducer(at(2));
  const children = upTo(4).map((number) => ({ name: 'part', queueName: queue.name, data: { number } }));
  const { job } = await flows.add({ name: 'sum', queueName: queue.name, data: {}, children });
  equal(await job.waitUntilFinished(events), 10);
  await flows.close();
});

done();
