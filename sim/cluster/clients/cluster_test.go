package clients

import (
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/runs"
)

// watched is a Cluster that keeps what clients report to the oracles. It has no nodes.
type watched struct {
	Cluster
	k     *sim.Scheduler
	found *runs.Findings
}

func newWatched() *watched {
	k := sim.New(1)
	return &watched{k: k, found: runs.NewFindings(k.Now)}
}

func (w *watched) Scheduler() *sim.Scheduler { return w.k }
func (w *watched) Findings() *runs.Findings  { return w.found }
