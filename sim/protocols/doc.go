// Package protocols names the messages on a connection, such as "UPDATE orders" or "POST /orders/*". It recognizes a
// protocol by its first bytes, whatever the port, and pairs each answer with its request.
//
// A name is short, printable ASCII, and depends only on the bytes of its connection. It leaves out values: keys,
// arguments, SQL literals and comments, headers, query strings, and the parts of a path that may be data. Two kinds of
// value cannot be told from names, and stay: a plain word in the place of a route ("GET /alice"), and a table whose
// name is made of random letters. So a caller that collects names must limit their number.
//
// Reading never fails. From the first byte that cannot be read, and after an upgrade to TLS, WebSocket or compression,
// each write is one message without a name. A connection keeps only the beginning of a split message, and a limited
// number of unanswered requests and prepared statements. Bodies are skipped.
package protocols
