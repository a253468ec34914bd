"""Celery's queues in Redis, by way of kombu: lists, and hashes of what is not acknowledged yet.

A real worker process takes the tasks: this file again, told `worker`.
"""

import os
import subprocess
import sys
import time

sys.path.insert(0, os.environ["COMPAT_LIB"])
from celery import Celery
from redis import Redis
from steps import HOST, PORT, done, equal, equal_after_lag, step

URL = f"redis://{HOST}:{PORT}/11"
app = Celery("compat", broker=URL, backend=URL)
app.conf.update(result_expires=100, redis_socket_timeout=5, task_acks_late=True)
redis = Redis.from_url(URL)


@app.task
def note(text):
    redis.rpush("notes", text)
    return text


@app.task(bind=True, max_retries=3)
def fragile(self):
    if redis.incr("attempts") < 3:
        raise self.retry(countdown=0.1)
    return self.request.retries


if sys.argv[1:] == ["worker"]:
    app.worker_main(["worker", "--concurrency=2", "--loglevel=ERROR"])
    sys.exit()


def eventually(condition):
    deadline = time.monotonic() + 8
    while not condition():
        if time.monotonic() > deadline:
            raise AssertionError("not so after 8 s")
        time.sleep(0.01)


@step("queue/send")
def _():
    sent = [note.delay(f"early {i}") for i in range(50)]
    equal((redis.llen("celery"), sent[0].state), (50, "PENDING"))


@step("queue/purge")
def _():
    note.apply_async(["to another queue"], queue="other")
    equal(redis.llen("other"), 1)
    with app.connection_for_write() as connection:
        equal_after_lag(lambda: connection.default_channel.queue_purge("other"), 1)


worker = subprocess.Popen([sys.executable, "-P", __file__, "worker"], stdout=subprocess.DEVNULL)


@step("worker/run")
def _():
    eventually(lambda: redis.llen("notes") == 50)
    equal(sorted(redis.lrange("notes", 0, -1)), sorted(b"early %d" % i for i in range(50)))
    equal(note.delay("now").get(timeout=5), "now")


@step("worker/acknowledge")
def _():
    eventually(lambda: redis.hlen("unacked") == 0)
    equal_after_lag(lambda: (redis.llen("celery"), redis.zcard("unacked_index")), (0, 0))


@step("worker/countdown")
def _():
    began = time.monotonic()
    equal(note.apply_async(["later"], countdown=1).get(timeout=8), "later")
    equal(time.monotonic() - began >= 0.9, True)


@step("worker/retry")
def _():
    equal(fragile.delay().get(timeout=8), 2)


@step("worker/revoke")
def _():
    late = note.apply_async(["never"], countdown=1.5)
    eventually(lambda: redis.hlen("unacked") == 1)  # the worker has it, and waits
    late.revoke()
    eventually(lambda: late.state == "REVOKED")
    eventually(lambda: redis.hlen("unacked") == 0)
    equal(b"never" in redis.lrange("notes", 0, -1), False)


@step("worker/remote-control")
def _():
    equal([list(reply.values()) for reply in app.control.ping(timeout=1)], [[{"ok": "pong"}]])


worker.terminate()
worker.wait()


@step("queue/restore")
def _():
    # What a worker took and did not acknowledge comes back when its connection closes.
    note.delay("taken")
    with app.connection_for_read() as connection:
        message = connection.SimpleQueue("celery").get(timeout=5)
        equal_after_lag(lambda: (redis.llen("celery"), redis.hlen("unacked")), (0, 1))
        message.requeue()
        equal_after_lag(lambda: (redis.llen("celery"), redis.hlen("unacked")), (1, 0))
        connection.SimpleQueue("celery").get(timeout=5)
    eventually(lambda: redis.llen("celery") == 1)


done()
