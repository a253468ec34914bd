// Locks with an owner and a time limit: redlock over ioredis.

import { Redis } from 'ioredis';
import Redlock from 'redlock';
import {
  done, equal, eventually, rejects, sleep, step, threeNodes, upTo,
} from '../lib/steps.mjs';

const clients = threeNodes.map((node) => new Redis(node));
const [redis] = clients;
// Two holders, as in two processes: one gives up at once, the other waits for its turn.
const hasty = new Redlock([clients[1]], { retryCount: 0 });
const patient = new Redlock([clients[2]], { retryCount: 400, retryDelay: 5, retryJitter: 2 });
// Outside of the home region, only its own connection is sure to see a decision at once.
const [, ofHasty, ofPatient] = clients;

const refuses = (promise) => rejects(promise, Redlock.LockError, 'Exceeded 0 attempts');

await step('lock/exclude', async () => {
  const lock = await patient.lock('door', 10_000);
  await refuses(hasty.lock('door', 10_000));
  const left = await ofPatient.pttl('door');
  equal(left > 9000 && left <= 10_000, true);
  await lock.unlock();
  await (await hasty.lock('door', 10_000)).unlock();
  equal(await ofHasty.exists('door'), 0);
});

await step('lock/wait', async () => {
  const lock = await hasty.lock('door', 10_000);
  let entered = false;
  const waiting = patient.lock('door', 10_000).then((next) => {
    entered = true;
    return next;
  });
  await sleep(100);
  equal(entered, false);
  await lock.unlock();
  await (await waiting).unlock();
});

await step('lock/extend', async () => {
  const lock = await patient.lock('door', 500);
  await lock.extend(10_000);
  await sleep(600);
  await refuses(hasty.lock('door', 10_000));
  await lock.unlock();
});

await step('lock/expire', async () => {
  const late = await patient.lock('door', 100);
  await eventually(async () => (await ofPatient.exists('door')) === 0);
  const lock = await hasty.lock('door', 10_000);
  // The lock is now that of another holder, which the first one must not take away.
  await rejects(late.unlock(), Redlock.LockError, 'Unable to fully release');
  await rejects(late.extend(10_000), Redlock.LockError, 'already expired');
  equal(await ofHasty.get('door'), lock.value);
  await lock.unlock();
});

await step('lock/several', async () => {
  const lock = await patient.lock(['door', 'gate'], 10_000);
  await refuses(hasty.lock('gate', 10_000));
  await refuses(hasty.lock(['window', 'door'], 10_000));
  equal(await redis.exists('window'), 0);
  await lock.extend(20_000);
  for (const key of ['door', 'gate']) equal((await ofPatient.pttl(key)) > 10_000, true);
  await lock.unlock();
  equal(await ofPatient.exists('door', 'gate'), 0);
});

// Without the lock most of these would read a number that another one is about to replace.
await step('lock/count', async () => {
  await Promise.all(Array.from({ length: 20 }, async () => {
    const lock = await patient.lock('counter lock', 10_000);
    const count = Number(await redis.get('locked counter'));
    await sleep(1);
    await redis.set('locked counter', count + 1);
    await lock.unlock();
  }));
  equal(await redis.get('locked counter'), '20');
});

// Each transfer locks two of three accounts, so any two transfers compete for an account.
await step('lock/transfer', async () => {
  const accounts = ['account:ada', 'account:bob', 'account:eve'];
  await Promise.all(upTo(18).map(async (amount) => {
    const client = clients[amount % 3];
    const pair = [accounts[amount % 3], accounts[(amount + 1) % 3]];
    const holder = new Redlock([client], { retryCount: 400, retryDelay: 20, retryJitter: 15 });
    const lock = await holder.lock(pair.map((account) => `${account} lock`), 10_000);
    const [from, to] = (await client.mget(pair)).map(Number);
    await sleep(1);
    await client.mset(pair[0], from - amount, pair[1], to + amount);
    await lock.unlock();
  }));
  equal(await redis.mget(accounts), ['-6', '12', '-6']);
});

done();
