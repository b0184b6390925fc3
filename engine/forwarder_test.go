package engine

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/wire"
	"github.com/lockstep-log/lockstep/internal/drops"
)

// forwarderPair is the forwarders of node 1, which asks, and node 2, which answers. It is also their clock, their
// entropy, their table of peers and their network.
type forwarderPair struct {
	env.Clock
	asker, answerer *forwarder

	now          time.Duration
	leader       env.NodeID // as the replicas know it; 0 if only answers tell
	disconnected []env.NodeID
	arrived      map[uint64]bool
	dropped      drops.Counts
	inFlight     []wire.Control
	sentTo       []env.NodeID

	response  ProposeResponse // to each request that is served
	served    int
	responses []ProposeResponse // what the callers have got
}

func newForwarderPair() *forwarderPair {
	p := &forwarderPair{leader: 2, arrived: map[uint64]bool{}}
	e := forwarderEnv{
		self: 1, maxWaiting: 2, maxDataBytes: 10, defaultTimeout: 5 * time.Second,
		clock: p, entropy: p, peers: p, dropped: &p.dropped,
		ready: func() bool { return true },
		send: func(to env.NodeID, m wire.Message) {
			p.inFlight = append(p.inFlight, m.Control)
			p.sentTo = append(p.sentTo, to)
		},
		knownLeader: func(_ env.GroupID, hint env.NodeID) (env.NodeID, bool) {
			if p.leader != 0 {
				return p.leader, true
			}
			return hint, hint != 0
		},
		replicaNodes: func(env.GroupID) []env.NodeID { return []env.NodeID{1, 2, 3} },
		serve: func(_ env.NodeID, _ env.GroupID, _ wire.Request, done func(ProposeResponse)) {
			p.served++
			done(p.response)
		},
	}
	p.asker = newForwarder(e)
	e.self = 2
	p.answerer = newForwarder(e)
	return p
}

func (p *forwarderPair) Monotonic() time.Duration { return p.now }

func (*forwarderPair) Uint64() uint64 { return 1000 }

func (*forwarderPair) HasAnnounced(env.NodeID) bool { return true }

func (p *forwarderPair) IsDisconnected(id env.NodeID) bool {
	return slices.Contains(p.disconnected, id)
}

func (p *forwarderPair) FirstArrival(_ env.NodeID, id uint64) bool {
	first := !p.arrived[id]
	p.arrived[id] = true
	return first
}

func (p *forwarderPair) note(r ProposeResponse) { p.responses = append(p.responses, r) }

func (p *forwarderPair) execute(command string) {
	p.asker.request(1, wire.Request{Data: []byte(command)}, p.note)
}

// step delivers the oldest message.
func (p *forwarderPair) step() {
	m := p.inFlight[0]
	p.inFlight = p.inFlight[1:]
	switch m := m.(type) {
	case *wire.Request:
		p.answerer.receiveRequest(1, 1, m)
	case *wire.Answer:
		p.asker.receiveAnswer(2, 1, m)
	}
}

func (p *forwarderPair) deliver() {
	for len(p.inFlight) > 0 {
		p.step()
	}
}

func (p *forwarderPair) tickAfter(d time.Duration) {
	p.now += d
	p.asker.tick(p.now)
	p.answerer.tick(p.now)
}

// want checks the responses since its last call.
func (p *forwarderPair) want(t *testing.T, responses ...ProposeResponse) {
	t.Helper()
	if fmt.Sprint(p.responses) != fmt.Sprint(responses) {
		t.Fatalf("the responses are %+v, want %+v", p.responses, responses)
	}
	p.responses = nil
}

func responseWith(data []byte, err error) ProposeResponse {
	return ProposeResponse{Index: 7, Leader: 2, Result: machine.Result{Offset: -1, Data: data, Err: err}}
}

func TestForwarderBringsEachResponseBack(t *testing.T) {
	large := []byte("three pieces of ten bytes each")
	for name, response := range map[string]ProposeResponse{
		"result":       responseWith([]byte("small"), nil),
		"large result": responseWith(large, nil),
		"error":        responseWith([]byte("a"), errors.New("b")),
		"large error":  responseWith(large, errors.New("and a text of two")),
		"unknown":      {Err: RequestTimedOut, Unknown: true, Leader: 3, Result: machine.Result{Offset: -1}},
	} {
		t.Run(name, func(t *testing.T) {
			p := newForwarderPair()
			p.response = response
			p.execute("x")
			p.deliver()
			p.want(t, response)
			if len(p.asker.waiting) > 0 || len(p.answerer.unsent) > 0 || p.answerer.unsentBytes != 0 {
				t.Error("the request or its answer is still kept")
			}
		})
	}
}

func TestForwarderIgnoresDuplicatedMessages(t *testing.T) {
	p := newForwarderPair()
	p.response = responseWith([]byte("three pieces of ten bytes each"), nil)
	p.execute("x")
	p.inFlight = append(p.inFlight, p.inFlight[0]) // the command
	p.step()
	p.step()
	p.inFlight = append(p.inFlight, p.inFlight[0]) // the first piece
	p.deliver()
	p.want(t, p.response)
	if p.served != 1 {
		t.Errorf("the command was executed %d times", p.served)
	}
}

func TestForwarderRefusesWhatItDoesNotSend(t *testing.T) {
	p := newForwarderPair()
	p.execute("eleven bytes")
	p.want(t, ProposeResponse{Err: MessageTooLarge, Leader: 2})
	p.disconnected = []env.NodeID{2}
	p.execute("x")
	p.want(t, ProposeResponse{Err: LeaderNotAvailable, Leader: 2})
	p.disconnected = nil
	for range 3 {
		p.execute("x")
	}
	p.want(t, ProposeResponse{Err: ThrottlingQuotaExceeded, Leader: 2})
	p.leader = 1 // a leader needs no room for its own requests
	p.execute("x")
	p.want(t, ProposeResponse{})
	if len(p.sentTo) != 2 {
		t.Errorf("%d requests were sent", len(p.sentTo))
	}
}

func TestForwarderGivesUpWithAnUnknownOutcome(t *testing.T) {
	for name, c := range map[string]struct{ almost, lose func(*forwarderPair) }{
		"timeout": {
			almost: func(p *forwarderPair) { p.tickAfter(5*time.Second - 1) },
			lose:   func(p *forwarderPair) { p.tickAfter(1) },
		},
		"another leader": {
			almost: func(p *forwarderPair) {
				p.leader = 3
				p.tickAfter(replacedAfter - 1)
			},
			lose: func(p *forwarderPair) { p.tickAfter(1) },
		},
		"lost peer": {
			almost: func(p *forwarderPair) { p.asker.peerLost(3) },
			lose:   func(p *forwarderPair) { p.asker.peerLost(2) },
		},
		"stop": {
			almost: func(p *forwarderPair) { p.answerer.stop() },
			lose:   func(p *forwarderPair) { p.asker.stop() },
		},
	} {
		t.Run(name, func(t *testing.T) {
			p := newForwarderPair()
			p.execute("x")
			c.almost(p)
			p.want(t)
			c.lose(p)
			p.deliver() // the answer comes too late
			p.want(t, ProposeResponse{Err: RequestTimedOut, Unknown: true})
			if p.dropped[drops.MessageLate] == (drops.Count{}) {
				t.Error("the late answer was not counted")
			}
		})
	}
}

func TestForwarderLearnsLeadersFromAnswers(t *testing.T) {
	p := newForwarderPair()
	p.leader = 0
	p.disconnected = []env.NodeID{3}
	p.response = ProposeResponse{Err: NotLeaderOrFollower, Leader: 4}
	p.execute("x")
	p.deliver()
	p.execute("x")
	p.asker.peerLost(4)
	p.execute("x")
	if want := []env.NodeID{2, 1, 4, 2}; !slices.Equal(p.sentTo, want) {
		t.Errorf("the messages went to %v, want %v", p.sentTo, want)
	}
}

func TestForwarderSharesTheWaitForAnIndex(t *testing.T) {
	p := newForwarderPair()
	p.response = responseWith(nil, nil)
	p.asker.request(1, wire.Request{Kind: wire.AwaitIndex, Data: binary.AppendUvarint(nil, 7)}, p.note)
	p.asker.request(1, wire.Request{}, func(ProposeResponse) {})
	if p.asker.joinAwait(1, 8, p.note) || p.asker.joinAwait(2, 7, p.note) || p.asker.joinAwait(1, 0, p.note) {
		t.Error("a caller has joined a request for something else")
	}
	p.asker.joinAwait(1, 7, p.note)
	p.deliver()
	p.want(t, p.response, p.response)
}

func TestForwarderKeepsALargeAnswerWhileItIsFetched(t *testing.T) {
	p := newForwarderPair()
	p.response = responseWith(bytes.Repeat([]byte("x"), 100), nil)
	p.execute("x")
	for range 3 {
		p.step()
		p.step()
		p.tickAfter(pieceTime - 1)
	}
	p.want(t)
	p.answerer.tick(p.now + 1)
	p.deliver()
	p.want(t, ProposeResponse{Err: RequestTimedOut, Unknown: true, Result: machine.Result{Offset: -1}})
}

func TestForwarderLimitsTheAnswersThatItKeeps(t *testing.T) {
	p := newForwarderPair()
	p.response = responseWith(make([]byte, maxUnsentBytes), nil)
	p.answerer.receiveRequest(3, 1, &wire.Request{ID: 1})
	p.answerer.receiveRequest(4, 1, &wire.Request{ID: 1})
	if kept := p.answerer.unsent; len(kept) != 1 || kept[0].to != 4 {
		t.Errorf("%d answers are kept, want only the newest", len(kept))
	}
	p.inFlight = nil
	p.asker.request(1, wire.Request{Kind: wire.WholeState}, p.note)
	p.deliver()
	p.want(t, ProposeResponse{Err: ThrottlingQuotaExceeded, Leader: 2, Result: machine.Result{Offset: -1}})
}
