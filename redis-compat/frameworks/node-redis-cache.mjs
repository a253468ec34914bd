// The client-side cache of node-redis. In a cluster the writer is connected to another node.

import { BasicClientSideCache, createClient } from 'redis';
import { done, equal, eventually, step, threeNodes } from '../lib/steps.mjs';

const cache = new BasicClientSideCache();
const reader = await createClient({ socket: threeNodes[1], RESP: 3, clientSideCache: cache }).connect();
const writer = await createClient({ socket: threeNodes[2] }).connect();

await step('cache/hit', async () => {
  await writer.set('cached:hit', 'a');
  await eventually(async () => (await reader.get('cached:hit')) === 'a' && cache.stats().hitCount > 0);
});

await step('cache/change', async () => {
  for (let value = 1; value <= 50; ++value) {
    await writer.hSet('cached:change', 'field', value);
    await eventually(async () => (await reader.hGet('cached:change', 'field')) === String(value));
  }
});

await step('cache/expiry', async () => {
  await writer.set('cached:expiry', 'a', { PX: 1000 });
  equal(await reader.get('cached:expiry'), 'a');
  await eventually(async () => (await reader.get('cached:expiry')) === null);
});

await Promise.all([reader.close(), writer.close()]);
done();
