<?php
// phpredis as a user over TLS.

require getenv('COMPAT_LIB') . '/steps.php';

function works(string $port, array $certificate): void
{
    $r = new Redis();
    $r->connect('tls://' . HOST, (int) getenv($port), 5, null, 0, 5,
        ['auth' => ['anna', 'sesame'], 'stream' => ['cafile' => 'ca.crt'] + $certificate]);
    $large = str_repeat('p', 1000000);
    $r->set('anna:k', $large);
    equal($r->get('anna:k'), $large);
    throws(RedisException::class, 'NOPERM', fn () => $r->get('other'));
}

step('tls/user', fn () => works('COMPAT_TLS_PORT', []));
step('tls/certificate',
    fn () => works('COMPAT_CERTIFICATE_PORT', ['local_cert' => 'client.crt', 'local_pk' => 'client.key']));
done();
