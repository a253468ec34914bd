"""RQ with its default settings. It keeps the results of a job in a stream."""

import os
import sys

import redis  # type: ignore[import]
from rq import Queue, Retry, SimpleWorker

sys.path.insert(0, os.environ["COMPAT_LIB"])
from steps import HOST, PORT, done, equal, step  # noqa: E402

connection = redis.Redis(HOST, PORT)


def work_off(queue: Queue) -> None:
    SimpleWorker([queue], connection=connection).work(burst=True, logging_level="CRITICAL")


@step("queue/each-once")
def each_once() -> None:
    queue = Queue("each-once", connection=connection)
    jobs = [queue.enqueue("operator.mul", number, 2) for number in range(50)]
    work_off(queue)
    equal([[result.return_value for result in job.results()] for job in jobs], [[2 * n] for n in range(50)])
    equal((queue.count, queue.finished_job_registry.count), (0, 50))


@step("queue/failure")
def failure() -> None:
    queue = Queue("failure", connection=connection)
    job = queue.enqueue("operator.truediv", 1, 0, retry=Retry(max=2))
    work_off(queue)
    equal((job.get_status(), queue.failed_job_registry.count), ("failed", 1))
    equal("ZeroDivisionError" in job.latest_result().exc_string, True)


done()
