// ioredis, which speaks RESP3 by default.

import { Redis, ReplyError } from 'ioredis';
import {
  allBytes, authPort, done, equal, eventually, host, password, port, rejects, step,
} from '../lib/steps.mjs';

function connect(options = {}) {
  const client = new Redis({ host, port, connectTimeout: 5000, ...options });
  client.on('error', () => {});
  return client;
}

const r = connect();

await step('connect/resp2', async () => {
  const client = connect({ protocol: 2 });
  equal([await client.ping(), / resp=2\b/.test(await client.client('INFO'))], ['PONG', true]);
  client.disconnect();
});

await step('connect/resp3', async () => {
  equal([await r.ping(), / resp=3\b/.test(await r.client('INFO'))], ['PONG', true]);
});

await step('values/set-get', async () => {
  equal(await r.set('greeting', 'hello'), 'OK');
  equal(await r.get('greeting'), 'hello');
});

await step('values/missing', async () => {
  equal(await r.get('no such key'), null);
  equal(await r.del('no such key'), 0);
});

await step('values/binary-value', async () => {
  await r.set('bytes', allBytes);
  equal(await r.getBuffer('bytes'), allBytes);
});

await step('values/binary-key', async () => {
  await r.set(allBytes, 'v');
  equal(await r.get(allBytes), 'v');
  equal(await r.exists(allBytes), 1);
});

await step('values/1mb', async () => {
  const big = Buffer.concat(Array(4096).fill(allBytes));
  await r.set('big', big);
  equal(big.equals(await r.getBuffer('big')), true);
});

await step('pipeline/1000', async () => {
  const pipeline = r.pipeline();
  for (let i = 0; i < 1000; i++) pipeline.set(`pipe:${i}`, i).get(`pipe:${i}`);
  equal(await pipeline.exec(),
    Array.from({ length: 1000 }, (_, i) => [[null, 'OK'], [null, `${i}`]]).flat());
});

await step('multi/exec', async () => {
  equal(await r.multi().set('tx', 1).incr('tx').get('tx').exec(),
    [[null, 'OK'], [null, 2], [null, '2']]);
});

await step('multi/discard', async () => {
  await r.multi({ pipeline: false });
  equal([await r.set('tx', 9), await r.discard()], ['QUEUED', 'OK']);
  equal(await r.get('tx'), '2');
});

await step('multi/watch-conflict', async () => {
  const other = connect();
  await r.watch('tx');
  await other.set('tx', 'other');
  equal(await r.multi().set('tx', 'mine').exec(), null);
  equal(await r.get('tx'), 'other');
});

await step('expire/ex-ttl', async () => {
  await r.set('ttl', 'v', 'EX', 100);
  equal([99, 100].includes(await r.ttl('ttl')), true);
  equal([await r.ttl('greeting'), await r.ttl('no such key')], [-1, -2]);
  equal([await r.persist('ttl'), await r.ttl('ttl')], [1, -1]);
});

await step('expire/px-gone', async () => {
  await r.set('short', 'v', 'PX', 250);
  const left = await r.pttl('short');
  equal(left > 0 && left <= 250, true);
  await eventually(async () => (await r.get('short')) === null);
  equal(await r.exists('short'), 0);
});

await step('scan/1000', async () => {
  const wanted = Array.from({ length: 1000 }, (_, i) => `scan:${i}`).sort();
  await r.mset(wanted.flatMap((key) => [key, 'v']));
  const found = new Set();
  for await (const keys of r.scanStream({ match: 'scan:*', count: 50 })) {
    keys.forEach((key) => found.add(key));
  }
  equal([...found].sort(), wanted);
});

await step('collections/hash', async () => {
  equal(await r.hset('ada', { age: 36, bytes: allBytes }), 2);
  equal(await r.hgetallBuffer('ada'), { age: Buffer.from('36'), bytes: allBytes });
  equal([await r.hincrby('ada', 'age', 1), await r.hmget('ada', 'age', 'no')], [37, ['37', null]]);
  equal([await r.hdel('ada', 'age', 'no'), await r.hkeys('ada')], [1, ['bytes']]);
});

await step('collections/hscan', async () => {
  const wanted = Object.fromEntries(Array.from({ length: 1000 }, (_, i) => [`field ${i}`, `${i}`]));
  equal(await r.hset('large', wanted), 1000);
  const found = {};
  for await (const page of r.hscanStream('large', { count: 50 })) {
    for (let i = 0; i < page.length; i += 2) found[page[i]] = page[i + 1];
  }
  equal(found, wanted);
});

await step('collections/set', async () => {
  equal([await r.sadd('even', 2, 4, 6, 6), await r.sadd('small', 1, 2, 3)], [3, 3]);
  equal([(await r.smembers('even')).sort(), await r.sinter('even', 'small')], [['2', '4', '6'], ['2']]);
  equal([await r.sismember('even', 4), await r.srem('even', 4, 5)], [1, 1]);
});

await step('collections/sorted-set', async () => {
  equal([await r.zadd('scores', 3, 'Ada', 1.5, 'Bob'), await r.zincrby('scores', 2, 'Bob')], [2, '3.5']);
  equal(await r.zrange('scores', 0, -1, 'WITHSCORES'), ['Ada', '3', 'Bob', '3.5']);
  equal([await r.zrangebyscore('scores', '(3', '+inf'), await r.zrevrank('scores', 'Ada')], [['Bob'], 1]);
});

await step('collections/list', async () => {
  equal([await r.rpush('letters', 'a', 'b', 'c'), await r.lrange('letters', 0, -1)], [3, ['a', 'b', 'c']]);
  equal([await r.lpop('letters'), await r.lmove('letters', 'done', 'RIGHT', 'LEFT'), await r.llen('letters')],
    ['a', 'c', 1]);
});

await step('collections/blocking-pop', async () => {
  const waiting = connect();
  const popped = waiting.blpop('jobs', 'other jobs', 5);
  await eventually(async () => (await r.info('clients')).includes('blocked_clients:1'));
  equal([await r.rpush('jobs', 'job'), await popped], [1, ['jobs', 'job']]);
  equal(await waiting.blpop('jobs', 0.1), null);
});

const subscriber = connect();

// Subscribes, publishes from the other connection, and returns what the event carried.
async function hear(subscribe, event, what, channel) {
  const heard = [];
  subscriber.once(`${event}Buffer`, (...message) => heard.push(message.map(String)));
  equal(await subscriber[subscribe](what), 1);
  equal(await r.publish(channel, 'hello'), 1);
  await eventually(() => heard.length === 1);
  equal(await subscriber[subscribe.replace('subscribe', 'unsubscribe')](what), 0);
  equal(await r.publish(channel, 'nobody hears this'), 0);
  return heard[0];
}

await step('pubsub/channel', async () => {
  equal(await hear('subscribe', 'message', 'news', 'news'), ['news', 'hello']);
});

await step('pubsub/pattern', async () => {
  equal(await hear('psubscribe', 'pmessage', 'new?.*', 'news.de'),
    ['new?.*', 'news.de', 'hello']);
});

await step('pubsub/unsubscribe', async () => {
  equal([await subscriber.subscribe('a', 'b'), await subscriber.unsubscribe('a')], [2, 1]);
  equal([await r.publish('a', 'x'), await r.publish('b', 'x')], [0, 1]);
  equal([await subscriber.unsubscribe(), await subscriber.get('greeting')], [0, 'hello']);
});

await step('count/incr', async () => {
  equal([await r.incr('n'), await r.incrby('n', 41), await r.decrby('n', 2)], [1, 42, 40]);
});

await step('count/incrbyfloat', async () => {
  equal([await r.incrbyfloat('f', 10.5), await r.incrbyfloat('f', 0.1)], ['10.5', '10.6']);
});

await step('error/arity', async () => {
  await rejects(r.call('GET'), ReplyError, "ERR wrong number of arguments for 'get' command");
});

await step('error/not-integer', async () => {
  await rejects(r.incr('greeting'), ReplyError, 'ERR value is not an integer or out of range');
});

// RESP3 sends HELLO and the ready check INFO, which a server with a password refuses; without them
// the command itself is refused.
await step('auth/required', async () => {
  const client = connect({ port: authPort, protocol: 2, enableReadyCheck: false });
  await rejects(client.get('k'), ReplyError, 'NOAUTH Authentication required.');
  client.disconnect();
});

await step('auth/wrong', async () => {
  const client = connect({ port: authPort, password: 'nonsense', lazyConnect: true });
  const error = new Promise((resolve) => client.once('error', resolve));
  client.connect().catch(() => {});
  equal((await error).message.includes('WRONGPASS'), true);
  client.disconnect();
});

await step('auth/right', async () => {
  equal(await connect({ port: authPort, password }).set('k', 'v'), 'OK');
  equal(await connect({ port: authPort, username: 'default', password }).get('k'), 'v');
});

await step('reconnect/after-kill', async () => {
  const victim = connect({ db: 5, connectionName: 'victim' });
  const id = await victim.client('ID');
  equal(await r.client('KILL', 'ID', id), 1);
  await new Promise((resolve) => victim.once('ready', resolve));
  equal((await victim.client('ID')) > id, true);
  equal(await victim.client('GETNAME'), 'victim');
  equal(/ db=5 /.test(await victim.client('INFO')), true);
});

await step('select/isolation', async () => {
  const other = connect();
  equal(await other.select(5), 'OK');
  await other.set('only in 5', 'v');
  equal([await other.get('only in 5'), await r.get('only in 5')], ['v', null]);
  equal([await other.get('greeting'), await other.dbsize()], [null, 1]);
  await other.flushdb();
  equal(await r.get('greeting'), 'hello');
});

await step('name/set-get', async () => {
  await r.client('SETNAME', 'compat-test');
  equal(await r.client('GETNAME'), 'compat-test');
  equal((await r.client('LIST')).match(/ name=compat-test /g).length, 1);
});

await step('many/mset-mget-1000', async () => {
  const numbers = Array.from({ length: 1000 }, (_, i) => String(i));
  equal(await r.mset(new Map(numbers.map((n) => [`many:${n}`, n]))), 'OK');
  equal(await r.mget(numbers.map((n) => `many:${n}`)), numbers);
});

await step('info/parse', async () => {
  const info = await r.info();
  const field = (name) => info.match(new RegExp(`^${name}:(.*)\r$`, 'm'))?.[1];
  equal([field('redis_version').slice(0, 2), field('role'), field('loading')],
    ['7.', 'master', '0']);
  equal([field('tcp_port'), /^keys=3\d{3},expires=\d+,/.test(field('db0'))],
    [String(port), true]);
});

await step('extra/auto-pipelining', async () => {
  const client = connect({ enableAutoPipelining: true });
  const keys = Array.from({ length: 100 }, (_, i) => `many:${i}`);
  equal(await Promise.all(keys.map((key) => client.get(key))), keys.map((key) => key.slice(5)));
});

await step('extra/monitor', async () => {
  const monitor = await r.duplicate().monitor();
  const seen = [];
  monitor.on('monitor', (_, args) => seen.push(args.join(' ')));
  await r.get('greeting');
  await eventually(() => seen.includes('get greeting'));
  monitor.disconnect();
});

done();
