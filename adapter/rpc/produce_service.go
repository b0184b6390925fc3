package rpc

import (
	"context"
	"sync"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/lockstep-log/lockstep/adapter/login"
	"github.com/lockstep-log/lockstep/adapter/rpc/clientpb"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/internal/memory"
)

type producing = grpc.BidiStreamingServer[clientpb.ProduceRequest, clientpb.ProduceResponse]

// errRevoked ends a stream whose login has ended. Its code is not Unauthenticated, because earlier requests of the
// stream may still be executed.
var errRevoked = status.Error(codes.Unavailable, "the user was removed or has another password")

// ProduceMany implements clientpb.ClientServer. One goroutine reads the requests and passes them to
// the node, so that they keep their order. Another one sends the answers.
func (s *ClientService) ProduceMany(stream producing) error {
	p := &produced{service: s, ctx: stream.Context(), from: senderOf(stream.Context()), node: s.as(stream.Context()), wake: make(chan struct{}, 1), owed: make(chan struct{}, maxStreams)}
	p.grant = grantOf(stream.Context())
	ctx, cancel := context.WithCancel(stream.Context())
	p.revoked = make(chan struct{}, 1)
	done := make(chan struct{})
	go func() {
		defer close(done)
		p.answer(ctx, stream)
	}()
	result := make(chan error, 1)
	go func() { result <- p.take(ctx, stream) }() // this goroutine ends when the stream ends
	var err error
	select {
	case err = <-result:
	case <-p.revoked:
		err = errRevoked
	case <-s.loop.Done():
		err = errGone
	}
	cancel()
	<-done
	return err
}

// produced is the server's side of a stream of produce requests.
type produced struct {
	service *ClientService
	ctx     context.Context // that of the stream
	from    sender
	node    Node
	grant   login.Grant
	revoked chan struct{} // contains a token once a request has found that the login has ended
	wake    chan struct{} // contains a token if answers wait to be sent
	owed    chan struct{} // contains a token for each request whose answer is not sent yet; while it is full, no request is read

	mu      sync.Mutex
	waiting []*clientpb.ProduceResponse
}

// take reads requests until the stream ends.
func (p *produced) take(ctx context.Context, stream producing) error {
	s := p.service
	var held memory.Connection
	for {
		r, err := stream.Recv()
		if err != nil {
			return err
		}
		select {
		case p.owed <- struct{}{}:
		case <-ctx.Done():
			return status.FromContextError(ctx.Err()).Err()
		case <-s.loop.Done():
			return errGone
		}
		claim, ok := s.budgets.takeSoon(ctx, &held, len(r.GetBatch()))
		if !ok {
			p.done(r, engine.ProduceResponse{Err: engine.ThrottlingQuotaExceeded, BaseOffset: -1, LeaderEpoch: -1})
			continue
		}
		request := s.openers.request(r)
		if !s.loop.Submit(func() { p.ask(r, &request, claim) }) {
			return errGone
		}
	}
}

// ask passes a request to the node. It must be called on the event loop.
func (p *produced) ask(r *clientpb.ProduceRequest, request *engine.ProduceRequest, claim *memory.Claim) {
	if p.loginHasEnded() {
		claim.Release()
		select {
		case p.revoked <- struct{}{}:
		default:
		}
		return
	}
	p.service.produce(p.ctx, &p.from, p.node, request, func(a engine.ProduceResponse) {
		claim.Release()
		p.done(r, a)
	})
}

// loginHasEnded reports whether the user was removed or has got another password since the stream began. It must be
// called on the event loop.
func (p *produced) loginHasEnded() bool {
	if p.grant == (login.Grant{}) {
		return false
	}
	state := p.node.Cluster()
	return state != nil && p.grant.Revoked(state.Users())
}

// done queues an answer.
func (p *produced) done(r *clientpb.ProduceRequest, a engine.ProduceResponse) {
	p.service.counts.count("produce", a.Err, len(r.GetBatch()), 0)
	answer := produceResponseToProto(&a)
	answer.Id = r.GetId()
	p.mu.Lock()
	p.waiting = append(p.waiting, answer)
	p.mu.Unlock()
	select {
	case p.wake <- struct{}{}:
	default:
	}
}

// answer sends the queued answers until ctx ends.
func (p *produced) answer(ctx context.Context, stream producing) {
	for {
		select {
		case <-p.wake:
		case <-ctx.Done():
			return
		}
		p.mu.Lock()
		answers := p.waiting
		p.waiting = nil
		p.mu.Unlock()
		for _, a := range answers {
			if stream.Send(a) != nil {
				return // the stream has ended, and the method `take` returns the reason
			}
			<-p.owed
		}
	}
}
