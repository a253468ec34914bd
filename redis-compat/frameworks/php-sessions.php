<?php
// PHP's own sessions kept in Redis by phpredis: session.save_handler = redis. With the argument
// `locking`, requests of one visitor that arrive together take turns.

require getenv('COMPAT_LIB') . '/steps.php';

ini_set('session.save_handler', 'redis');
ini_set('session.save_path', 'tcp://' . HOST . ':' . PORT . '?database=3&prefix=PHP:&timeout=5');
ini_set('session.gc_maxlifetime', '100');
ini_set('session.use_strict_mode', '0');
$locking = in_array('locking', $argv, true);
if ($locking) {
    ini_set('redis.session.locking_enabled', '1');
    ini_set('redis.session.lock_expire', '30');
    // A request waits for its turn 5 s at most: 5,000 times 1,000 microseconds.
    ini_set('redis.session.lock_retries', '5000');
    ini_set('redis.session.lock_wait_time', '1000');
}

$r = new Redis();
$r->connect(HOST, PORT, 5);
$r->select(3);

// One request of a visitor: starts the session, runs the body on it, writes it back.
function request(string $id, callable $body)
{
    session_id($id);
    session_start();
    $result = $body();
    session_write_close();
    $_SESSION = [];
    return $result;
}

// Runs the body in a PHP process of its own; returns the process.
function start(callable $body): int
{
    $process = pcntl_fork();
    if ($process === 0) {
        try {
            $body();
            exit(0);
        } catch (Throwable $error) {
            fwrite(STDERR, $error->getMessage() . "\n");
            exit(1);
        }
    }
    return $process;
}

function finish(int $process): void
{
    pcntl_waitpid($process, $status);
    equal(pcntl_wexitstatus($status), 0);
}

$visit = fn () => $_SESSION['visits'] = ($_SESSION['visits'] ?? 0) + 1;

step('session/create', function () use ($r, $visit) {
    equal(request('ada', $visit), 1);
    equal($r->exists('PHP:ada'), 1);
});

step('session/continue', function () use ($visit) {
    equal([request('ada', $visit), request('ada', $visit)], [2, 3]);
});

step('session/separate', function () use ($visit) {
    equal([request('bob', $visit), request('ada', fn () => $_SESSION['visits'])], [1, 3]);
});

step('session/binary', function () {
    request('ada', fn () => $_SESSION['bytes'] = ALL_BYTES);
    equal(request('ada', fn () => $_SESSION['bytes']), ALL_BYTES);
});

step('session/ttl', function () use ($r) {
    equal(in_array($r->ttl('PHP:ada'), [99, 100], true), true);
});

step('session/expire', function () use ($r) {
    $r->pexpire('PHP:bob', 20);
    eventually(fn () => $r->exists('PHP:bob') === 0);
    equal(request('bob', fn () => $_SESSION), []);
});

step('session/regenerate', function () use ($r) {
    $new = request('ada', function () {
        session_regenerate_id(true);
        return session_id();
    });
    equal([$r->exists('PHP:ada'), request($new, fn () => $_SESSION['visits'])], [0, 3]);
});

step('session/destroy', function () use ($r, $visit) {
    request('eve', $visit);
    session_id('eve');
    session_start();
    equal(session_destroy(), true);
    equal($r->exists('PHP:eve'), 0);
});

if ($locking) {
    step('session/at-once', function () use ($visit) {
        $visitOften = function () use ($visit) {
            for ($i = 0; $i < 25; ++$i) {
                request('tim', $visit);
            }
        };
        array_map('finish', array_map('start', array_fill(0, 4, $visitOften)));
        equal(request('tim', fn () => $_SESSION['visits']), 100);
    });

    step('session/second-sees-first', function () use ($r) {
        $first = start(fn () => request('zoe', function () {
            usleep(200000);
            $_SESSION['basket'] = 'milk';
        }));
        eventually(fn () => $r->exists('PHP:zoe_LOCK') === 1);
        equal(request('zoe', fn () => $_SESSION), ['basket' => 'milk']);
        finish($first);
        equal_after_lag(fn () => $r->exists('PHP:zoe_LOCK'), 0);
    });

    // As after lock_expire: the session belongs to another request, which must keep it.
    step('session/too-late', function () use ($r) {
        throws(ErrorException::class, 'write', fn () => request('zoe', function () use ($r) {
            $r->set('PHP:zoe_LOCK', 'another request');
            // Outside the home region, this waits until the node has what the home has decided.
            equal($r->get('PHP:zoe_LOCK'), 'another request');
            $_SESSION['basket'] = 'bread';
        }));
        equal($r->get('PHP:zoe_LOCK'), 'another request');
        $r->del('PHP:zoe_LOCK');
        equal(request('zoe', fn () => $_SESSION), ['basket' => 'milk']);
    });
}

done();
