// Package rpc implements the communication between nodes, and between clients and nodes, over gRPC.
//
// # Node to node
//
// Network implements env.Network. Each node connects to each peer and opens three streams, one for each lane: urgent,
// append and bulk. Frames are only sent by the node that opened the streams, so a pair of nodes has two gRPC
// connections. Without TLS, the urgent and the append lane also have a direct connection each, which carries their
// frames faster (direct.go). All of this is a session: it is opened together, and if one part breaks, the node ends the
// others, too (sendDirect has the exception). It opens all again after a pause. The pause doubles up to a limit and has
// jitter. The first message on a stream contains the cluster, both nodes and the session. A node refuses streams from
// other clusters, even from those with the same id (token.go), and from nodes that are older than the previous
// release (release.go). It logs each refusal.
//
// PeerUp means that two sessions exist: ours, which the peer has accepted, and the peer's own
// session to us. Both sessions must be with the same process of the peer. (Each process has a
// random number, which is part of the first message on a stream and of its answer.) After PeerUp, a
// frame arrives unless a connection breaks; if that is replaced within its session, no PeerDown tells of the loss.
// A session that is left over from a dead process of the
// peer does not count. PeerDown follows as soon as one of the six streams ends, or when a new
// process of the peer opens a stream. In the second case, our session with the old process is
// ended, too. A closed socket is noticed immediately. A peer that stops responding is only detected
// by keep-alive after about 15 seconds, so Raft has to detect it earlier, with its own timeouts.
//
// # Limits
//
//   - The queue of a lane is limited to Config.QueueBytes. If the urgent lane's queue is full, its
//     oldest frames are dropped, because newer heartbeats and votes replace older ones. The append
//     and bulk lanes drop the new frame: the queued frames are contiguous, and a gap in the middle
//     would make the follower refuse everything after it.
//   - Frames for a peer that is not connected are dropped, so that a new connection does not start
//     with outdated ones.
//   - A frame larger than Config.FrameBytes is dropped.
//   - Received frames wait for the event loop in a common inbox of Config.InboxBytes. While it is
//     full, the streams are not read, and flow control slows down the senders.
//   - The messages of clients are counted as their bytes arrive (incoming.go). While that budget is used
//     up, connections with large messages are not read. The streams of peers are not counted.
//
// All dropped frames are counted by reason (see Stats). Frames that wait for the same stream are
// sent together, in gRPC messages of up to 256 KiB.
//
// Most of the transmitted data is frames and record batches. The standard codec copies them;
// codec.go avoids these copies. With frames of 16 KiB, this saves a fifth of the time
// (BenchmarkCodec). The encoding is that of protobuf, so clients do not need this codec. pool.go
// avoids filling gRPC's buffers with zeros.
//
// # TLS
//
// Clients and peers share a port. The type TLS says which of them must use TLS. The handler of a
// request can call IdentityOf to get the client's identity from its certificate.
//
// # Clients
//
// ClientService translates the requests of clients to calls on the node's event loop. Conns sends
// requests to nodes for engine/client, and distinguishes requests that were never sent from those
// with an unknown outcome. It notices nodes that join and leave, and avoids a node that does not
// respond (link.go).
//
// The produce requests of a client to one node share a stream, so that they arrive in the order in
// which they were made (produce_stream.go). Separate calls could overtake each other. If a batch of
// an idempotent producer arrives before its predecessor, the partition refuses it, so most batches
// would have to be sent twice.
//
// # Known gaps
//
// Without TLS and without a Guard, anyone who can reach the port can read, write, and pretend to be
// a peer. With TLS but without a Guard, anyone who has a server certificate from the cluster's
// authority can pretend to be a peer. With a Guard, the certificate must be valid for the host of a node.
package rpc
