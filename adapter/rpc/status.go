package rpc

import (
	"context"
	"time"

	"google.golang.org/grpc"

	"github.com/lockstep-log/lockstep/adapter/rpc/clientpb"
	"github.com/lockstep-log/lockstep/engine"
)

// NodeStatus is the status that a node returns.
type NodeStatus struct {
	Ready    bool
	Full     bool   // the disk has no room
	ShortOf  string // describes a resource that the node's system lacks, and the effect; "" if there is none
	Uptime   time.Duration
	Metadata engine.MetadataResponse
	Clock    Clock
	Kafka    string    // address (host:port) that Kafka clients get for the node; "" if there is none
	Settings []Setting // empty if the node's version does not report them
	// Begun reports whether the node takes part in its cluster, or has taken part before. Earlier
	// versions of the node report neither Settings nor Begun. So if Settings is empty, Begun is
	// unknown.
	Begun bool
	// FirstStart is the progress of a node that waits for the other first nodes of a new cluster.
	FirstStart FirstStart
	// TLSProblem says why TLS does not work at the node's address, although something answers there. The
	// function Status does not set this field, but returns an error that matches ErrTLS. Its callers may
	// store the text of that error here. All other fields are then empty.
	TLSProblem string
	// Details are nil if they were not asked for.
	Details *clientpb.Details
}

// FirstStart is the progress of a new node before it takes part in a new cluster. The node waits until
// all of the cluster's first nodes (adapter.Config.FirstNodes) have started.
type FirstStart uint32

const (
	// NotWaiting means that the node does not wait for the other first nodes. It already takes part
	// in its cluster, or is still reading its data directory.
	NotWaiting FirstStart = iota
	// Waiting means that the node is new, and does not know yet whether the other initial nodes of
	// the cluster are new, too. A node that takes part in its cluster also reports this until it has met a leader.
	Waiting
	// AllWaiting means that the node is new, and has seen that the other initial nodes of the
	// cluster are new, too.
	AllWaiting
)

// Status requests the status of the node at an address. The result also contains the addresses of
// the other nodes. Status needs no event loop.
func Status(ctx context.Context, address string) (NodeStatus, error) {
	return askStatus(ctx, address, &clientpb.StatusRequest{Settings: true})
}

// DetailedStatus is like Status. The result also has the node's details.
func DetailedStatus(ctx context.Context, address string) (NodeStatus, error) {
	return askStatus(ctx, address, &clientpb.StatusRequest{Settings: true, Details: true})
}

// ListOffsets requests an offset from the leader of a partition.
func ListOffsets(ctx context.Context, address string, r engine.ListOffsetsRequest) (engine.ListOffsetsResponse, error) {
	answer, err := withNode(ctx, address, func(s clientpb.ClientClient) (*clientpb.ListOffsetsResponse, error) {
		return s.ListOffsets(ctx, listOffsetsRequestToProto(&r))
	})
	return listOffsetsResponse(answer), err
}

func askStatus(ctx context.Context, address string, request *clientpb.StatusRequest) (NodeStatus, error) {
	r, err := withNode(ctx, address, func(s clientpb.ClientClient) (*clientpb.StatusResponse, error) {
		return s.Status(ctx, request, grpc.WaitForReady(false))
	})
	if err != nil {
		return NodeStatus{}, err
	}
	answer := NodeStatus{
		Ready:    r.GetReady(),
		Full:     r.GetFull(),
		Uptime:   time.Duration(r.GetUptimeMs()) * time.Millisecond,
		Metadata: metadataResponse(r.GetMetadata()),
		Begun:    r.GetBegun(),

		FirstStart: FirstStart(r.GetFirstStart()),
		ShortOf:    r.GetShortOf(),
		Kafka:      r.GetKafka(),
		Details:    r.GetDetails(),
		Clock:      Clock{Ahead: time.Duration(r.GetClockAheadMs()) * time.Millisecond, Known: r != nil && r.ClockAheadMs != nil},
	}
	for _, one := range r.GetSettings() {
		answer.Settings = append(answer.Settings, Setting{Key: one.GetKey(), Value: one.GetValue()})
	}
	return answer, nil
}

// Clock is the difference between a node's wall clock and those of the other nodes.
type Clock struct {
	Ahead time.Duration // negative if the clock is behind
	Known bool          // false as long as no other node has sent the time of its clock
}

// Setting is a setting that should be equal on all nodes of a cluster.
type Setting struct {
	Key, Value string // as written in the configuration file
}

// SetShortage sets the function that says which resource the node's system lacks, such as file
// descriptors. The node's status contains the result of this function. SetShortage must be called
// before the server serves.
func (s *ClientService) SetShortage(shortOf func() string) { s.shortOf = shortOf }

// SetKafka sets the address (host:port) that Kafka clients get for the node. The node's status
// contains it. SetKafka must be called before the server serves.
func (s *ClientService) SetKafka(address string) { s.kafka = address }

// SetClock sets the function that compares the node's wall clock with those of the other nodes. The
// node's status contains the result. The function is called on the event loop. SetClock must be
// called before the server serves.
func (s *ClientService) SetClock(clock func() (ahead time.Duration, known bool)) { s.clock = clock }

// SetDetails sets the function that returns the node's details for its status. The function may be
// called on any goroutine except the event loop. SetDetails must be called before the server serves.
func (s *ClientService) SetDetails(details func() *clientpb.Details) { s.details = details }

// SetFirstStart sets the function that returns the progress of the node's first start. The node's
// status contains the result. The function may be called on any goroutine. SetFirstStart must be
// called before the server serves.
func (s *ClientService) SetFirstStart(progress func() FirstStart) { s.firstStart = progress }

// SetSettings sets the settings that the node reports in its status. The function `joined` reports
// whether the node takes part in its cluster, or has taken part before. It is called on the event
// loop. SetSettings must be called before the server serves.
func (s *ClientService) SetSettings(settings []Setting, joined func() bool) {
	s.settings, s.joined = settings, joined
}
