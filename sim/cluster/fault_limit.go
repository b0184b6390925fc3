package cluster

import (
	"slices"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/sim/world"
)

// beginBatchLimit changes the batch size limit in the configuration of the targets and restarts
// them.
func (c *Cluster) beginBatchLimit(f *Fault, targets []*host) {
	var machines []*world.Machine
	for _, h := range targets {
		h.batchBytes = f.Bytes
		machines = append(machines, h.machine)
	}
	c.world.Kind(Stop).Begin(c.world, f, machines)
}

// resetBatchLimit removes the node's own batch size limit. If there was one, the process ends, and
// the next process uses the limit of the schedule.
func (h *host) resetBatchLimit() {
	if h.batchBytes != 0 {
		h.batchBytes = 0
		h.machine.Crash()
	}
}

// takes reports whether the host accepts a frame of the given size.
func (h *host) takes(bytes int) bool {
	return !slices.ContainsFunc(h.Under(FrameLimit), func(f *Fault) bool { return int64(bytes) > f.Bytes })
}

// limited is a network in which receivers refuse frames above their size limit. As on real nodes
// (adapter/rpc), the first frame that is too large ends the connection. From then on the sender
// knows the receiver's limit, and drops larger frames to the same process.
type limited struct {
	env.Network
	p    *process
	know []*process // the processes whose frame limit this sender knows
}

func (l *limited) Send(to env.NodeID, lane env.Lane, pieces ...[]byte) {
	size := 0
	for _, piece := range pieces {
		size += len(piece)
	}
	c := l.p.c
	h := c.hosts[to-1]
	if h.takes(size) {
		l.Network.Send(to, lane, pieces...)
		return
	}
	c.judge.Limits.JudgeRefused(h.Host, env.Join(pieces))
	if h.process != nil && !slices.Contains(l.know, h.process) {
		l.know = append(l.know, h.process)
		c.k.After(0, func() { c.world.Net.Reset(l.p.host.Addr(), h.Addr()) })
	}
}
