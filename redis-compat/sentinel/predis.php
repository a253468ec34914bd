<?php
// Predis with its replication 'sentinel', as run-sentinel describes.
require 'Predis/autoload.php';

$sentinels = array_map(fn ($address) => "tcp://$address", explode(' ', getenv('COMPAT_SENTINELS')));
$client = new Predis\Client($sentinels, ['replication' => 'sentinel', 'service' => 'mymaster']);
$client->scard('numbers');  // a first read would go to a replica
stream_set_blocking(STDIN, false);

[$acknowledged, $errors, $left, $hasHadFault] = [[], 0, 500, false];
for ($number = 1; $left > 0; ++$number) {
    try {
        $client->sadd('numbers', [$number]);
        $acknowledged[] = $number;
        $hasHadFault = $hasHadFault || fgets(STDIN) !== false;
        $left -= (int) $hasHadFault;
    } catch (Predis\PredisException) {
        ++$errors;
        usleep(10000);
    }
    if ($number === 500) {
        echo "working\n";
    }
}
$lost = count(array_diff($acknowledged, $client->smembers('numbers')));
echo count($acknowledged), " writes, $lost lost, $errors errors\n";
exit($lost === 0 ? 0 : 1);
