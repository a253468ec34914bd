// Adds jobs to a queue of BullMQ, and then works them off, 32 at a time. The last 1,000 finished jobs stay.
//   node bullmq.cjs PORT JOBS
const { Queue, Worker } = require('../../../redis-compat/node_modules/bullmq');

const AT_A_TIME = 32;
const [port, jobs] = process.argv.slice(2).map(Number);
const connection = { host: '127.0.0.1', port };

function fail(error) {
  console.error(error);
  process.exit(1);
}

async function main() {
  const queue = new Queue('mail', { connection }).on('error', fail);
  let added = 0;
  const produce = async () => {
    while (added++ < jobs) await queue.add('send', { text: 'x'.repeat(100) }, { removeOnComplete: 1000 });
  };
  await Promise.all(Array.from({ length: AT_A_TIME }, produce));

  let finished = 0;
  const worker = new Worker('mail', async () => 'sent', { connection, concurrency: AT_A_TIME }).on('error', fail);
  worker.on('completed', () => {
    if (++finished === jobs) process.exit(0);
  });
}

main().catch(fail);
