// node-redis's createSentinel, as run-sentinel describes.
import { createSentinel } from 'redis';

const sentinels = process.env.COMPAT_SENTINELS.split(' ').map((address) => address.split(':'))
  .map(([host, port]) => ({ host, port: Number(port) }));
const client = createSentinel({ sentinelRootNodes: sentinels, name: 'mymaster' });
client.on('error', () => {});
await client.connect();
let hasHadFault = false;
process.stdin.once('data', () => { hasHadFault = true; });

const acknowledged = [];
let [errors, left, longest, last] = [0, 500, 0, 0];
for (let number = 1; left > 0; ++number) {
  try {
    await client.sAdd('numbers', String(number));
    acknowledged.push(String(number));
    [longest, last] = [last ? Math.max(longest, performance.now() - last) : 0, performance.now()];
    if (hasHadFault) --left;
  } catch {
    ++errors;
  }
  if (number === 500) console.log('working');
}
const kept = new Set(await client.sMembers('numbers'));
const lost = acknowledged.filter((number) => !kept.has(number)).length;
console.log(`${acknowledged.length} writes, ${lost} lost, ${errors} errors, longest pause ${Math.round(longest)} ms`);
process.exit(lost === 0 ? 0 : 1);
