"""Tracks two intervals with Timewarrior and takes one back, again and again."""

import json
import signal
import subprocess
import time
from datetime import datetime, timedelta
from pathlib import Path

device = Path("/dev/lockstep")
undoing = Path("/data/undoing")
NAME = '"undo removes the newest interval"'


def timew(*args: str) -> str:
    done = subprocess.run(["timew", *args], stdout=subprocess.PIPE, text=True)
    if done.returncode < 0:
        raise InterruptedError(f"timew {args[0]} was killed")
    return done.stdout


def tags() -> list[str]:
    return [interval["tags"][0] for interval in json.loads(timew("export"))]


def undo_and_track() -> None:
    if undoing.exists():  # the report is not about a killed undo, so begin anew
        for file in Path("/data/hours/data").iterdir():
            file.unlink()
    before = tags()
    undoing.touch()
    timew("undo")
    undoing.unlink()
    after = tags()
    if after != before[:-1]:
        device.write_text(f'broken {NAME} hours.py "{before} became {after}"\n')
        signal.pause()
    device.write_text(f"always {NAME}\n")
    for number in (len(after), len(after) + 1):
        time.sleep(0.5)
        start = datetime(2023, 6, 1) + timedelta(hours=number)
        timew("track", start.isoformat(), "for", "30min", f"task{number}")


while True:
    try:
        undo_and_track()
    except InterruptedError as error:
        print(error)
