package cluster

import (
	"fmt"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/sim/cluster/probes"
)

// beginJoinNode lets machines that are not nodes yet join the cluster. An operator announces each
// machine to the cluster. Then its disk is formatted and the node starts.
func (op *operator) beginJoinNode(_ *Fault, targets []*host) {
	c := op.c
	for _, h := range targets {
		if !h.Absent() || h.Removed || h.joining {
			continue
		}
		h.joining = true
		op.run(metadata.RegisterNode{Node: h.ID, Address: h.Address(), Rack: h.rack()}, func(r engine.AdminResponse) {
			if r.Err != engine.None {
				c.found.Violate(checker.Convergence, fmt.Sprintf("node %d cannot be announced: %v %s", h.ID, r.Err, r.Text))
				return
			}
			op.noticeNodes()
			h.machine.Join()
			h.Blank, h.attended, h.newcomer = true, true, true
			h.machine.StartUnlessDown()
		})
	}
}

func (op *operator) beginDrainNode(_ *Fault, targets []*host) {
	for _, h := range targets {
		op.drain(h, func(bool) {})
	}
}

// drain asks the cluster to drain a node, and calls then() after the answer. It passes false to then()
// if the cluster has refused.
func (op *operator) drain(h *host, then func(agreed bool)) {
	h.drains++
	op.run(metadata.DrainNode{Node: h.ID}, func(r engine.AdminResponse) {
		h.drains--
		op.c.probes.ReachIf(r.Err == engine.None, probes.NodeDrained)
		then(r.Err == engine.None)
		if h.drains == 0 && h.undrain {
			op.undrain(h)
		}
	})
}

// endDrainNode ends the draining of the targets. If the operator is still repeating the command
// that drains a target, the draining ends only after the answer to this command. If it ended
// earlier, the command could still drain the node after the end of the fault.
func (op *operator) endDrainNode(_ *Fault, targets []*host) {
	for _, h := range targets {
		if h.undrain = true; h.drains == 0 {
			op.undrain(h)
		}
	}
}

func (op *operator) undrain(h *host) {
	h.undrain = false
	if !h.Leaving {
		op.run(metadata.UndrainNode{Node: h.ID}, func(engine.AdminResponse) {})
	}
}

// beginDecommission drains the targets, then removes them for good.
func (op *operator) beginDecommission(_ *Fault, targets []*host) {
	for _, h := range targets {
		if h.Absent() || h.Leaving {
			continue
		}
		op.drain(h, func(agreed bool) {
			// If the other nodes have no room for the replicas, the drain is refused, and the node
			// stays in the cluster.
			if agreed {
				h.Leaving = true
				op.remove(h)
			}
		})
	}
}

// removeEvery is the pause between two attempts to remove a node that is
// draining.
const removeEvery = 500 * time.Millisecond

func (op *operator) remove(h *host) {
	c := op.c
	op.run(metadata.RemoveNode{Node: h.ID}, func(r engine.AdminResponse) {
		if r.Err != engine.None {
			op.pending++ // the command counts as pending until the node is removed
			c.k.After(removeEvery, func() {
				op.pending--
				op.drainAgain(h, func() { op.remove(h) })
			})
			return
		}
		c.probes.Reach(probes.NodeRemoved)
		op.takeAway(h)
	})
}

// takeAway ends the process of a removed node and erases its disk. If the disk is in another machine,
// because of the fault swap-disks, takeAway waits until the disks are back in their places.
func (op *operator) takeAway(h *host) {
	c := op.c
	if h.Foreign() {
		op.pending++ // the command counts as pending until the machine is taken away
		c.k.After(removeEvery, func() {
			op.pending--
			op.takeAway(h)
		})
		return
	}
	c.judge.InSync.LookAtAll()
	h.Removed = true
	for _, made := range op.making {
		made.nodeHasLeft = true
	}
	op.noticeNodes()
	h.machine.Remove()
	for _, g := range c.Groups {
		noteQuiet(g, c.Now())
	}
	c.judge.Outages.Reassess()
}

// noticedAfter is how long it takes until clients notice that a node has joined or left. Clients of a
// real cluster notice it when a request fails, and otherwise within ten seconds.
const noticedAfter = time.Second

// noticeNodes is called when a node has joined or left the cluster.
func (op *operator) noticeNodes() {
	c := op.c
	c.judge.Deadlines.NodesChanged()
	c.k.After(noticedAfter, func() {
		nodes := World{c}.Nodes()
		if l, follows := c.load.(NodeFollower); follows {
			l.SetNodes(nodes)
		}
		c.consumers.SetNodes(nodes)
	})
}

// beginGiveUp removes nodes from the cluster by force while they still work. Until their machines
// are taken away, they may continue to lead their groups, but clients are no longer directed to
// them.
func (op *operator) beginGiveUp(f *Fault, targets []*host) {
	c := op.c
	for _, h := range targets {
		if h.Absent() || h.Leaving {
			continue
		}
		h.Leaving = true
		removed := func(r engine.AdminResponse) {
			if r.Err != engine.None {
				h.Leaving = false
				return
			}
			h.ForcedOut = true
			c.probes.Reach(probes.NodeGivenUp)
			op.pending++ // the command counts as pending until the machine is taken away
			c.k.After(time.Duration(f.ForNs), func() {
				op.pending--
				op.takeAway(h)
			})
		}
		steady := c.judge.Deadlines.SteadySince()
		op.removeLost(h.ID, func(r engine.AdminResponse) {
			if r.Err != engine.None { // the node answers
				op.run(metadata.RemoveNode{Node: h.ID, Force: true}, removed)
				return
			}
			c.judge.Voters.RemovedAsLost(h.Host, steady)
			removed(r)
		})
	}
}

// drainAgain makes sure that a node is being drained, and then calls then(). If another operation
// has ended the drain, drainAgain asks for a new one. The cluster refuses the new drain if the node
// has received replicas that have no other place. In this case the node stays in the cluster, and
// then() is not called.
func (op *operator) drainAgain(h *host, then func()) {
	if s := op.c.Latest(); s != nil {
		if n, known := s.Node(h.ID); known && n.State == metadata.Active {
			op.run(metadata.DrainNode{Node: h.ID}, func(r engine.AdminResponse) {
				if h.Leaving = r.Err == engine.None; h.Leaving {
					then()
				}
			})
			return
		}
	}
	then()
}

// beginLoseNode turns the targets off for good.
func (op *operator) beginLoseNode(_ *Fault, targets []*host) {
	c := op.c
	for _, h := range targets {
		if !c.atlas.mayBeLost(h.Host) { // it could be lost alone, but not together with the targets before it
			c.atlas.countWithheld()
			continue
		}
		h.Leaving = true
		h.machine.Lose()
		c.world.Damaged(h.machine, "", "machine lost", 0)
	}
}

// endLoseNode lets the operator remove the targets as lost nodes.
func (op *operator) endLoseNode(_ *Fault, targets []*host) {
	for _, h := range targets {
		if h.LostNs() != 0 {
			op.removeLostNode(h)
		}
	}
}

// removeLostNode removes a lost node from the cluster. The cluster may refuse that for a while, because messages of the
// node are still on their way, or because no other node is active at the moment.
func (op *operator) removeLostNode(h *host) {
	c := op.c
	op.removeLost(h.ID, func(r engine.AdminResponse) {
		if r.Err != engine.None {
			op.pending++ // the command counts as pending until the node is removed
			c.k.After(removeEvery, func() {
				op.pending--
				op.removeLostNode(h)
			})
			return
		}
		c.probes.Reach(probes.LostNodeRemoved)
		op.takeAway(h)
	})
}
