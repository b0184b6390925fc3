package rpc

import (
	"context"
	"errors"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	grpcpeer "google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"

	"github.com/lockstep-log/lockstep/adapter/osenv"
	"github.com/lockstep-log/lockstep/adapter/rpc/clientpb"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/quota"
	"github.com/lockstep-log/lockstep/engine/wal"
)

// Node is what the client service needs of a node; *engine.Node implements it. All methods are
// called on the event loop.
type Node interface {
	Produce(r engine.ProduceRequest, done func(engine.ProduceResponse))
	Fetch(r engine.FetchRequest, done func(engine.FetchResponse))
	ListOffsets(r engine.ListOffsetsRequest, done func(engine.ListOffsetsResponse))
	DeleteRecords(r engine.DeleteRecordsRequest, done func(engine.DeleteRecordsResponse))
	Metadata(topics []string) engine.MetadataResponse
	AskMetadata(topics []string, timeout time.Duration, done func(engine.MetadataResponse))
	Administer(c metadata.Command, timeout time.Duration, done func(engine.AdminResponse))
	RemoveLost(node env.NodeID, timeout time.Duration, done func(engine.AdminResponse))
	Cluster() *metadata.State
	ClusterBarrier(timeout time.Duration, done func(engine.Code))
	TransferLeader(topic string, partition int32, to env.NodeID, done func(engine.Code))
	NewProducerID(timeout time.Duration, done func(id int64, code engine.Code))
	Ready() bool
	Full() bool

	// These methods let a partition continue with the replica that an operator chooses.
	Differences() []engine.Difference
	StoppedLog(g env.GroupID) *wal.Log
	ChooseReplica(g env.GroupID, done func(error))
	RecoverPartition(plan engine.Recovery, done func(error))
}

// ClientService serves the requests of clients by calling the node on its event loop.
type ClientService struct {
	clientpb.UnimplementedClientServer
	loop    *osenv.Loop
	node    Node
	started time.Time
	counts  counts
	budgets *Budgets
	openers openers
	pace    pace
	first   []uint64

	settings []Setting
	joined   func() bool // see SetSettings; called on the event loop
	shortOf  func() string
	kafka    string
	clock    func() (ahead time.Duration, known bool) // see SetClock; called on the event loop

	details func() *clientpb.Details // see SetDetails

	firstStart func() FirstStart // returns the progress of the node's first start
}

// NewClientService returns the service of a node. The server on which it is registered must use
// the same budgets. firstNodes are the nodes that a managed cluster started with.
func NewClientService(loop *osenv.Loop, node Node, b *Budgets, firstNodes []uint64) *ClientService {
	return &ClientService{
		loop: loop, node: node, budgets: b, openers: newOpeners(), first: firstNodes, started: time.Now(), counts: counts{requests: map[Answered]uint64{}},
		pace: pace{loop: loop, node: node, meter: new(quota.Meter), until: map[string]time.Duration{}},
	}
}

// Register registers the service on a server. It must be called before the server serves.
func (s *ClientService) Register(r grpc.ServiceRegistrar) {
	clientpb.RegisterClientServer(r, s)
	clientpb.RegisterReplicasServer(r, replicasService{clients: s})
}

// errGone is the error for a request if the node stops before it has answered.
var errGone = status.Error(codes.Unavailable, "the node stopped before it answered")

// call runs the function `ask` on the event loop and waits for the answer (see osenv.Ask). Its
// errors have gRPC status codes.
func call[R any](ctx context.Context, loop *osenv.Loop, ask func(done func(R))) (R, error) {
	response, err := osenv.Ask(ctx, loop, ask)
	if errors.Is(err, osenv.ErrStopped) {
		err = errGone
	} else if err != nil {
		err = status.FromContextError(err).Err()
	}
	return response, err
}

// Produce implements clientpb.ClientServer.
func (s *ClientService) Produce(ctx context.Context, r *clientpb.ProduceRequest) (*clientpb.ProduceResponse, error) {
	claim, ok := s.budgets.takeSoon(ctx, nil, len(r.GetBatch()))
	if !ok {
		refused := engine.ProduceResponse{Err: engine.ThrottlingQuotaExceeded, BaseOffset: -1, LeaderEpoch: -1}
		s.counts.count("produce", refused.Err, 0, 0)
		return produceResponseToProto(&refused), nil
	}
	request := s.openers.request(r)
	from := senderOf(ctx)
	resp, err := call(ctx, s.loop, func(done func(engine.ProduceResponse)) {
		s.produce(ctx, &from, s.as(ctx), &request, func(a engine.ProduceResponse) {
			claim.Release() // not when the client gives up, because the batch may still wait in the node
			done(a)
		})
	})
	if err != nil {
		return nil, err
	}
	s.counts.count("produce", resp.Err, len(r.GetBatch()), 0)
	return produceResponseToProto(&resp), nil
}

// produce passes a request to the node, unless the client has to pause. It must be called on the event
// loop.
func (s *ClientService) produce(ctx context.Context, from *sender, n Node, r *engine.ProduceRequest, done func(engine.ProduceResponse)) {
	if _, limited := s.pace.quotas(from); !limited {
		n.Produce(*r, done)
		return
	}
	serve := func() {
		size := int64(len(r.Batch))
		s.pace.count(from, quota.ProducedBytes, size)
		s.pace.spend(from, func() {
			n.Produce(*r, func(a engine.ProduceResponse) {
				if a.Err != engine.None { // the client sends the batch again
					s.pace.count(from, quota.ProducedBytes, -size)
				}
				done(a)
			})
		})
	}
	most := longestDelay
	if r.Timeout > 0 {
		most = min(most, r.Timeout/2)
	}
	if s.budgets.halfUsed() {
		most = 0 // waiting requests must leave room for those of other clients
	}
	s.pace.delay(ctx, from, s.loop.Monotonic()+most, serve, func() {
		done(engine.ProduceResponse{Err: engine.ThrottlingQuotaExceeded, BaseOffset: -1, LeaderEpoch: -1})
	})
}

// fetch is like produce, for a fetch.
func (s *ClientService) fetch(ctx context.Context, r engine.FetchRequest, done func(engine.FetchResponse)) {
	from := senderOf(ctx)
	if _, limited := s.pace.quotas(&from); !limited {
		s.as(ctx).Fetch(r, done)
		return
	}
	serve := func() {
		r.MaxBytes = s.pace.most(&from, r.MaxBytes)
		s.pace.spend(&from, func() {
			s.as(ctx).Fetch(r, func(a engine.FetchResponse) {
				s.pace.count(&from, quota.FetchedBytes, int64(len(a.Batches)))
				done(a)
			})
		})
	}
	s.pace.delay(ctx, &from, s.loop.Monotonic()+longestDelay, serve, func() { done(engine.FetchResponse{Err: engine.ThrottlingQuotaExceeded, LeaderEpoch: -1}) })
}

// Fetch implements clientpb.ClientServer.
func (s *ClientService) Fetch(ctx context.Context, r *clientpb.FetchRequest) (*clientpb.FetchResponse, error) {
	resp, err := call(ctx, s.loop, func(done func(engine.FetchResponse)) { s.fetch(ctx, fetchRequest(r), done) })
	if err != nil {
		return nil, err
	}
	if r.GetReadCommitted() {
		keepCommitted(&resp)
	}
	answer := fetchResponseToProto(&resp)
	answer.ReadCommitted = r.GetReadCommitted()
	if !s.budgets.send(connectionOf(ctx), answer) {
		resp.Err, resp.Batches = engine.ThrottlingQuotaExceeded, nil
		answer = fetchResponseToProto(&resp)
	}
	s.counts.count("fetch", resp.Err, 0, len(resp.Batches))
	return answer, nil
}

// connectionOf identifies the connection on which a request arrived.
func connectionOf(ctx context.Context) string {
	if p, ok := grpcpeer.FromContext(ctx); ok {
		return p.Addr.String()
	}
	return ""
}

// ListOffsets implements clientpb.ClientServer.
func (s *ClientService) ListOffsets(ctx context.Context, r *clientpb.ListOffsetsRequest) (*clientpb.ListOffsetsResponse, error) {
	resp, err := call(ctx, s.loop, func(done func(engine.ListOffsetsResponse)) { s.as(ctx).ListOffsets(listOffsetsRequest(r), done) })
	if err != nil {
		return nil, err
	}
	s.counts.count("list_offsets", resp.Err, 0, 0)
	return listOffsetsResponseToProto(&resp), nil
}

// DeleteRecords implements clientpb.ClientServer.
func (s *ClientService) DeleteRecords(ctx context.Context, r *clientpb.DeleteRecordsRequest) (*clientpb.DeleteRecordsResponse, error) {
	resp, err := call(ctx, s.loop, func(done func(engine.DeleteRecordsResponse)) { s.as(ctx).DeleteRecords(deleteRecordsRequest(r), done) })
	if err != nil {
		return nil, err
	}
	s.counts.count("delete_records", resp.Err, 0, 0)
	return deleteRecordsResponseToProto(&resp), nil
}

// metadataWait is how long a node waits for information about a topic that it does not know.
const metadataWait = time.Second

// Metadata implements clientpb.ClientServer.
func (s *ClientService) Metadata(ctx context.Context, r *clientpb.MetadataRequest) (*clientpb.MetadataResponse, error) {
	resp, err := call(ctx, s.loop, func(done func(engine.MetadataResponse)) {
		// A request without topics has a nil slice, which means all topics.
		s.as(ctx).AskMetadata(r.GetTopics(), metadataWait, done)
	})
	if err != nil {
		return nil, err
	}
	s.counts.count("metadata", engine.None, 0, 0)
	return metadataResponseToProto(&resp), nil
}

// Status implements clientpb.ClientServer.
func (s *ClientService) Status(ctx context.Context, r *clientpb.StatusRequest) (*clientpb.StatusResponse, error) {
	joined, clock := false, Clock{}
	st, err := call(ctx, s.loop, func(done func(NodeStatus)) {
		joined = s.joined != nil && s.joined()
		if s.clock != nil {
			clock.Ahead, clock.Known = s.clock()
		}
		done(NodeStatus{Ready: s.node.Ready(), Full: s.node.Full(), Metadata: s.as(ctx).Metadata(nil)})
	})
	if err != nil {
		return nil, err
	}
	s.counts.count("status", engine.None, 0, 0)
	answer := &clientpb.StatusResponse{
		Ready: st.Ready, Full: st.Full, UptimeMs: time.Since(s.started).Milliseconds(),
		Metadata: metadataResponseToProto(&st.Metadata), Kafka: s.kafka,
	}
	if clock.Known {
		answer.ClockAheadMs = new(clock.Ahead.Milliseconds())
	}
	if s.shortOf != nil {
		answer.ShortOf = s.shortOf()
	}
	if s.firstStart != nil {
		answer.FirstStart = uint32(s.firstStart())
	}
	if r.GetDetails() && s.details != nil {
		answer.Details = s.details()
		if c := callerOf(ctx); c != nil && !c.Super {
			s.loop.Call(func() { c = guarded(s.node, c.Who).Caller() })
			hideDetails(c, answer.Details)
		}
	}
	if r.GetSettings() {
		answer.Begun = joined
		for _, one := range s.settingsFor(ctx) {
			answer.Settings = append(answer.Settings, &clientpb.Setting{Key: one.Key, Value: one.Value})
		}
	}
	return answer, nil
}
