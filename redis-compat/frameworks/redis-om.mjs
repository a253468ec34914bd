// JSON documents and Bloom filters with node-redis, and the entities of Redis OM. In a cluster the reader is
// connected to another node.

import { createClient } from 'redis';
import { EntityId, Repository, Schema } from 'redis-om';
import { done, equal, step, threeNodes } from '../lib/steps.mjs';

const writer = await createClient({ socket: threeNodes[1] }).connect();
const reader = await createClient({ socket: threeNodes[2] }).connect();

await step('node-redis/json', async () => {
  const { json } = writer;
  await json.mSet([
    { key: 'cart:1', path: '$', value: { owner: 'Zoë', items: [{ price: 2.5 }], total: 1 } },
    { key: 'cart:2', path: '$', value: { total: 0 } },
  ]);
  equal(await json.set('cart:1', '$.owner', 'other', { NX: true }), null);
  equal(await json.numIncrBy('cart:1', '$.total', 2), [3]);
  await writer.multi().json.arrAppend('cart:1', '$.items', { price: 12 }).json.merge('cart:2', '$', { total: 9 }).exec();
  equal(await reader.json.get('cart:1', { path: '$.items[?(@.price>10)]' }), [{ price: 12 }]);
  equal(await reader.json.mGet(['cart:1', 'cart:2', 'cart:3'], '.total'), [3, 9, null]);
  equal(await json.del('cart:1', { path: '$..price' }), 2);
  equal(await reader.json.get('cart:1'), { owner: 'Zoë', items: [{}, {}], total: 3 });
});

await step('node-redis/bloom', async () => {
  await writer.del('seen');
  await writer.bf.reserve('seen', 0.001, 2);
  equal(await writer.bf.mAdd('seen', ['a', 'b', 'a', 'c']), [true, true, false, true]);
  equal(await reader.bf.mExists('seen', ['c', 'd']), [true, false]);
  equal((await reader.bf.info('seen'))['Number of filters'], 2);
});

await step('redis-om/save-and-fetch', async () => {
  const schema = new Schema('album', {
    title: { type: 'string' },
    genres: { type: 'string[]' },
    released: { type: 'date' },
    price: { type: 'number', path: '$.offer.price' },
  });
  const [saving, fetching] = [writer, reader].map((client) => new Repository(schema, client));
  const album = { title: 'Blå', genres: ['jazz'], released: new Date(1e12), offer: { price: 9.99 } };
  const saved = await saving.save(album);
  equal(await fetching.fetch(saved[EntityId]), saved);
  await saving.remove(saved[EntityId]);
  equal(Object.keys(await fetching.fetch(saved[EntityId])), []);
});

await Promise.all([reader.close(), writer.close()]);
done();
