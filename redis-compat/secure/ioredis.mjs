// ioredis as a user over TLS.

import { readFileSync as read } from 'node:fs';
import { Redis, ReplyError } from 'ioredis';
import { done, equal, host, rejects, step } from '../lib/steps.mjs';

async function works(port, certificate) {
  const tls = { ca: read('ca.crt'), ...certificate };
  const r = new Redis({ host, port: Number(port), username: 'anna', password: 'sesame', tls });
  const large = 'n'.repeat(1_000_000);
  await r.set('anna:k', large);
  equal(await r.get('anna:k'), large);
  await rejects(r.get('other'), ReplyError, 'NOPERM');
}

await step('tls/user', () => works(process.env.COMPAT_TLS_PORT, {}));
await step('tls/certificate', () =>
  works(process.env.COMPAT_CERTIFICATE_PORT, { cert: read('client.crt'), key: read('client.key') }));
done();
