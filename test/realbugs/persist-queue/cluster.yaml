# A program with a queue in plain files.
servers:
  jobs:
    run: python3 -u /app/jobs.py
    mount: {/opt/release: ./release, /app/jobs.py: ./jobs.py}
    env: {PYTHONPATH: /opt/release/python}
    files: {/data/: }
