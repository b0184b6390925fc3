// Package kafka serves Kafka's clients over TCP. It manages the connections; package engine/kafka
// decodes and answers the requests.
//
// # Connections
//
// Each connection has a goroutine that reads requests. A second goroutine exists only while there
// are answers to write, so an idle connection needs little memory. Requests take effect in their
// order, as with Apache Kafka: usually, one waits until the earlier ones are answered. Produce requests
// and a few others are handled concurrently, because no client can notice it (Overlaps in package
// engine/kafka). The answers are sent in the order of the requests, as Kafka's protocol demands. A
// fetch waits until all earlier answers of its connection were sent, because its own answer may be
// large.
//
// With Config.TLS, the first byte of a connection shows whether the client uses TLS, so one port
// can serve both kinds of clients.
//
// A Listener may accept connections at several ports (Config.Ports). Each has its own name, TLS and limit
// of connections, and may admit clients without a login. All other limits count for all ports together.
//
// # Limits
//
// If a client does not read its answers, or if a limit in Config is reached, requests wait in the
// sockets of their clients. A request counts towards Config.RequestBytes until the node has answered it.
// Its buffer grows as its bytes arrive (requests.go), and package internal/memory keeps half-read
// requests from waiting for each other. Beyond the budgets, each connection may have one small request
// and one small answer in progress, so that these never wait for other clients.
//
// A request with many fields other than records may take much more memory once it is decoded. When it
// has arrived, it waits for room in a second budget, which also has Config.RequestBytes bytes
// (Stats.FieldBytes).
//
// While memory is missing, the listener closes connections whose requests or answers hardly move, and
// answers fetches that have waited for records for some seconds.
//
// If a client sends something that is not a valid request, only its own connection ends, and the
// log says why. The same happens if a request or an answer takes too long (Config.StallTime).
//
// # Logins
//
// If Config.Login is set, clients can log in with SASL (login.go). Unless Login.Optional is set, a
// client must log in before the node serves its requests; a client certificate replaces the login.
// The connection's goroutine checks the password, because hashing would stop the event loop for too
// long. Package engine/kafka decides what the client may do.
//
// # Known gaps
//
//   - No budget counts answers without records, or JoinGroup and SyncGroup while they wait for other
//     members. Only their number on each connection is limited.
//   - Some requests count only with their size, although an unusual one may take up to 128 times as
//     much memory once it is decoded. These are produce requests with at most 1 KiB of fields other
//     than records, and other requests with at most 256 KiB.
package kafka
