package cluster

import (
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
)

// Release is a version of a program with its own state machine. Its fields replace those of engine.Config.
type Release struct {
	NewMachine   func(engine.MachineSpec) machine.StateMachine
	StateVersion uint64
	Program      string
}

// AllNodes returns the present nodes, and those that may join later or have left.
func (w World) AllNodes() (nodes []env.NodeID) {
	for _, h := range w.c.hosts {
		nodes = append(nodes, h.ID)
	}
	return nodes
}

// RemovesNodes reports whether the schedule may remove a node from the cluster.
func (w World) RemovesNodes() bool {
	return slices.ContainsFunc(w.c.Schedule.Faults, func(f Fault) bool {
		return f.Kind == Decommission || f.Kind == GiveUp || f.Kind == LoseNode || f.Kind == TakeOver
	})
}

// Install stops a node, and starts it with another release after the time `down`. A node that is not present gets the
// release when it joins. Install must be called before the faults end.
func (w World) Install(node env.NodeID, r *Release, down time.Duration) {
	h := w.c.host(node)
	if h.release = r; !h.Absent() {
		w.c.world.Restart(h.machine, down)
	}
}

// Installed returns the release that the process of a node runs. It is nil if there is no process, or if it has started
// before the first call of Install.
func (w World) Installed(node env.NodeID) *Release {
	if p := w.c.host(node).process; p != nil {
		return p.release
	}
	return nil
}
