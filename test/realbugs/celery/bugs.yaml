install: celery
bugs:
  - id: "8091"
    url: https://github.com/celery/celery/issues/8091
    promise: Queued tasks are run once faults end
    bad: 5.3.7
    fixed: 5.4.0
    note: The releases are those of Kombu, which has the fix. Celery is 5.4.0 on both sides.
