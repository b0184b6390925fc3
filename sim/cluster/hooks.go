package cluster

import (
	"time"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/timeline"
	"github.com/lockstep-log/lockstep/sim/world"
)

// nodes is the guest: on each machine runs a node of the engine.
type nodes struct{ c *Cluster }

func (n nodes) Start(p *world.Process) { n.c.host(p.Machine.ID).start(p) }
func (n nodes) Kill(p *world.Process)  { n.c.host(p.Machine.ID).kill() }

func (n nodes) Stop(p *world.Process) {
	h := n.c.host(p.Machine.ID)
	n.c.judge.Deadlines.Stops(h.Host)
	n.c.judge.Departures.Stops(h.Process)
	h.process.stop()
}

// enter makes the cluster the guest of its world.
func (c *Cluster) enter() {
	c.world.Guest = nodes{c}
	c.setLoad(&c.world.Load)
	c.setWatch(&c.world.Watch)
	c.setRules(&c.world.Rules)
	c.defineFaults()
}

func (c *Cluster) setLoad(l *world.Load) {
	l.Boot, l.Begin, l.End, l.Lasts, l.Counts = c.boot, c.beginLoad, c.endLoad, c.lasts, c.countOps
	l.Recover = func() {
		if c.converge() {
			c.reader.readBack()
			c.expireRecords()
		} else if c.proof != "" && c.settleRest() {
			c.reader.readBack()
		}
	}
	l.Names = func() timeline.Names { return timeline.Names{} }
	l.Size = func() (replicas int64) {
		for _, g := range c.Groups {
			replicas += int64(len(g.Members))
		}
		return replicas
	}
}

func (c *Cluster) setWatch(w *world.Watch) {
	j := c.judge
	w.Changing, w.Changed, w.ClocksJumped = j.InSync.LookAtAll, j.Outages.Reassess, j.Clocks.LookAtClocks
	w.FaultBegins = func(f *Fault, targets []*world.Machine, lasts bool, s *runs.Strike) {
		s.Phases = c.tracker.phasesStruck(f, c.hostsOf(targets))
		c.probes.Began(f, s.Nodes, lasts)
	}
	w.FaultEnds = func(f *Fault, targets []*world.Machine) { c.probes.Ended(f, world.IDs(targets)) }
	w.Breaks = func(m *world.Machine) { c.probes.Broke(uint64(m.ID)) }
	w.Healed = func(m *world.Machine) { c.host(m.ID).healed() }
	w.Paused = func(m *world.Machine) { j.Coordinators.Paused(m.ID) }
	w.Resumed = func(m *world.Machine) { j.Coordinators.Resumed(m.ID) }
	w.LosesPower = func(m *world.Machine) { c.probes.LosesPower(uint64(m.ID)) }
	w.LosesWrites = func(m *world.Machine, lose func()) {
		h := c.host(m.ID)
		before := h.unsyncedBytes()
		lose()
		h.reportLost(before)
	}
	w.Changes = func(m *world.Machine, s diskmodel.Step) { c.host(m.ID).changed(s) }
	w.Damaged = func(m *world.Machine, file, what string, mark *timeline.Mark) {
		mark.Group = uint64(c.host(m.ID).damaged(file, what))
	}
	w.DiskLost = func(m *world.Machine, f *Fault) { c.host(m.ID).diskLost(f) }
	c.watchCalls(w)
}

// maxMarks limits the number of events in the timeline of a run. Later events are dropped.
const maxMarks = 4000

func (c *Cluster) setRules(r *world.Rules) {
	r.Clients, r.MaxMarks, r.Atlas, r.Targets = c.clients(), maxMarks, c.atlas, c.targets
	r.Triggers, r.ReportsWrites = nil, true
	r.Trigger = func(m *world.Machine, s diskmodel.Step) { c.host(m.ID).stepped(s) }
	r.Prepare = func(m *world.Machine) bool { return c.host(m.ID).prepare() }
	r.Waits = func(m *world.Machine, waited time.Duration) bool {
		return c.judge.Deadlines.Stopping(c.Hosts[m.ID-1], waited)
	}
	r.Network = func(p *world.Process, n env.Network) env.Network { return c.host(p.Machine.ID).process.attach(n) }
}

func (c *Cluster) hostsOf(machines []*world.Machine) (hosts []*host) {
	for _, m := range machines {
		hosts = append(hosts, c.host(m.ID))
	}
	return hosts
}

func (c *Cluster) machinesOf(hosts []*view.Host) (machines []*world.Machine) {
	for _, h := range hosts {
		machines = append(machines, c.world.Machines[h.ID-1])
	}
	return machines
}
