// Reports steps to redis-compat/run, which describes the lines.

import assert from 'node:assert/strict';

const client = process.env.COMPAT_CLIENT;

export const host = process.env.COMPAT_HOST;
export const port = Number(process.env.COMPAT_PORT);
export const authPort = Number(process.env.COMPAT_AUTH_PORT);
export const password = process.env.COMPAT_PASSWORD;
export const allBytes = Buffer.from(Array.from({ length: 256 }, (_, i) => i));

// Three addresses for plain clients: the first three nodes of a cluster, or three times the only one.
export const threeNodes = [0, 1, 2].map((i) => {
  const addresses = (process.env.COMPAT_NODES ?? `${host}:${port}`).split(' ');
  const [nodeHost, nodePort] = addresses[i % addresses.length].split(':');
  return { host: nodeHost, port: Number(nodePort) };
});

// These limits find what hangs. On five nodes of a busy machine, 300 jobs take over ten seconds.
const stepTimeoutMs = 30_000;
export const queueTimeoutMs = stepTimeoutMs - 1000;

export const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

export const upTo = (count) => Array.from({ length: count }, (_, i) => i + 1);
export const sorted = (numbers) => [...numbers].sort((a, b) => a - b);

// Runs one step; an exception or no end in time is its failure.
export async function step(name, body) {
  let timer;
  const tooLong = new Promise((_, reject) => {
    timer = setTimeout(() => reject(new Error(`no end after ${stepTimeoutMs / 1000} s`)), stepTimeoutMs);
  });
  try {
    await Promise.race([body(), tooLong]);
    console.log(`ok ${client} ${name}`);
  } catch (error) {
    const why = String(error?.message ?? error).replace(/\s+/g, ' ').slice(0, 300);
    console.log(`FAIL ${client} ${name}: ${why}`);
  } finally {
    clearTimeout(timer);
  }
}

export function skip(name, why) {
  console.log(`skip ${client} ${name}: ${why}`);
}

export const equal = assert.deepStrictEqual;

// The promise must be rejected with that type of error and that text.
export async function rejects(promise, type, text) {
  try {
    await promise;
  } catch (error) {
    assert.ok(error instanceof type, `${error.constructor.name} (${error.message})`);
    assert.ok(error.message.includes(text), error.message);
    return;
  }
  assert.fail(`no error, expected ${text}`);
}

// Waits until the (async) condition holds.
export async function eventually(condition, withinMs = 5000) {
  const deadline = Date.now() + withinMs;
  while (!(await condition())) {
    assert.ok(Date.now() < deadline, `not so after ${withinMs} ms: ${condition}`);
    await sleep(10);
  }
}

// Says that the script reached its end. Connections that are still open do not keep it alive.
export function done() {
  console.log(`done ${client}`);
  process.exit(0);
}
