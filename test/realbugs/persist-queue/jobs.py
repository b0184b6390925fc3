"""Puts jobs into a queue and takes them out. It checks only that the queue opens."""

import json
import signal
import time
import traceback
from pathlib import Path

from persistqueue import Queue

device = Path("/dev/lockstep")
try:
    queue = Queue("/data/jobs")
except Exception:
    device.write_text(f'broken "the queue opens" jobs.py {json.dumps(traceback.format_exc())}\n')
    signal.pause()
device.write_text('always "the queue opens"\n')

while True:
    try:
        queue.put({"created": time.time()})
        queue.get(timeout=1)
        queue.task_done()
    except Exception as error:  # no job is promised to survive a power loss
        print(repr(error))
    time.sleep(0.2)
