install: rq
one-fault: true
bugs:
  - id: "758"
    url: https://github.com/rq/rq/issues/758
    promise: A job is run or listed as failed
    bad: 1.14.1
    fixed: 1.16.2
    note: In the saved run, the job's id has arrived, and the connection breaks before the worker has read the job. A schedule that loses the answer with the id also fails in 1.14.1, and passes in 1.16.2.
