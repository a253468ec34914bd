// BullMQ adds and works off jobs at three nodes while run-cluster changes the members. Each line of
// the input ends a phase, and names it. No error may come, and each job has to run once.

import { createInterface } from 'node:readline';
import { Queue, Worker } from 'bullmq';
import { done, equal, eventually, sleep, step, threeNodes } from '../lib/steps.mjs';

const mostWaiting = 100;
const errors = [];
const note = (error) => errors.push(String(error));
const runs = new Map();
let added = 0;
let isOver = false;
let last = Date.now();
const newPhase = () => ({ began: Date.now(), jobs: 0, pause: 0 });
let phase = newPhase();

async function work(job) {
  runs.set(job.data.number, (runs.get(job.data.number) ?? 0) + 1);
  phase.jobs += 1;
  phase.pause = Math.max(phase.pause, Date.now() - last);
  last = Date.now();
}

const producers = threeNodes.map(async (connection) => {
  new Worker('growth', work, { connection, concurrency: 4 }).on('error', note);
  const queue = new Queue('growth', { connection }).on('error', note);
  while (!isOver) {
    if (added - runs.size >= mostWaiting) await sleep(2);
    else await queue.add('job', { number: added++ }, { removeOnComplete: 1000 }).catch(note);
  }
});

for await (const name of createInterface({ input: process.stdin })) {
  const rate = Math.round((1000 * phase.jobs) / (Date.now() - phase.began));
  console.log(`    ${name}: ${rate} jobs a second, longest pause ${phase.pause} ms, ${errors.length} errors so far`);
  phase = newPhase();
}
isOver = true;

await step('growth/no-error', async () => {
  await Promise.all(producers);
  equal(errors.join('; '), '');
});
await step('growth/each-once', async () => {
  await eventually(() => runs.size === added);
  equal(new Set(runs.values()), new Set([1]));
});
done();
