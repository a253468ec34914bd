// ioredis with its option `sentinels`, as run-sentinel describes.
import Redis from 'ioredis';

const sentinels = process.env.COMPAT_SENTINELS.split(' ').map((address) => address.split(':'))
  .map(([host, port]) => ({ host, port: Number(port) }));
const client = new Redis({ sentinels, name: 'any-name' });
client.on('error', () => {});
let hasHadFault = false;
process.stdin.once('data', () => { hasHadFault = true; });

const acknowledged = [];
let [errors, left, longest, last] = [0, 500, 0, 0];
for (let number = 1; left > 0; ++number) {
  try {
    await client.sadd('numbers', number);
    acknowledged.push(String(number));
    [longest, last] = [last ? Math.max(longest, performance.now() - last) : 0, performance.now()];
    if (hasHadFault) --left;
  } catch {
    ++errors;
  }
  if (number === 500) console.log('working');
}
const kept = new Set(await client.smembers('numbers'));
const lost = acknowledged.filter((number) => !kept.has(number)).length;
console.log(`${acknowledged.length} writes, ${lost} lost, ${errors} errors, longest pause ${Math.round(longest)} ms`);
process.exit(lost === 0 ? 0 : 1);
