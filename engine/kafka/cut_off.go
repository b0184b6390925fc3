package kafka

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/groups"
)

// A node that is cut off from its cluster names other nodes as leaders, and so its clients connect to them. But
// consumers also need the leader's new epoch, and for a new topic, a producer id or a setting there is no node to name.
// Most clients would ask the same node again for ever, so it closes their connection, after which they choose a node at
// random. A client that keeps coming back may use a partition that this node leads. If it leads any, the connections
// last longer and longer.
//
// A node that misses only the other replicas of some partitions names them, too, with the newest epoch that it knows. A client
// that knows a newer one ignores that answer, and asks again. So it is sent away as well, once it has done that for a while.
// That does not help a client that takes this node for the leader, because it connects again at once. So if this node
// has a replica, its guess then has no epoch, half of the time. Java's client accepts such an answer, and so does
// librdkafka from version 2.8 on. Earlier versions and franz-go reject it, and need the other half.
//
// A node without a replica would miss the report of a new leader if there is any replica that it does not hear. It
// cannot tell whether its last leader is outdated then, so it sends away clients that insist, even if it is right.

const (
	// firstPause is how old a connection must be before it is closed. For a client that returns, the pause doubles with each
	// connection that is closed, up to longestPause.
	firstPause   = 200 * time.Millisecond
	longestPause = 30 * time.Second
	// insistsAfter is how long a client may ask again and again for a leader that this node can only guess. Clients
	// that lack a leader ask about once a second, so one that pauses for this long has found it.
	insistsAfter = 1500 * time.Millisecond
	// epochTurn is how long a client that insists gets guesses without an epoch, and then with one. A node names
	// another replica each second, so the client gets several of them in both forms.
	epochTurn = 3 * time.Second
	// maxUnhelped limits the clients that are remembered. Further ones get the longest pause.
	maxUnhelped = 1024
)

// unhelped has the clients that this node has lately been unable to help.
type unhelped []unhelpedClient

type unhelpedClient struct {
	host, name  string
	first, last time.Duration // when it got the first and the last of its present series of useless answers
	pause       time.Duration // the age at which its connections are closed
	raised      time.Duration // when the pause was last doubled; 0 if none of its connections was closed
}

// note is called for a request that this node cannot help with. It returns nil if too many clients are remembered.
func (all *unhelped) note(r *Request, now time.Duration) *unhelpedClient {
	*all = slices.DeleteFunc(*all, func(c unhelpedClient) bool {
		return now-c.last > insistsAfter && (c.raised == 0 || now-c.raised > 4*longestPause)
	})
	i := all.index(r)
	if i < 0 {
		if i = len(*all); i >= maxUnhelped {
			return nil
		}
		*all = append(*all, unhelpedClient{host: r.Host, name: r.Client, first: now, last: now, pause: firstPause})
	}
	c := &(*all)[i]
	if now-c.last > insistsAfter {
		c.first = now
	}
	c.last = now
	return c
}

func (all unhelped) index(r *Request) int {
	return slices.IndexFunc(all, func(c unhelpedClient) bool { return c.host == r.Host && c.name == r.Client })
}

// omitsEpoch reports whether the sender of a request gets a guess without an epoch now.
func (s *Server) omitsEpoch(r *Request) bool {
	i := s.unhelped.index(r)
	if i < 0 {
		return false
	}
	c := &s.unhelped[i]
	turns := (c.last - c.first - insistsAfter) / epochTurn
	return c.insists() && turns%2 == 0 && s.Clock.Monotonic()-c.last <= insistsAfter
}

// insists reports whether earlier answers have not helped the client either.
func (c *unhelpedClient) insists() bool { return c.last-c.first > insistsAfter }

// closes reports whether a connection of the client is old enough to be closed.
func (c *unhelpedClient) closes(age, now time.Duration) bool {
	if age < c.pause {
		return false
	}
	// Many clients on a host may have the same name. Their pause grows as fast as that of a single one.
	if c.raised == 0 || now-c.raised >= c.pause {
		c.pause = min(2*c.pause, longestPause)
		c.raised = now
	}
	return true
}

// sendsAway reports whether the connection has to be closed instead of sending a response. `failed` says that the
// response has a passing failure.
func (s *Server) sendsAway(r *Request, body kmsg.Response, failed bool) bool {
	if s.Clock == nil {
		return false
	}
	useless := s.guide.CutOff() && (s.othersKnowBetter(body) || (failed && forAnyNode(kmsg.Key(body.Key()))))
	if !useless && !r.guessed {
		return false
	}
	now := s.Clock.Monotonic()
	c := s.unhelped.note(r, now)
	if useless && s.guide.Leading() == 0 {
		if r.noEpoch { // closing has not helped this client, so it needs the time to ask once on each connection
			return r.Age >= insistsAfter
		}
		return r.Age >= firstPause
	}
	if c == nil {
		return r.Age >= longestPause
	}
	return (useless || c.insists()) && c.closes(r.Age, now)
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
	}
	return false
}
