install: kafka
bugs:
  - id: KAFKA-17754
    url: https://issues.apache.org/jira/browse/KAFKA-17754
    promise: A transaction is whole or absent, as its producer was told
    bad: 4.3.2 transaction-version=1
    fixed: 4.3.2 transaction-version=2
    note: Both sides are one release, and differ in the feature `transaction.version`. The cluster has one broker.
    missed: A cut must hold up the request that ends a transaction, and heal after the client has given up that connection but before TCP sends the request again. The cluster file has no crashes, because restarts cost too much.
