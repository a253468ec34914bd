// Two socket.io servers that pass messages on to each other through Redis, with the adapter for
// plain channels and the one for sharded channels.

import { createServer } from 'node:http';
import { createAdapter, createShardedAdapter } from '@socket.io/redis-adapter';
import { createClient } from 'redis';
import { Server } from 'socket.io';
import { io } from 'socket.io-client';
import { allBytes, done, equal, eventually, step, threeNodes } from '../lib/steps.mjs';

async function serve(makeAdapter, node) {
  const connect = () => createClient({ socket: node }).on('error', () => {}).connect();
  const http = createServer();
  const subscriber = await connect();
  const server = new Server(http, { adapter: makeAdapter(await connect(), subscriber) });
  server.on('connection', (socket) => {
    socket.on('join', async (room, joined) => {
      await socket.join(room);
      // The sharded adapter subscribes to the room's channel, and does not wait for the reply.
      await subscriber.ping();
      joined();
    });
    socket.on('say', (room, text) => socket.to(room).emit('said', text));
  });
  await new Promise((resolve) => { http.listen(0, '127.0.0.1', resolve); });
  return { server, url: `http://127.0.0.1:${http.address().port}` };
}

// One browser: it keeps what it hears.
async function visit(url) {
  const socket = io(url, { transports: ['websocket'], forceNew: true });
  const visitor = { socket, heard: [] };
  socket.on('said', (what) => visitor.heard.push(what));
  socket.on('question', (answer) => answer(socket.id));
  await new Promise((resolve, reject) => {
    socket.on('connect', resolve);
    socket.on('connect_error', reject);
  });
  return visitor;
}

async function steps(adapter, makeAdapter) {
  const first = await serve(makeAdapter, threeNodes[0]);
  const second = await serve(makeAdapter, threeNodes[1]);
  // A server does not wait until its subscriptions are there.
  await eventually(async () => (await first.server.of('/').adapter.serverCount()) === 2);
  const ada = await visit(first.url);
  const bob = await visit(second.url);
  const eve = await visit(second.url);

  await step(`message/${adapter}-to-all`, async () => {
    first.server.emit('said', { text: 'hello', bytes: allBytes });
    await eventually(() => [ada, bob, eve].every(({ heard }) => heard.length === 1));
    equal(eve.heard, [{ text: 'hello', bytes: allBytes }]);
  });

  await step(`message/${adapter}-to-room`, async () => {
    await ada.socket.emitWithAck('join', 'kitchen');
    await bob.socket.emitWithAck('join', 'kitchen');
    for (let i = 0; i < 100; ++i) ada.socket.emit('say', 'kitchen', i);
    await eventually(() => bob.heard.length === 101);
    equal(bob.heard.slice(1), Array.from({ length: 100 }, (_, i) => i));
    equal([ada.heard.length, eve.heard.length], [1, 1]);
  });

  await step(`message/${adapter}-to-one`, async () => {
    first.server.to(eve.socket.id).emit('said', 'psst');
    await eventually(() => eve.heard.length === 2);
    equal([eve.heard[1], ada.heard.length, bob.heard.length], ['psst', 1, 101]);
  });

  await step(`message/${adapter}-answers`, async () => {
    const answers = await first.server.timeout(5000).emitWithAck('question');
    equal(answers.sort(), [ada, bob, eve].map(({ socket }) => socket.id).sort());
  });

  await step(`message/${adapter}-list-sockets`, async () => {
    const sockets = await first.server.in('kitchen').fetchSockets();
    equal(sockets.map(({ id }) => id).sort(), [ada.socket.id, bob.socket.id].sort());
  });

  await step(`message/${adapter}-between-servers`, async () => {
    second.server.on('sum', (a, b, answer) => answer(a + b));
    equal(await first.server.serverSideEmitWithAck('sum', 1, 2), [3]);
  });

  await step(`message/${adapter}-disconnect`, async () => {
    first.server.in(bob.socket.id).disconnectSockets(true);
    await eventually(() => !bob.socket.connected);
    equal([ada.socket.connected, eve.socket.connected], [true, true]);
  });
}

await steps('plain', createAdapter);
await steps('sharded', createShardedAdapter);
done();
