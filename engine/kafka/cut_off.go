package kafka

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/groups"
)

// A node that is cut off from its cluster names other nodes as leaders, and so its clients connect to them. But consumers
// also need the leader's new epoch, and for a new topic or a producer id there is no node to name. Most clients would ask
// the same node again for ever, so it closes their connection, after which they choose another one. A client that keeps
// coming back may have no other node, or may use a partition that this one leads. So its connections last longer and longer.
//
// A node that misses only the other replicas of some partitions names them, too, with the newest epoch that it knows. A client
// that knows a newer one ignores that answer, and asks again. So it is sent away as well, once it has done that for a while.

const (
	// firstPause is how old a connection must be before it is closed. For a client that returns, the pause doubles with each
	// connection that is closed, up to longestPause.
	firstPause   = 200 * time.Millisecond
	longestPause = 30 * time.Second
	// maxPartings limits the clients whose pauses are remembered. Further ones get the longest pause.
	maxPartings = 1024
)

// partings has the clients whose connections were closed lately.
type partings []parting

type parting struct {
	host, client string
	pause        time.Duration
	raised       time.Duration // when the pause was last doubled
}

// closes reports whether the connection of a request is old enough to be closed.
func (all *partings) closes(r *Request, now time.Duration) bool {
	*all = slices.DeleteFunc(*all, func(p parting) bool { return now-p.raised > 4*longestPause })
	i := slices.IndexFunc(*all, func(p parting) bool { return p.host == r.Host && p.client == r.Client })
	switch {
	case i < 0 && len(*all) >= maxPartings:
		return r.Age >= longestPause
	case i < 0 && r.Age >= firstPause:
		*all = append(*all, parting{host: r.Host, client: r.Client, pause: 2 * firstPause, raised: now})
		return true
	case i < 0 || r.Age < (*all)[i].pause:
		return false
	}
	// Many clients on a host may have the same name. Their pause grows as fast as that of a single one.
	if p := &(*all)[i]; now-p.raised >= p.pause {
		p.pause = min(2*p.pause, longestPause)
		p.raised = now
	}
	return true
}

func (s *Server) cutOff() bool { return s.Guide != nil && s.Guide.CutOff() }

// sendsAway reports whether the connection has to be closed instead of sending a response.
func (s *Server) sendsAway(r *Request, body kmsg.Response) bool {
	if s.Clock == nil {
		return false
	}
	unhelped := (s.cutOff() && s.othersKnowBetter(body)) || (r.guessed && s.askers.insists(r, s.Clock.Monotonic()))
	return unhelped && s.partings.closes(r, s.Clock.Monotonic())
}

// insistsAfter is how long a client may ask again and again for a leader that this node can only guess. Clients that lack a
// leader ask about once a second, so one that pauses for this long has found it.
const insistsAfter = 1500 * time.Millisecond

// askers has the clients that have lately got a guess. Clients beyond maxPartings are not counted.
type askers []asker

type asker struct {
	host, client string
	first, last  time.Duration
}

// insists is called for a request that gets a guess. It reports whether earlier guesses have not helped the client.
func (all *askers) insists(r *Request, now time.Duration) bool {
	*all = slices.DeleteFunc(*all, func(a asker) bool { return now-a.last > insistsAfter })
	i := slices.IndexFunc(*all, func(a asker) bool { return a.host == r.Host && a.client == r.Client })
	if i < 0 {
		if len(*all) < maxPartings {
			*all = append(*all, asker{host: r.Host, client: r.Client, first: now, last: now})
		}
		return false
	}
	a := &(*all)[i]
	a.last = now
	return now-a.first > insistsAfter
}

// othersKnowBetter reports whether a response of a node that is cut off is about more than what this node leads.
func (s *Server) othersKnowBetter(body kmsg.Response) bool {
	const noLeader, noCoordinator = int16(engine.LeaderNotAvailable), int16(groups.CoordinatorNotAvailable)
	switch r := body.(type) {
	case *kmsg.MetadataResponse:
		self := int32(s.node.Metadata([]string{}).Node)
		return slices.ContainsFunc(r.Topics, func(t kmsg.MetadataResponseTopic) bool {
			return t.ErrorCode == noLeader ||
				slices.ContainsFunc(t.Partitions, func(p kmsg.MetadataResponseTopicPartition) bool { return p.Leader != self })
		})
	case *kmsg.FindCoordinatorResponse:
		self := int32(s.node.Metadata([]string{}).Node)
		return slices.ContainsFunc(r.Coordinators, func(c kmsg.FindCoordinatorResponseCoordinator) bool {
			return c.ErrorCode == noCoordinator || (c.ErrorCode == 0 && c.NodeID != self)
		})
	case *kmsg.InitProducerIDResponse:
		return r.ErrorCode == int16(engine.RequestTimedOut) || r.ErrorCode == noCoordinator
	}
	return false
}
