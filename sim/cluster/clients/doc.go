// Package clients simulates the clients of a cluster: producers, readers, consumer groups and transactions. They
// reach the cluster only through the interface Cluster, which package sim/cluster implements.
// Package checker/clientside has the oracles for what they are told.
//
// # Reading order
//
//	cluster.go           the interface Cluster
//	pace.go              how often a client begins an operation
//	logload.go           the clients that write and read logs, and their history
//	logload_*.go         records with keys, careless batches, the deletion of records, topics that come and go,
//	                     searches by timestamp and leader epoch, producer ids
//	compress.go          the formats of compressed batches
//	conn.go              requests of clients that use the engine's own types
//	kafkaconn.go         the same requests in Kafka's protocol; kafkacalls.go, kafkaproduce.go and
//	                     kafkafetch.go put several produces or fetches into one request
//	stock.go             a producer that behaves like a Kafka library with its default settings; stock_libraries.go has
//	                     what differs between them, stock_metadata.go how they find leaders, stock_conn.go their TCP
//	                     connections, and logload_stock.go the clients that run them
//	attempt.go           what the observer of a run learns about a request
//	consumers.go         consumer groups, whose members come and go
//	consumer.go          a member; consumer_join.go and consumer_heartbeat.go have the two group
//	                     protocols, consumer_offsets.go the committed offsets
//	consumer_admin.go    what operators and their tools do with groups, and what goes wrong in programs
//	admin.go             the administrator of the cluster; admin_*.go have its requests
//	admin_users.go       users with few rights, who send some of these requests
//	transactions.go      transactional producers and a reader of their records; transactor*.go have a process
//	                     of a producer
//	coordinator.go       requests to the coordinator of a group
//
// # Promises
//
//   - All random choices come from the scheduler of the run, so the same seed gives the same requests.
//   - Clients share no memory with nodes: they copy the bytes that they send and receive.
//   - The text of every record is unique, so a history shows what became of each record.
package clients
