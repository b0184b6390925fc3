// Package adapter assembles a real node: it combines one engine.Node with the configuration, the
// data directory, the event loop, the network, the service for clients, and the administration.
//
// # Tour
//
// LoadConfig reads and checks a YAML file. Format prepares the data directory of a node. Start runs
// a node in this process until Stop or Kill. Serve runs one node for the lifetime of a process, and
// Dev runs a whole cluster on loopback. A running node listens on one port for peers and clients
// (gRPC). If configured, it also listens on a port for Kafka clients, and on one for administration
// (HTTP):
//
//   - /: a page for people: what is wrong with the cluster, and what to do about it.
//   - /overview: the data of that page. It may change with each version.
//   - /healthz: 200 while the node serves its cluster, otherwise 503, for example after it was
//     removed from the cluster.
//   - /readyz: 200 while clients should use the node, otherwise 503 and the reason on one line.
//   - /metrics: counters and gauges in the text format of Prometheus.
//   - /status: the nodes and partitions of the cluster as a JSON object, the same one that "adapter
//     status --json" prints. To answer, the node requests the status of the other nodes.
//
// All connections but those for administration can use TLS (see TLSConfig, and WithTLS for
// clients).
//
// Programs use a cluster through the Client that Connect returns. Client has a method for each
// request, and Producer combines records into batches. Admin changes a managed cluster. A Client reads
// only committed records, unless the program asks for Client.Uncommitted.
//
// This package makes no decisions about replication.
//
// # Static and managed clusters
//
// A configuration with firstNodes belongs to a managed cluster: its topics, nodes and placement are
// replicated state in package engine/metadata. A node that is not one of the first nodes joins the
// cluster later. It must be announced with "adapter node add" before Format is called. Without
// firstNodes, the nodes and topics are fixed by the configuration.
//
// # When a disk fails
//
// A node repairs damaged files by itself, and its status reports them. These cases need an
// operator:
//
//   - The disk is lost, or a sync failed on it: replace the disk, run "adapter format --replace",
//     then serve. The node then gets new replicas with new ids.
//   - The disk is full: make room, or delete records with "adapter delete-records". No restart is
//     needed.
//
// "adapter inspect FILE" prints the contents of any file of a data directory and reports whether
// they are intact.
//
// # Errors
//
// An error matches ErrInput if the user has to change something: an invalid configuration, a port
// that is in use, or a data directory that is unformatted, in use, or belongs to another node. The
// text of such an error is one line that says what to do. The failed call has written nothing.
// If the cluster refuses a Client's request to a partition, or does not answer it in time, the error
// matches ErrRequestFailed. Every other error is a failure of the node or of the machine.
//
// # Known gaps
//
// For a few seconds after partitions were added, or for its first batches after a pause, a Producer still
// chooses among the old ones.
package adapter
