<?php
// Laravel's queue on Redis, over phpredis and over Predis.

require getenv('COMPAT_LIB') . '/steps.php';
foreach (['Queue', 'Redis'] as $component) {
    require "Illuminate/$component/autoload.php";
}
require 'Predis/autoload.php';

use Illuminate\Container\Container;
use Illuminate\Queue\RedisQueue;
use Illuminate\Redis\RedisManager;

function connect(string $driver, array $node): RedisManager
{
    return new RedisManager(null, $driver, ['default' => $node + ['database' => 12, 'timeout' => 5]]);
}

function queue_at(string $driver, array $node, ...$options): RedisQueue
{
    $queue = new RedisQueue(connect($driver, $node), ...$options);
    $queue->setContainer(new Container());
    return $queue;
}

/** A worker process: waits for the word to start, then prints the data of each job until the queue is empty. */
function work(string $driver, array $node): void
{
    $queue = queue_at($driver, $node);
    $queue->size();
    echo "ready\n";
    fgets(STDIN);
    while ($job = $queue->pop()) {
        echo $job->payload()['data'], "\n";
        $job->delete();
    }
}

/** Runs a worker process at each node, all at once. Returns for each worker the numbers of its jobs. */
function run_workers(string $driver): array
{
    $workers = $pipes = [];
    foreach (array_keys(three_nodes()) as $i) {
        $command = [PHP_BINARY, __FILE__, 'work', $driver, (string) $i];
        $workers[$i] = proc_open($command, [['pipe', 'r'], ['pipe', 'w']], $pipes[$i]);
        equal(fgets($pipes[$i][1]), "ready\n");
    }
    foreach ($pipes as [$input]) {
        fclose($input);
    }
    return array_map(function ($worker, array $pipe) {
        $lines = preg_split('/\n/', stream_get_contents($pipe[1]), -1, PREG_SPLIT_NO_EMPTY);
        equal(proc_close($worker), 0);
        return array_map('intval', $lines);
    }, $workers, $pipes);
}

function steps(string $driver): void
{
    connect($driver, three_nodes()[0])->connection()->flushdb();
    // Jobs that are not deleted within a second are given out again.
    [$queue, $second, $third] = $queues = array_map(
        fn (array $node) => queue_at($driver, $node, retryAfter: 1, blockFor: 2), three_nodes());

    step("queue/$driver-push-pop", function () use ($queue, $second, $third) {
        $id = $queue->push('Send', ['to' => 'Ada', 'text' => "caf\u{e9}"]);
        equal($third->size(), 1);
        $job = $second->pop();
        equal([$job->getJobId(), $job->getName(), $job->attempts()], [$id, 'Send', 1]);
        equal($job->payload()['data'], ['to' => 'Ada', 'text' => "caf\u{e9}"]);
        equal($third->size(), 1);
        $job->delete();
        equal_after_lag(fn () => $third->size(), 0);
    });

    step("queue/$driver-order", function () use ($queue, $second, $third) {
        $queue->bulk(['A', 'B', 'C'], 'many');
        equal($queue->size(), 3);
        equal([$second->pop()->getName(), $third->pop()->getName(), $queue->pop()->getName()], ['A', 'B', 'C']);
        equal($queue->clear('default'), 3);
    });

    step("queue/$driver-release", function () use ($queue, $second, $third) {
        $queue->push('Send', 1);
        $second->pop()->release();
        $job = $third->pop();
        equal([$job->payload()['data'], $job->attempts()], [1, 2]);
        $job->release(1);
        eventually(function () use ($queue, &$job) {
            return ($job = $queue->pop()) !== null;
        });
        equal($job->attempts(), 3);
        $job->delete();
    });

    step("queue/$driver-later", function () use ($queue, $second, $third) {
        $queue->later(2, 'Send', 'later');
        $queue->later(1000, 'Send', 'much later');
        $queue->push('Send', 'now');
        $job = $second->pop();
        equal([$queue->size(), $job->payload()['data']], [3, 'now']);
        $job->delete();
        eventually(function () use ($third, &$job) {
            return ($job = $third->pop()) !== null;
        });
        equal($job->payload()['data'], 'later');
        $job->delete();
        equal_after_lag(fn () => $queue->size(), 1);
        equal($queue->clear('default'), 1);
        equal($queue->size(), 0);
    });

    step("queue/$driver-lost-worker", function () use ($queue, $second, $third) {
        $queue->push('Send', 'again');
        $second->pop();
        $job = null;
        eventually(function () use ($third, &$job) {
            return ($job = $third->pop()) !== null;
        });
        equal($job->attempts(), 2);
        $job->delete();
        equal_after_lag(fn () => $queue->size(), 0);
    });

    step("queue/$driver-each-once", function () use ($driver, $queues) {
        foreach (range(1, 300) as $number) {
            $queues[$number % 3]->push('Count', $number);
        }
        $ran = array_merge(...run_workers($driver));
        sort($ran);
        equal([$ran, $queues[0]->size()], [range(1, 300), 0]);
    });

    step("queue/$driver-wait", function () use ($queue) {
        $began = microtime(true);
        equal($queue->pop(), null);
        equal(microtime(true) - $began > 1.5, true);
    });
}

if (($argv[1] ?? '') === 'work') {
    work($argv[2], three_nodes()[$argv[3]]);
    exit;
}
steps('phpredis');
steps('predis');
done();
