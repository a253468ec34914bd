// JSON documents and Bloom filters with node-redis, and the entities and searches of Redis OM. In a cluster the
// reader is connected to another node.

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

for (const dataStructure of ['JSON', 'HASH']) {
  await step(`redis-om/search-${dataStructure.toLowerCase()}`, async () => {
    const schema = new Schema(`shop-${dataStructure}`, {
      name: { type: 'string' },
      about: { type: 'text', sortable: true },
      sells: { type: 'string[]' },
      rating: { type: 'number', sortable: true },
      open: { type: 'boolean' },
      since: { type: 'date' },
      place: { type: 'point' },
    }, { dataStructure });
    const [saving, searching] = [writer, reader].map((client) => new Repository(schema, client));
    await saving.createIndex();
    await searching.createIndex();
    for (const [name, about, sells, rating, longitude] of [
      ['Café A-1', 'fresh roasted coffee', ['coffee', 'cake'], 4.5, 13.4],
      ['Bäckerei', 'bread, and coffee that is fresh', ['bread', 'cake'], 3, 13.41],
      ['Kiosk', 'papers', ['news'], 1, 2.35],
    ])
      await saving.save({ name, about, sells, rating, open: rating > 2, since: new Date(rating * 1e11), place: { longitude, latitude: 52.5 } });
    const names = async (narrow) => (await narrow(searching.search()).sortDescending('rating').return.all()).map((shop) => shop.name);
    equal(await names((all) => all), ['Café A-1', 'Bäckerei', 'Kiosk']);
    equal(await names((all) => all.where('name').equals('café a-1')), ['Café A-1']);
    equal(await names((all) => all.where('sells').contains('cake').and('rating').not.between(4, 5)), ['Bäckerei']);
    equal(await names((all) => all.where('open').false().or('since').after(new Date(4e11))), ['Café A-1', 'Kiosk']);
    equal(await names((all) => all.where('about').matches('Roasted')), ['Café A-1']);
    equal(await names((all) => all.where('about').matchesExactly('roasted coffee')), ['Café A-1']);
    equal(await names((all) => all.where('about').matches('bred', { fuzzyMatching: true })), ['Bäckerei']);
    equal(await names((all) => all.where('place').inRadius((circle) => circle.origin(13.4, 52.5).radius(5).kilometers)), ['Café A-1', 'Bäckerei']);
    equal((await searching.search().sortAscending('about').return.page(1, 1)).map((shop) => shop.name), ['Café A-1']);
    await saving.remove(await searching.search().return.minId('rating'));
    equal(await searching.search().return.count(), 2);
    await saving.dropIndex();
    await searching.dropIndex();
  });
}

await Promise.all([reader.close(), writer.close()]);
done();
