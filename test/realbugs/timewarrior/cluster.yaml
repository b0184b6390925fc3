# A script that calls Timewarrior.
servers:
  laptop:
    prepare: timew :yes export
    run: python3 -u /app/hours.py
    mount: {/opt/release: ./release, /app/hours.py: ./hours.py}
    env: {PATH: "/opt/release/usr/bin:/usr/bin", TIMEWARRIORDB: /data/hours}
    files: {/data/: }
# These are the usual faults of one machine, except for power-loss, under which Timewarrior has another bug.
faults: [crash, stop, kill-child, pause, slow-places, slow-disk, stall-disk, drift]
