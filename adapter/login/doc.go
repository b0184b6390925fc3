// Package login checks the passwords of clients. It knows SASL's mechanisms PLAIN, SCRAM-SHA-256
// and SCRAM-SHA-512 (RFC 4616, 5802 and 7677). The listener for Kafka clients and the gRPC server
// share one Checker.
//
// # Promises
//
//   - Trying names does not reveal which users exist: the node also sends a salt for an unknown
//     user, and the check of the password takes as long as for a real user.
//   - The answer to a failed login is delayed by FailureDelay.
//   - Hashing uses at most half of the processors, so attempts to guess passwords do not stop the
//     node.
//   - A password that a node has accepted is recognized again without hashing, because gRPC clients
//     send it with each request. The node keeps only an HMAC of the password, in memory.
//   - A new user or a new password works immediately, at every node: before a node refuses a login,
//     it asks the controller for the current list of users.
//   - A login ends when its user is removed or gets another password: connections keep their Grant,
//     and a node asks it before each request.
package login
