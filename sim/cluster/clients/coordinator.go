package clients

import (
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/groups"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/runs"
)

// These times apply to clients that send requests to a group's coordinator. Kafka's clients wait
// longer by default.
const (
	coordinatorPatience = 2 * time.Second        // how long a client waits for most answers
	joinLapse           = time.Second            // how long joining may exceed the rebalance timeout
	coordinatorPause    = 100 * time.Millisecond // pause before the next attempt after an error
)

// groupClient sends requests to the coordinator of a consumer group.
type groupClient struct {
	c             Cluster
	conn          *kafkaConn
	draw          *sim.Rand
	group         string
	transactional bool       // `group` is a transactional id
	coordinator   env.NodeID // 0 if it is not known
	unanswered    int        // number of requests to the coordinator since its last answer
	patient       int        // how many requests in a row may get no answer before the client looks for another coordinator
}

// ask sends a request to a node. It calls done with the response, or with nil if there is none in time.
func (g *groupClient) ask(node env.NodeID, request kmsg.Request, patience time.Duration, done func(kmsg.Response)) {
	answered := false
	once := func(r kmsg.Response) {
		if !answered {
			answered = true
			done(r)
		}
	}
	timer := g.c.Scheduler().After(patience, func() { once(nil) })
	var at *runs.Attempt
	at = g.conn.exchange(node, request, func(r kmsg.Response) {
		timer.Stop()
		if at != nil {
			at.Answered = groupAnswerText(r)
		}
		g.c.Scheduler().Record(sim.KindClient, uint64(g.conn.from)<<32|uint64(uint32(g.conn.correlation)),
			uint64(r.Key()), uint64(node), r.AppendTo(nil))
		once(r)
	}, func(error) {
		timer.Stop()
		once(nil)
	})
	if at != nil {
		at.Request = groupRequestText(request)
	}
}

// askCoordinator sends a request to the coordinator, which must be known. If more than g.patient
// requests in a row get no answer, the coordinator counts as unknown.
func (g *groupClient) askCoordinator(request kmsg.Request, patience time.Duration, done func(kmsg.Response)) {
	asked := g.coordinator
	g.ask(asked, request, patience, func(r kmsg.Response) {
		if g.unanswered++; r != nil {
			g.unanswered = 0
		}
		if g.unanswered > g.patient && g.coordinator == asked {
			g.coordinator, g.unanswered = 0, 0
		}
		done(r)
	})
}

// find asks a random node which node is the coordinator. If the coordinator is still unknown after
// that, the caller has to try again.
func (g *groupClient) find(done func()) {
	request := kmsg.NewPtrFindCoordinatorRequest()
	request.Version = int16(g.draw.Between(0, 4))
	if g.transactional {
		request.Version, request.CoordinatorType = max(request.Version, 1), 1
	}
	request.CoordinatorKey, request.CoordinatorKeys = g.group, []string{g.group}
	node := anyNode(g.c, g.draw)
	g.ask(node, request, coordinatorPatience, func(r kmsg.Response) {
		if r != nil {
			g.found(node, request, r.(*kmsg.FindCoordinatorResponse))
		}
		done()
	})
}

func (g *groupClient) found(node env.NodeID, request *kmsg.FindCoordinatorRequest, r *kmsg.FindCoordinatorResponse) {
	id, host, code, s := r.NodeID, r.Host, r.ErrorCode, g.c.Schedule()
	if request.Version >= 4 {
		if len(r.Coordinators) != 1 || r.Coordinators[0].Key != g.group {
			g.conn.garbled(node, request, fmt.Errorf("it asked for the coordinator of %s", g.group))
			return
		}
		id, host, code = r.Coordinators[0].NodeID, r.Coordinators[0].Host, r.Coordinators[0].ErrorCode
	}
	switch {
	case code == int16(groups.CoordinatorNotAvailable):
	case code != 0, id < 1, int(id) > s.Nodes+s.Joiners, host != fmt.Sprintf("node%d", id):
		g.conn.garbled(node, request, fmt.Errorf("the coordinator is node %d at %q, with the code %d", id, host, code))
	default:
		g.coordinator = env.NodeID(id)
	}
}
