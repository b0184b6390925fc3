# A request to end a transaction arrives late, and ends the next one.
- name: KAFKA-17754/1
  link: https://issues.apache.org/jira/browse/KAFKA-17754
  oracle: always
  promise: "not true: an aborted transaction is invisible"
- name: KAFKA-17754/2
  link: https://issues.apache.org/jira/browse/KAFKA-17754
  oracle: always
  promise: "not true: a transaction is whole or absent"
