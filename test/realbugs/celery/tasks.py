"""An application of Celery with one task. As a program, it queues tasks and checks that they are run."""

import itertools
import os
import random
import threading
import time
from pathlib import Path

import redis
from celery import Celery, signals
from kombu.exceptions import OperationalError

BROKER = "redis://redis"
PATIENCE_SECONDS = 180  # Celery looks for unacknowledged tasks only every 100 seconds

app = Celery("tasks", broker=BROKER)
app.conf.update(
    task_acks_late=True,
    broker_connection_retry_on_startup=True,
    broker_connection_max_retries=None,
    broker_transport_options={"visibility_timeout": 10, "socket_timeout": 10, "socket_connect_timeout": 5},
)
device = os.open("/dev/lockstep", os.O_RDWR)


def say(line: str) -> None:
    os.write(device, f"{line}\n".encode())


@signals.worker_ready.connect
def announce(**_: object) -> None:
    Path("/tmp/ready").touch()


@app.task(name="work")
def work(item: int, padding: str) -> None:
    take = os.urandom(8).hex()
    say(f"take {take} tasks\nok {take} {item}")


def add(item: int, size: int) -> None:
    say(f"add {item} tasks {item}")
    try:
        work.apply_async((item, "x" * size), argsrepr=str(item))
        say(f"ok {item}")
    except (OperationalError, redis.RedisError):
        say(f"unknown {item}")


def is_empty() -> bool:
    try:
        with redis.from_url(BROKER, socket_timeout=5) as broker:
            return not broker.exists("celery", "unacked")
    except redis.RedisError:
        return False


def main() -> None:
    say("queue tasks at-least-once\nwait faults")
    faults = threading.Thread(target=os.read, args=(device, 100))
    faults.start()
    pause, size = random.choice([(0.5, 10), (0.1, 10), (5.0, 10), (0.5, 100_000)])  # at most one extreme
    items = itertools.count()
    while faults.is_alive():
        add(next(items), size)
        faults.join(random.uniform(0, 2 * pause) if random.random() < 0.97 else 10)
    for _ in range(3):
        time.sleep(2)
        add(next(items), size)

    name = '"the worker empties the queue once the faults are over"'
    deadline = time.monotonic() + PATIENCE_SECONDS
    while not is_empty():
        if time.monotonic() > deadline:
            say(f"broken {name}")
            return
        time.sleep(2)
    time.sleep(2)  # a task may be on its way from the one list to the other
    say(f"always {name}\ndrain last tasks\nok last")


if __name__ == "__main__":
    main()
