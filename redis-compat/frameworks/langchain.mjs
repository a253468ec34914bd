// LangChain's vector store. It runs on the node-redis 4 that it brings. In a cluster the reader is connected to
// another node.

import { createRequire } from 'node:module';
import { Embeddings } from '@langchain/core/embeddings';
import { RedisVectorStore } from '@langchain/redis';
import { done, equal, step, threeNodes, upTo } from '../lib/steps.mjs';

const { createClient } = createRequire(import.meta.resolve('@langchain/redis'))('redis');

// A text is near another if it has the same letters.
class Letters extends Embeddings {
  async embedQuery(text) {
    const vector = new Array(128).fill(0);
    for (const letter of text) vector[letter.codePointAt(0) % 128] += 1;
    return vector;
  }

  embedDocuments(texts) {
    return Promise.all(texts.map((text) => this.embedQuery(text)));
  }
}

const clients = await Promise.all([1, 2].map((i) => createClient({ socket: threeNodes[i] }).connect()));
const [writer, reader] = clients.map((redisClient) => new RedisVectorStore(new Letters({}), { redisClient, indexName: 'notes' }));
const textsOf = (documents) => documents.map((document) => document.pageContent);

await step('add-and-search', async () => {
  await writer.addDocuments([
    { pageContent: 'the quick brown fox', metadata: { kind: 'an animal in it' } },
    { pageContent: 'a lazy dog', metadata: { kind: 'an animal in it' } },
    { pageContent: 'quick brown rice', metadata: { kind: 'some food in it' } },
  ]);
  const [[document, distance]] = await reader.similaritySearchWithScore('god yzal a', 1);
  equal([document.pageContent, document.metadata, Math.abs(distance) < 1e-6], ['a lazy dog', { kind: 'an animal in it' }, true]);
  equal(textsOf(await reader.similaritySearch('quick brown fox', 2)), ['the quick brown fox', 'quick brown rice']);
  equal(textsOf(await reader.similaritySearch('quick brown fox', 2, ['food'])), ['quick brown rice']);
});

// The store numbers new keys from FT.INFO's count, so a count that is too low would overwrite documents.
await step('add-at-two-nodes', async () => {
  for (const batch of upTo(20))
    await [writer, reader][batch % 2].addDocuments(upTo(25).map((i) => ({ pageContent: `${batch} ${'z'.repeat(i)}`, metadata: {} })));
  equal((await reader.similaritySearch('z', 1000)).length, 503);
});

await step('fields-of-metadata', async () => {
  const customSchema = { kind: { type: 'TAG' }, year: { type: 'NUMERIC' } };
  const store = new RedisVectorStore(new Letters({}), { redisClient: clients[0], indexName: 'books', customSchema });
  await store.addDocuments(upTo(6).map((i) => ({ pageContent: `book ${i}`, metadata: { kind: `k-${i % 3}`, year: 2000 + i } })));
  const filter = { kind: ['k-1', 'k-2'], year: { min: 2003 } };
  const found = await store.similaritySearchVectorWithScoreAndMetadata(await store.embeddings.embedQuery('book 5'), 9, filter);
  equal(found.map(([document]) => document.pageContent), ['book 5', 'book 4']);
});

await step('delete', async () => {
  await writer.delete({ ids: ['1'] });
  equal(textsOf(await reader.similaritySearch('a lazy dog', 5, ['animal'])), ['the quick brown fox']);
  await writer.delete({ deleteAll: true });
  equal([await reader.checkIndexExists(), await clients[1].keys('doc:notes:*')], [false, []]);
});

await Promise.all(clients.map((client) => client.quit()));
done();
