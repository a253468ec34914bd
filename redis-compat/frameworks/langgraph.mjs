// LangGraph's checkpointers and store. In a cluster, each turn of a conversation runs at another node.

import { Annotation, Command, END, interrupt, START, StateGraph } from '@langchain/langgraph';
import { RedisSaver } from '@langchain/langgraph-checkpoint-redis';
import { ShallowRedisSaver } from '@langchain/langgraph-checkpoint-redis/shallow';
import { RedisStore } from '@langchain/langgraph-checkpoint-redis/store';
import { done, equal, step, threeNodes, upTo } from '../lib/steps.mjs';

const urls = threeNodes.map(({ host, port }) => `redis://${host}:${port}`);
const State = Annotation.Root({ said: Annotation({ reducer: (all, more) => all.concat(more), default: () => [] }) });
const thread = (id) => ({ configurable: { thread_id: id } });

async function graphsWith(Saver, answer) {
  const graphs = [];
  for (const url of urls) {
    const graph = new StateGraph(State).addNode('answer', answer).addEdge(START, 'answer').addEdge('answer', END);
    graphs.push(graph.compile({ checkpointer: await Saver.fromUrl(url) }));
  }
  return graphs;
}

const count = ({ said }) => ({ said: [said.length] });

await step('checkpointer', async () => {
  const graphs = await graphsWith(RedisSaver, count);
  for (const turn of upTo(6)) await graphs[turn % 3].invoke({ said: ['hi'] }, thread('user-1'));
  equal((await graphs[1].getState(thread('user-1'))).values.said, [1, 3, 5, 7, 9, 11].flatMap((it) => ['hi', it]));
  equal((await Array.fromAsync(graphs[2].getStateHistory(thread('user-1'), { limit: 100 }))).length, 18);
  await graphs[0].checkpointer.deleteThread('user-1');
  equal(await Array.fromAsync(graphs[1].getStateHistory(thread('user-1'))), []);
});

await step('interrupt', async () => {
  const graphs = await graphsWith(RedisSaver, () => ({ said: [interrupt('go on?')] }));
  await graphs[0].invoke({ said: ['hi'] }, thread('user-2'));
  equal((await graphs[1].invoke(new Command({ resume: 'yes' }), thread('user-2'))).said, ['hi', 'yes']);
});

await step('store', async () => {
  const embedDocuments = async (texts) => texts.map((text) => [...'aeio'].map((vowel) => text.split(vowel).length - 0.9));
  const stores = await Promise.all(urls.map((url) => RedisStore.fromConnString(url, { index: { dims: 4, embed: { embedDocuments } } })));
  await stores[0].setup();
  await stores[0].put(['users', 'ada'], 'fruit', { text: 'banana', liked: true });
  await stores[1].put(['users', 'ada'], 'drink', { text: 'oolong', liked: false });
  equal((await stores[2].get(['users', 'ada'], 'fruit')).value, { text: 'banana', liked: true });
  equal((await stores[2].search(['users'], { filter: { liked: false } })).map((item) => item.key), ['drink']);
  equal((await stores[2].search(['users'], { query: 'papaya', limit: 1 })).map((item) => item.key), ['fruit']);
  await stores[1].delete(['users', 'ada'], 'fruit');
  equal(await stores[0].get(['users', 'ada'], 'fruit'), null);
});

await step('shallow-checkpointer', async () => {
  const graphs = await graphsWith(ShallowRedisSaver, count);
  for (const turn of upTo(3)) await graphs[turn % 3].invoke({ said: ['hi'] }, thread('user-3'));
  equal((await graphs[1].getState(thread('user-3'))).values.said, ['hi', 1, 'hi', 3, 'hi', 5]);
});

done();
