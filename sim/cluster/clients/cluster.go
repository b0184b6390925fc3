package clients

import (
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster/probes"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// Topic is the topic that all clients use. Operators may create others, which the log load uses as well.
const Topic = "log"

// Cluster is the simulated cluster, as its clients see it. Package sim/cluster implements it.
type Cluster interface {
	// Scheduler returns the virtual time, timers, random numbers and the trace.
	Scheduler() *sim.Scheduler
	// Clock returns the clock of the clients. It shows the true time.
	Clock() env.Clock
	// Until runs the simulation until cond() holds, but no longer than `budget`. It reports whether cond()
	// held in time.
	Until(budget time.Duration, cond func() bool) bool
	// Schedule returns the schedule of the run, which describes the load.
	Schedule() *schedule.Schedule
	// Topology returns the partitions of the load's topic.
	Topology() engine.Topology
	// Nodes returns the present nodes.
	Nodes() []env.NodeID

	// Send sends a request of a client to a node over the client's links. invoke() runs on the node's event
	// loop. It calls reply() at most once, with the size of the answer and a function deliver(), which hands
	// the answer to the client. If the connection is refused or reset, failed() is called. If the request or
	// the answer gets lost, neither deliver() nor failed() is called. The result is nil if nobody observes
	// the run.
	Send(client int, node env.NodeID, bytes int, invoke func(to Node, reply func(bytes int, deliver func())), failed func(error)) *runs.Attempt
	// SendKafka is like Send, but a node also refuses the request while its Kafka port is closed.
	SendKafka(client int, node env.NodeID, bytes int, invoke func(to Node, reply func(bytes int, deliver func())), failed func(error)) *runs.Attempt
	// Dial begins a TCP connection from a client to the Kafka port of a node. done() is called when it is accepted or
	// has failed.
	Dial(client int, node env.NodeID, done func(error)) *netmodel.Conn
	// Observe tells the observer of the run about a request that shares a packet with another one. The
	// result is nil if nobody observes the run.
	Observe(client int, node env.NodeID, request string) *runs.Attempt

	// Straggle does what a leader does with the first batch of a transaction in a partition of TransactionTopic, but
	// slowly: it gets a permit now, and proposes the batch after the delay.
	Straggle(client int, partition int32, r engine.PermitRequest, batch []byte, delay time.Duration)
	// Probes counts rare situations. Clients tell it what they ask and which answers they get.
	Probes() *probes.Prober
	// Produced is called when a client knows the result of a produce, whose batch had the given size.
	Produced(op *checker.Op, group env.GroupID, bytes int)
	// Findings collects the checks, the excuses and the violations of the oracles.
	Findings() *runs.Findings

	// AllHealed reports whether the faults have ended for all nodes.
	AllHealed() bool
	// KeepsProducers reports whether a group remembers an idempotent producer that writes now until the run ends.
	KeepsProducers(group env.GroupID) bool
	// MustAcknowledge reports whether the cluster must now acknowledge the batches for a group.
	MustAcknowledge(group env.GroupID) bool
}

// Node is a node to which clients send requests. Its methods must be called on the event loop of the node.
type Node interface {
	Produce(r engine.ProduceRequest, done func(engine.ProduceResponse))
	Fetch(r engine.FetchRequest, done func(engine.FetchResponse))
	ListOffsets(r engine.ListOffsetsRequest, done func(engine.ListOffsetsResponse))
	DeleteRecords(r engine.DeleteRecordsRequest, done func(engine.DeleteRecordsResponse))
	EpochEnd(r engine.EpochEndRequest, done func(engine.EpochEndResponse))
	NewProducerID(timeout time.Duration, done func(id int64, code engine.Code))
	AskMetadata(topics []string, timeout time.Duration, done func(engine.MetadataResponse))
	// AnswerKafka answers a request in Kafka's protocol. The request does not begin with its length, but the
	// answer does. `on` is nil unless the request is a fetch in a session. The result is false, and nothing
	// is answered, if that connection was to an earlier process.
	AnswerKafka(on *Connection, request []byte, done func(answer []byte)) (accepted bool)
}

// anyNode returns a random node.
func anyNode(c Cluster, draw *sim.Rand) env.NodeID {
	nodes := c.Nodes()
	return nodes[draw.Pick(len(nodes))]
}
