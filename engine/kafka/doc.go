// Package kafka answers the requests of Kafka's clients and tools.
//
// A Server turns requests into calls of the node, and their results into responses. It runs on the
// node's event loop and has no goroutine, socket or clock of its own. The simulator can therefore
// run it too. ReadRequest and Response.AppendTo may run on any goroutine.
//
// # Reading order
//
// wire.go has the frames of requests and responses. api.go lists the requests that are served, with
// their versions. server.go has the Server. authorize.go and refusals*.go check the access rules.
// Each of the other files answers a few related requests.
//
// # Promises
//
//   - Clients are offered only requests that the server can answer. There is one exception:
//     versions 0 to 2 of the produce request are offered, but refused (api.go).
//   - Responses have Kafka's error codes. If a produce request fails and its records may have been
//     written, the code is NOT_ENOUGH_REPLICAS_AFTER_APPEND or REQUEST_TIMED_OUT. After any other
//     code, the records were not written and never will be. Apache Kafka is less strict: it answers
//     NOT_LEADER_OR_FOLLOWER even if the leader was deposed after it had written the records.
//   - A produce request is acknowledged when its records are committed, and durable on at least
//     min.insync.replicas replicas. This also applies to acks=1. With acks=0 there is no response,
//     as the protocol demands.
//   - Each part of a request needs the same permission as in Apache Kafka. The parts that a user may not use
//     are refused and change nothing, and the others are carried out. A response says nothing about topics,
//     groups and transactional ids that the user may not see. Oracles: access-control, administration.
//   - Transactions keep the promises of package transactions, with and without KIP-890. The version of a
//     request says which protocol the client uses. Oracles: atomic-transactions, read-committed, fencing,
//     transactions-end.
//
// # Known gaps
//
//   - Some of Kafka's settings have a fixed value here, which describes what the engine does. Other
//     values are refused (settings.go).
//   - A fetch session ends with its connection (fetch_session.go).
//   - WriteTxnMarkers only aborts transactions, for operators. Coordinators do not use it, nor the versions
//     of AddPartitionsToTxn that Kafka's brokers send to each other.
//   - A record batch must have Kafka's current format (version 2), which all clients since 2017
//     use.
package kafka
