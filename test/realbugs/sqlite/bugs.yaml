install: sqlite
bugs:
  - id: wal-reset
    url: https://sqlite.org/wal.html#walresetbug
    promise: Committed rows stay, and `integrity_check` passes
    bad: 3.51.2
    fixed: 3.53.4
    missed: >-
      A checkpointer must be held up between two reads of shared memory, while another process
      commits. The simulator switches processes only at system calls, and `slow-places` delays them only at
      `pthread_mutex_lock`. A trial with delays after system calls found nothing in two minutes either, so it is not shown
      that the client would notice the bug.
