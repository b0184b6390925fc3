// Package clients tests a cluster of real processes with Kafka clients from other projects. Each
// folder has a small program for one client, which also shows how to connect with it.
//
//	LOCKSTEP_CLIENTS=all go test -v ./test/clients      # or LOCKSTEP_CLIENTS=java,kafka-python
//
// With -short, the tests kill fewer leaders, and they kill members of consumer groups only
// in the tests of transactions.
//
// # Programs
//
// The first argument of a program is its task. SERVERS has the addresses of the nodes (host:port),
// separated by commas.
//
//	produce SERVERS TOPIC CODEC   sends each line of the standard input as a record, until the
//	                              input has ended and each record is acknowledged
//	spread SERVERS TOPIC          is like produce, but takes the partitions in turn; only franz-go
//	consume SERVERS TOPIC         reads all partitions from the beginning, until it is killed
//	nearby SERVERS TOPIC RACK     is like consume, but reads from the replicas in a rack; only Java,
//	                              franz-go and kcat/nearby.sh
//	group SERVERS TOPIC GROUP     reads as a member of a consumer group whose partitions the cluster
//	                              assigns, until it is killed; kafka-python cannot do this
//	pattern SERVERS PATTERN GROUP reads all topics whose names match PATTERN, which begins with ^, as a
//	                              member of a classic consumer group, until it is killed
//	newcomers SERVERS TOPIC       is like produce, but with a new producer for each record; only Java
//	features SERVERS PREFIX       uses each feature of the client once
//
// CODEC is none, gzip, snappy, lz4 or zstd. The program prints a JSON object for each record as
// soon as it knows the outcome. It prints errors on standard error.
//
//	{"event": "acknowledged", "partition": 0, "offset": 12, "value": "the line"}
//	{"event": "failed", "value": "the line"}
//	{"event": "consumed", "partition": 0, "offset": 12, "value": "the line"}
//
// Two more tasks use transactions, and run until they are killed. Programs with the same TO share the
// work. MEMBER is the name of one of them, which the next process takes over after a kill.
//
//	copy SERVERS FROM TO MEMBER   copies each record of the topic FROM to the topic TO, exactly once;
//	                              only Java, franz-go and confluent-kafka
//	count SERVERS FROM TO MEMBER  writes each new count of a word in FROM to TO, with Kafka Streams and
//	                              exactly_once_v2; only Java
//
// After the line "stall" on the standard input, the program stops in its next transaction, and prints a
// record of that transaction. After the line "throw", a thread of Kafka Streams ends with an exception.
//
//	{"event": "stalled", "value": "KEY VALUE"}
//	{"event": "thrown", "value": "KEY VALUE"}
//
// The task `features` needs two topics: PREFIX-data with one partition, and PREFIX-group with two
// partitions. The program prints an object for each feature that the client has. The field `reason`
// is empty if the feature works. The names of all features are in features_test.go. The program for
// kcat has only this task.
//
//	{"feature": "transactions", "reason": "the aborted record was read"}
//
// # Tests
//
// A test starts the nodes (cluster_test.go) and the programs of all clients (programs_test.go), and
// sends records to the producers (load_test.go). It records what it has sent and what the programs
// print (history_test.go), and checks this history with "sim check". The errors of all processes
// are in out/clients/logs. The tests of transactions instead compare what a reader of committed records
// gets (output_test.go) with the output that follows from the input (pipeline_test.go).
//
// TestFeatures writes docs/kafka/clients.md, TestSuiteOfFranzGo runs franz-go's own tests, and
// TestToolForTransactions runs kafka-transactions.sh. To add a client, write its program and list it in
// clients_test.go.
package clients
