// Bottleneck's limits, shared through its ioredis datastore. In a cluster each limiter is connected
// to another node.

import Bottleneck from 'bottleneck';
import { done, equal, eventually, sleep, sorted, step, threeNodes, upTo } from '../lib/steps.mjs';

// A step with three limiters that share new limits. An error event of any of them fails the step.
const limitStep = (id, limits, body) => step(`limit/${id}`, async () => {
  const limiters = threeNodes.map((clientOptions) =>
    new Bottleneck({ id, datastore: 'ioredis', clientOptions, ...limits }));
  const error = new Promise((_, reject) => limiters.forEach((each) => each.on('error', reject)));
  await Promise.race([Promise.all(limiters.map((limiter) => limiter.ready())), error]);
  await Promise.race([body(limiters), error]);
  await Promise.all(limiters.map((limiter) => limiter.disconnect()));
});

await limitStep('at-once', { maxConcurrent: 2 }, async (limiters) => {
  const ran = [];
  let running = 0;
  let most = 0;
  await Promise.all(upTo(30).map((number) => limiters[number % 3].schedule(async () => {
    most = Math.max(most, ++running);
    // The first job waits for a second one, so that a slow machine reaches the limit too.
    await eventually(() => most >= 2);
    await sleep(30);
    ran.push(number);
    --running;
  })));
  equal([most, sorted(ran)], [2, upTo(30)]);
  equal([await limiters[0].running(), await limiters[1].done()], [0, 30]);
});

await limitStep('order', { maxConcurrent: 1 }, async (limiters) => {
  const ran = [[], [], []];
  await Promise.all(limiters.flatMap((limiter, i) =>
    upTo(8).map((number) => limiter.schedule(async () => ran[i].push(number)))));
  equal(ran, [upTo(8), upTo(8), upTo(8)]);
});

await limitStep('spacing', { minTime: 100 }, async (limiters) => {
  const began = Date.now();
  const starts = await Promise.all(
    upTo(9).map((i) => limiters[i % 3].schedule(async () => Date.now() - began)));
  // A job may start late, but not before its turn. Node's timers can be a few milliseconds early.
  equal(sorted(starts).filter((start, turn) => start < 100 * turn - 5), []);
});

await limitStep('reservoir', { reservoir: 5 }, async (limiters) => {
  let runs = 0;
  const jobs = upTo(12).map((i) => limiters[i % 3].schedule(async () => ++runs));
  await eventually(() => runs >= 5);
  await sleep(300);
  equal([runs, await limiters[1].currentReservoir()], [5, 0]);
  await limiters[2].incrementReservoir(7);
  equal(sorted(await Promise.all(jobs)), upTo(12));
  equal(await limiters[0].currentReservoir(), 0);
});

done();
