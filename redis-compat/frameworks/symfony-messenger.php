<?php
// The Redis transport of Symfony Messenger, which is a stream with a consumer group.

require getenv('COMPAT_LIB') . '/steps.php';
require 'Symfony/Component/Messenger/autoload.php';
require 'Symfony/Component/Messenger/Bridge/Redis/autoload.php';

use Symfony\Component\Messenger\Bridge\Redis\Transport\RedisTransportFactory;
use Symfony\Component\Messenger\Envelope;
use Symfony\Component\Messenger\Stamp\DelayStamp;
use Symfony\Component\Messenger\Transport\Serialization\PhpSerializer;

// Returns a transport for each of three nodes, each with a consumer's name of its own.
function transports(string $stream): array
{
    $transports = [];
    foreach (three_nodes() as $i => $node) {
        $address = implode(':', $node);
        $transports[] = (new RedisTransportFactory())->createTransport(
            "redis://$address/$stream/symfony/consumer$i",
            ['delete_after_ack' => true],
            new PhpSerializer()
        );
    }
    return $transports;
}

// Returns the number in the next message, which it acknowledges, or null.
function take($transport): ?int
{
    foreach ($transport->get() as $envelope) {
        $transport->ack($envelope);
        return $envelope->getMessage()->number;
    }
    return null;
}

step('queue/each-once', function () {
    $transports = transports('each-once');
    foreach (range(1, 60) as $number) {
        $transports[$number % 3]->send(new Envelope((object) ['number' => $number]));
    }
    equal(array_map(fn ($i) => take($transports[$i % 3]), range(1, 61)), [...range(1, 60), null]);
});

step('queue/delay', function () {
    [$sender, $receiver] = transports('delay');
    $sender->send(new Envelope((object) ['number' => 7], [new DelayStamp(1000)]));
    equal(take($receiver), null);
    eventually(fn () => take($receiver) === 7);
});

done();
