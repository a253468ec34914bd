<?php
// Laravel's cache repository on its Redis store, with the locks and limits that are built on it,
// over phpredis and over Predis.

require getenv('COMPAT_LIB') . '/steps.php';
foreach (['Cache', 'Redis'] as $component) {
    require "Illuminate/$component/autoload.php";
}
require 'Predis/autoload.php';

use Illuminate\Cache\RateLimiter;
use Illuminate\Cache\RedisStore;
use Illuminate\Cache\Repository;
use Illuminate\Contracts\Cache\LockTimeoutException;
use Illuminate\Contracts\Redis\LimiterTimeoutException;
use Illuminate\Redis\RedisManager;

function steps(string $driver): void
{
    $managers = array_map(fn (array $node) => new RedisManager(null, $driver, [
        'default' => $node + ['database' => 6, 'timeout' => 5],
    ]), three_nodes());
    $redis = $managers[0];
    $cache = new Repository(new RedisStore($redis, 'laravel'));

    step("cache/$driver-put-get", function () use ($cache) {
        equal($cache->put('user', ['name' => 'Ada', 'bytes' => ALL_BYTES], 100), true);
        equal([$cache->get('user'), $cache->get('nobody', 'none')],
            [['name' => 'Ada', 'bytes' => ALL_BYTES], 'none']);
        equal([$cache->has('user'), $cache->missing('user')], [true, false]);
    });

    step("cache/$driver-ttl", function () use ($cache, $redis) {
        equal(in_array($redis->connection()->ttl('laravel:user'), [99, 100], true), true);
        $cache->put('short', 1, 1);
        eventually(fn () => $cache->get('short') === null);
        equal($cache->forever('kept', 1), true);
        equal($redis->connection()->ttl('laravel:kept'), -1);
    });

    step("cache/$driver-remember", function () use ($cache) {
        $calls = 0;
        $compute = function () use (&$calls) {
            return ++$calls;
        };
        $cache->remember('sum', 60, $compute);
        equal([(int) $cache->remember('sum', 60, $compute), $calls], [1, 1]);
    });

    step("cache/$driver-many", function () use ($cache) {
        equal($cache->putMany(['a' => 1, 'b' => 'two'], 60), true);
        $got = $cache->many(['a', 'b', 'nobody']);
        equal([(int) $got['a'], $got['b'], $got['nobody']], [1, 'two', null]);
    });

    step("cache/$driver-count", function () use ($cache) {
        equal([(int) $cache->increment('hits'), (int) $cache->increment('hits', 5),
            (int) $cache->decrement('hits', 2)], [1, 6, 4]);
    });

    step("cache/$driver-add", function () use ($cache, $redis) {
        equal([$cache->add('once', 'Ada', 100), $cache->add('once', 'Bob', 100)], [true, false]);
        equal($cache->get('once'), 'Ada');
        equal(in_array($redis->connection()->ttl('laravel:once'), [99, 100], true), true);
        equal([$cache->add('bytes', ALL_BYTES, 100), $cache->get('bytes')], [true, ALL_BYTES]);
    });

    step("cache/$driver-pull-forget", function () use ($cache) {
        equal([$cache->pull('b'), $cache->get('b')], ['two', null]);
        equal([$cache->forget('a'), $cache->forget('a')], [true, false]);
    });

    step("lock/$driver-exclude", function () use ($cache) {
        $lock = $cache->lock('door', 10);
        equal([$lock->get(), $cache->lock('door', 10)->get()], [true, false]);
        // Only the holder releases it, also in another process that was told the owner.
        equal($cache->lock('door', 10)->release(), false);
        equal($cache->restoreLock('door', $lock->owner())->release(), true);
        equal($cache->lock('door', 10)->get(fn () => 'entered'), 'entered');
        equal($cache->lock('door', 10)->get(fn () => 'entered again'), 'entered again');
    });

    step("lock/$driver-expire", function () use ($cache) {
        $late = $cache->lock('door', 1);
        $lock = $cache->lock('door', 10);
        equal($late->get(), true);
        throws(LockTimeoutException::class, '', fn () => $cache->lock('door', 10)->block(0));
        equal($lock->betweenBlockedAttemptsSleepFor(10)->block(5), true);
        equal([$late->release(), $lock->release()], [false, true]);
    });

    step("limit/$driver-attempts", function () use ($cache) {
        $limiter = new RateLimiter($cache);
        $logIn = fn () => $limiter->attempt('log in:ada', 3, fn () => 'tried', 60);
        equal([$logIn(), $logIn(), $logIn(), $logIn()], ['tried', 'tried', 'tried', false]);
        equal(in_array($limiter->availableIn('log in:ada'), [59, 60], true), true);
        $limiter->clear('log in:ada');
        equal($logIn(), 'tried');
    });

    step("limit/$driver-at-once", function () use ($managers) {
        $print = fn (int $node, callable $meanwhile) =>
            $managers[$node]->connection()->funnel('printers')->limit(2)->block(0)->then($meanwhile);
        equal($print(0, fn () => $print(1, fn () => 'two at once')), 'two at once');
        throws(LimiterTimeoutException::class, '',
            fn () => $print(0, fn () => $print(1, fn () => $print(2, fn () => 'three at once'))));
        equal($print(2, fn () => $print(0, fn () => 'both free again')), 'both free again');
    });

    step("cache/$driver-flush", function () use ($cache) {
        equal([$cache->flush(), $cache->get('user')], [true, null]);
    });
}

steps('phpredis');
steps('predis');
done();
