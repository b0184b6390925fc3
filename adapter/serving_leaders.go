package adapter

import (
	"fmt"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
)

const (
	// leaderlessChecks is how many checks in a row, one a second, must find a state without a leader until the node
	// is not ready. An election takes less time.
	leaderlessChecks = 5
	// askedPerCheck is for how many states a check asks the leader, in turn. As many may be asked again after a failure.
	askedPerCheck = 16
)

// leaderWatch finds states without a leader. A copy with a vote notices the loss of its leader. Without one, the node
// remembers the last leader for ever, or in a static cluster never hears of it. So it asks for a read index. It must
// only be used on the event loop.
type leaderWatch struct {
	engine *engine.Node
	checks map[env.GroupID]int  // how many checks in a row have found no leader
	failed map[env.GroupID]bool // the last request for a read index has failed
	turn   int
}

// watchLeaders makes the node unready while one of the states has no leader. The other nodes may all run and answer,
// although their copies are lost or out of service.
func (n *Node) watchLeaders() {
	every := time.NewTicker(time.Second)
	defer every.Stop()
	w := leaderWatch{engine: n.engine, failed: map[env.GroupID]bool{}}
	for {
		select {
		case <-every.C:
		case <-n.ctx.Done():
			return
		}
		n.loop.Call(func() { n.leaderless = w.check() })
	}
}

// check returns the reason why the node is not ready, or "".
func (w *leaderWatch) check() (why string) {
	before := w.checks
	w.checks = map[env.GroupID]int{}
	var remote []env.GroupID
	for _, p := range w.engine.Metadata(nil).Partitions {
		asks := p.State == "" || p.Leader != 0 && p.Learner
		if asks {
			remote = append(remote, p.Group)
		} else {
			delete(w.failed, p.Group)
		}
		if (asks || p.Leader != 0) && !w.failed[p.Group] {
			continue
		}
		if w.checks[p.Group] = before[p.Group] + 1; w.checks[p.Group] >= leaderlessChecks {
			why = fmt.Sprintf(`%s/%d has no leader that this node can reach; "adapter status" shows its copies`, p.Topic, p.Partition)
		}
	}
	w.ask(remote)
	return why
}

// ask asks the leaders of the next groups, and of those that have failed.
func (w *leaderWatch) ask(groups []env.GroupID) {
	again := askedPerCheck
	for i := range groups {
		g := groups[(w.turn+i)%len(groups)]
		if i >= askedPerCheck {
			if !w.failed[g] || again == 0 {
				continue
			}
			again--
		}
		w.engine.ReadIndex(g, time.Second, func(r engine.ProposeResponse) {
			w.failed[g] = r.Err != engine.None && r.Err != engine.ThrottlingQuotaExceeded // a busy leader is one, too
		})
	}
	w.turn += askedPerCheck
}
