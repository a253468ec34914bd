// Limits and locks: first on the cluster classes, then on plain clients that are each connected to
// another node, like the processes of an application behind a load balancer.

import { Cluster, Redis } from 'ioredis';
import { RedisStore } from 'rate-limit-redis';
import { RateLimiterRedis, RateLimiterRes } from 'rate-limiter-flexible';
import { createCluster } from 'redis';
import Redlock from 'redlock';
import { nodes } from '../lib/cluster_steps.mjs';
import { done, equal, rejects, sleep, step, upTo } from '../lib/steps.mjs';

const users = Array.from({ length: 20 }, (_, i) => `user ${i}`);

// How many of 30 requests at once pass a limit of 5, if the limiters take turns.
async function countPassed(limiters, user) {
  const passed = await Promise.all(upTo(30).map(async (i) => {
    try {
      await limiters[i % limiters.length].consume(user);
      return true;
    } catch (refusal) {
      if (!(refusal instanceof RateLimiterRes)) throw refusal;
      return false;
    }
  }));
  return passed.filter(Boolean).length;
}

// What a counter says after 30 increments that are only safe under the lock.
async function countLocked(clients, name) {
  await Promise.all(upTo(30).map(async (i) => {
    const client = clients[i % clients.length];
    const holder = new Redlock([client], { retryCount: 1000, retryDelay: 5, retryJitter: 2 });
    const lock = await holder.lock(`${name} lock`, 10_000);
    const count = Number(await client.get(name));
    await sleep(1);
    await client.set(name, count + 1);
    await lock.unlock();
  }));
  return Number(await clients[0].get(name));
}

const cluster = new Cluster(nodes);
cluster.on('error', () => {});
const nodeRedis = createCluster({
  rootNodes: nodes.map(({ host, port }) => ({ url: `redis://${host}:${port}` })),
});
nodeRedis.on('error', () => {});
await nodeRedis.connect();

await step('limit/rate-limit-redis', async () => {
  const store = new RedisStore({
    sendCommandCluster: ({ key, isReadOnly, command }) =>
      nodeRedis.sendCommand(key, isReadOnly, command),
  });
  await store.init({ windowMs: 60_000 });
  for (const user of users) {
    const hits = await Promise.all(upTo(20).map(() => store.increment(user)));
    equal(hits.map(({ totalHits }) => totalHits).sort((a, b) => a - b), upTo(20));
  }
});

await step('limit/rate-limiter-flexible', async () => {
  const limiter = new RateLimiterRedis({ storeClient: cluster, points: 5, duration: 60 });
  for (const user of users) equal(await countPassed([limiter], user), 5);
});

await step('lock/redlock', async () => {
  const redlock = new Redlock([cluster], { retryCount: 0 });
  for (const user of users) {
    const lock = await redlock.lock([`{${user}}:door`, `{${user}}:gate`], 10_000);
    await rejects(redlock.lock(`{${user}}:gate`, 10_000), Redlock.LockError, 'Exceeded');
    await lock.extend(20_000);
    await lock.unlock();
    await (await redlock.lock(`{${user}}:gate`, 10_000)).unlock();
  }
  equal(await countLocked([cluster], 'counter'), 30);
});

const clients = nodes.map((node) => new Redis(node));

await step('limit/through-every-node', async () => {
  const limiters = clients.map((storeClient) =>
    new RateLimiterRedis({ storeClient, keyPrefix: 'nodes', points: 5, duration: 60 }));
  for (const user of users) equal(await countPassed(limiters, user), 5);
});

await step('lock/through-every-node', async () => {
  const holders = clients.map((client) => new Redlock([client], { retryCount: 0 }));
  for (const user of users) {
    const lock = await holders[0].lock(`${user}:door`, 10_000);
    for (const holder of holders) {
      await rejects(holder.lock(`${user}:door`, 10_000), Redlock.LockError, 'Exceeded');
    }
    await lock.unlock();
    await (await holders.at(-1).lock(`${user}:door`, 10_000)).unlock();
  }
  equal(await countLocked(clients, 'counter of every node'), 30);
});

done();
