// Bull, with its default settings, works off 10,000 jobs while the coordinator dies twice. Each node
// has a producer and a worker. Every job whose add() was acknowledged must run; it may run twice.
// The script prints "kill" to have run-cluster kill the coordinator, and reads a line when it is back.

import { once } from 'node:events';
import Queue from 'bull';
import { sleep, threeNodes, upTo } from '../lib/steps.mjs';

const deaths = 2;
const jobsPerDeath = 5000;
const killAfterJobs = 1000;
// Twelve senders add at most 600 jobs a second, so that the load lasts until the node is back.
const senders = 12;
const senderPauseMs = 20;
// Bull gives a job out again when its lock of 30 s has ended and two checks, 30 s apart, have seen it.
const patienceMs = 120_000;
const timeLimitMs = 600_000;

const runs = new Map(); // number -> how often a worker got it
const acknowledged = new Map(); // number -> the id that add() returned
const errors = new Map(); // an error without its numbers -> how often it came
let sentAgain = 0;
let lastRunAt = Date.now();

const increment = (counts, key) => counts.set(key, (counts.get(key) ?? 0) + 1);
const noteError = (error) => increment(errors, error.code ?? error.message.replace(/\d+/g, 'N'));

async function add(queue, number) {
  while (!acknowledged.has(number)) {
    try {
      acknowledged.set(number, (await queue.add({ number })).id);
    } catch (error) {
      noteError(error);
      ++sentAgain;
      await sleep(100);
    }
  }
}

async function addThroughDeath(queues) {
  const before = acknowledged.size;
  const back = once(process.stdin, 'data');
  let sent = 0;
  await Promise.all(upTo(senders).map(async (sender) => {
    while (sent < jobsPerDeath) {
      if (++sent === killAfterJobs) console.log('kill');
      await add(queues[sender % 3], before + sent);
      await sleep(senderPauseMs);
    }
  }));
  await back;
}

const missing = () => [...acknowledged.keys()].filter((number) => !runs.has(number));

// A job that is still active can run again, so the count of repeats has to wait for it.
async function waitForTheRest(queue) {
  while (Date.now() - lastRunAt < patienceMs) {
    const { waiting, active } = await queue.getJobCounts();
    if (missing().length + waiting + active === 0) return;
    await sleep(500);
  }
}

async function describe(queue, number) {
  const id = acknowledged.get(number);
  const job = await queue.getJob(id);
  const found = job && { data: job.data, state: await job.getState(), reason: job.failedReason };
  return `job ${number} was acknowledged with id ${id}, which now has ${JSON.stringify(found)}`;
}

setTimeout(() => {
  console.log(`FAIL bull-death queue/none-lost: no end after ${timeLimitMs / 1000} s`);
  process.exit(1);
}, timeLimitMs);

const began = Date.now();
const queues = threeNodes.map((node) => new Queue('deaths', { redis: { ...node } }));
for (const queue of queues) {
  queue.on('error', noteError);
  queue.process(4, async ({ data }) => {
    increment(runs, data.number);
    lastRunAt = Date.now();
  });
}
for (let death = 0; death < deaths; ++death) await addThroughDeath(queues);
await waitForTheRest(queues[0]);

const lost = missing();
const twice = [...runs.values()].filter((times) => times > 1).length;
console.log(`    bull-death: ${acknowledged.size} jobs acknowledged, ${lost.length} lost, ` +
  `${twice} came twice, ${sentAgain} sent again, ${Math.round((Date.now() - began) / 1000)} s`);
for (const [error, times] of errors) console.log(`    bull-death: ${times} x ${error}`);
console.log(`    bull-death: Bull counts ${JSON.stringify(await queues[0].getJobCounts())}`);
for (const number of lost.slice(0, 10)) {
  console.log(`FAIL bull-death queue/none-lost: ${await describe(queues[0], number)}`);
}
if (lost.length === 0) console.log('ok bull-death queue/none-lost');
process.exit(lost.length === 0 ? 0 : 1);
