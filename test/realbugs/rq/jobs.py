"""Queues jobs for RQ, and checks that each of them is taken or listed as failed."""

import os
import random
import select
import time

from redis import Redis, RedisError
from rq import Queue

PATIENCE_SECONDS = 35 * 60  # for two rounds of the worker's maintenance

device = os.open("/dev/lockstep", os.O_RDWR)
queue = Queue(connection=Redis("redis", socket_timeout=5))
jobs = []
os.write(device, b"wait faults\n")
while not select.select([device], [], [], random.uniform(0, 1))[0]:
    try:
        jobs.append(queue.enqueue("math.sqrt", 2))
    except RedisError as error:
        print(repr(error))

began = time.monotonic()
while jobs and time.monotonic() - began < PATIENCE_SECONDS:
    time.sleep(min(1 + time.monotonic() - began, 60))
    try:
        jobs = [job for job in jobs if job.is_queued]
    except RedisError as error:
        print(repr(error))

if jobs:
    os.write(device, f'broken "no job stays queued" jobs.py "{jobs[0].id} is queued, and the queue has {len(queue)} jobs"\n'.encode())
else:
    os.write(device, b'always "no job stays queued"\n')
