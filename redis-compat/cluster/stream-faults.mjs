// BullMQ with its default settings, and a group of ten consumers of a stream, work while the
// coordinator is killed and while it is cut off. Their connections are spread over three nodes.
// The script prints "kill" or "cut" and a key, to have run-faults do that to the key's coordinator.
// It reads a line when that is mended.

import { once } from 'node:events';
import { Queue, Worker } from 'bullmq';
import { Redis } from 'ioredis';
import { sleep, threeNodes, upTo } from '../lib/steps.mjs';

const faults = ['kill jobs', 'cut jobs', 'kill bull:faults:wait', 'cut bull:faults:wait'];
const calmMs = 2000;
const senders = 6;
const senderPauseMs = 20;
const consumers = 10;
const claimAfterMs = 5000;
// BullMQ gives a job out again when its lock of 30 s has ended and two checks, 30 s apart, have seen it.
const patienceMs = 150_000;

let isSending = true;
const connect = (node) => new Redis({ ...threeNodes[node % 3] }).on('error', () => {});

// Notes which jobs of one queue were acknowledged to their producers, and which have run.
class Ledger {
  acknowledged = new Set();
  runs = new Map();
  sent = 0;
  errors = 0;

  noteRun(number) { this.runs.set(number, (this.runs.get(number) ?? 0) + 1); }
  missing() { return [...this.acknowledged].filter((number) => !this.runs.has(number)); }

  async noteError() {
    ++this.errors;
    await sleep(100);
  }

  async send(add) {
    for (; isSending; await sleep(senderPauseMs)) {
      const number = ++this.sent;
      await add(number).then(() => this.acknowledged.add(number), () => this.noteError());
    }
  }

  // Returns whether no job is lost.
  report(name) {
    const lost = this.missing();
    const twice = [...this.runs.values()].filter((times) => times > 1).length;
    console.log(`    ${name}: ${this.acknowledged.size} jobs acknowledged, ${lost.length} lost, ` +
      `${twice} came twice, ${this.errors} errors`);
    const isGood = lost.length === 0 && this.acknowledged.size > 0;
    console.log(isGood ? `ok ${name} queue/none-lost` : `FAIL ${name} queue/none-lost: ${lost.slice(0, 10)}`);
    return isGood;
  }
}

const bullmq = new Ledger();
const queues = threeNodes.map((node) => {
  const options = { connection: { ...node } };
  new Worker('faults', async ({ data }) => bullmq.noteRun(data.number), { ...options, concurrency: 4 })
    .on('error', () => ++bullmq.errors);
  return new Queue('faults', options).on('error', () => ++bullmq.errors);
});

const group = new Ledger();
const readIds = new Set();
const readTwice = [];

async function consumeOnce(redis, name) {
  const [, claimed] = await redis.xautoclaim('jobs', 'workers', name, claimAfterMs, '0', 'COUNT', 10);
  const reply = await redis.xreadgroup('GROUP', 'workers', name, 'COUNT', 10, 'BLOCK', 1000, 'STREAMS', 'jobs', '>');
  const read = reply?.[0][1] ?? [];
  for (const [id] of read) {
    if (readIds.has(id)) readTwice.push(id);
    readIds.add(id);
  }
  for (const [id, [, number]] of [...claimed, ...read]) {
    group.noteRun(Number(number));
    await redis.xack('jobs', 'workers', id);
  }
}

const producers = upTo(3).map(connect);
await producers[0].xgroup('CREATE', 'jobs', 'workers', '0', 'MKSTREAM');
upTo(consumers).forEach(async (consumer) => {
  const redis = connect(consumer);
  for (;;) await consumeOnce(redis, `consumer${consumer}`).catch(() => group.noteError());
});

const sending = Promise.all(upTo(senders).flatMap((sender) => [
  bullmq.send((number) => queues[sender % 3].add('job', { number })),
  group.send((number) => producers[sender % 3].xadd('jobs', '*', 'number', number))]));
for (const fault of faults) {
  await sleep(calmMs);
  console.log(fault);
  await once(process.stdin, 'data');
}
await sleep(calmMs);
isSending = false;
await sending;
const deadline = Date.now() + patienceMs;
while (bullmq.missing().length + group.missing().length > 0 && Date.now() < deadline) await sleep(500);

const verdicts = [bullmq.report('bullmq-faults'), group.report('group-faults'), readTwice.length === 0];
console.log(readTwice.length === 0 ? 'ok group-faults queue/one-consumer'
  : `FAIL group-faults queue/one-consumer: ${readTwice.slice(0, 10)} were new to two`);
process.exit(verdicts.every(Boolean) ? 0 : 1);
