install: bullmq
bugs:
  - id: "4585"
    url: https://github.com/taskforcesh/bullmq/issues/4585
    promise: Queued jobs are run once faults end
    bad: 6.1.2
    fixed: 6.7.6
