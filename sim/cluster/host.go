package cluster

import (
	"errors"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/announce"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster/clients"
	"github.com/lockstep-log/lockstep/sim/cluster/probes"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/world"
)

// host is a machine on which a node runs.
type host struct {
	*view.Host

	c       *Cluster
	machine *world.Machine
	process *process // nil if no process runs
	killed  *process // the one that has just ended, until its connections are closed

	// The previous process promised not to take part in elections before the time `promised`. The
	// leases of leaders depend on such promises.
	promised sim.Time

	old oldCopy
	// attended says whether an operator formats an empty disk before the node starts.
	attended bool

	// The fields from `joining` to `undrain` are only set if nodes can join and leave the cluster
	// (Schedule.Managed).
	joining  bool // an operator has announced the machine to the cluster
	newcomer bool // the machine joins the cluster and was never formatted
	drains   int  // number of faults whose command to drain the node has no answer yet
	undrain  bool // the draining of the node must end after these answers

	batchBytes int64 // the host's own batch size limit; 0 means the limit of the schedule

	release *Release // what the next process runs; nil unless World.Install was called

	repairs repairs

	requests []*request // client requests without an answer

	written   []world.Extent // recent writes; forgetDurable removes those that have become durable
	undurable int            // length of `written` after the last call of forgetDurable
	tail      tail           // the newest writes to the newest journal file
}

// adopt makes a new process of the machine that of the host.
func (h *host) adopt(of *world.Process) *process {
	p := &process{Process: &view.Process{ProcessState: &of.ProcessState, Host: h.Host}, c: h.c, host: h, of: of, loop: of.Loop, release: h.release}
	p.Members = h.c.tracker.membersOf(p)
	h.process, h.Process = p, p.Process
	return p
}

// boot creates a process on the host. The caller must then run something in it, such as the command that formats the disk.
func (h *host) boot() *process { return h.adopt(h.machine.Boot()) }

// format creates the data directory, then calls done.
func (h *host) format(done func(error)) { h.formatAs(engine.FormatFirst, done) }

func (h *host) formatAs(mode engine.FormatMode, done func(error)) {
	p := h.boot()
	tasks := new(env.Tasks)
	p.formatting = tasks
	ports, cfg := p.ports(), h.c.engineConfig(h.ID)
	p.loop.Do(func() {
		tasks.Go("format", func(t *env.Task) { done(engine.Format(t, ports, cfg, mode)) })
	})
}

// start runs the engine on the current content of the disk.
func (h *host) start(of *world.Process) {
	c, p := h.c, h.adopt(of)
	h.followRepairs()
	c.judge.Readiness.Begins(p.Process)
	p.watchPlaces()
	ports, cfg := p.ports(), c.engineConfig(h.ID)
	if h.Unaware && !h.Foreign() {
		ports.Tracer = (*unaware)(p)
	}
	c.probes.Started(uint64(h.ID), h.Disk().Files())
	p.loop.Do(func() {
		p.node = engine.Start(ports, cfg, engine.Events{
			Ready:        func() { h.ready(p) },
			Failed:       func(err error) { h.failed(p, err) },
			KnowsCluster: p.setKafkaPort,
			Differs:      func(d []announce.Difference) { c.judge.Limits.Differs(p.Process, d) },
		})
		p.Node = view.NodeOf(p.node)
	})
}

func (h *host) ready(p *process) {
	c := h.c
	p.of.Serve()
	c.probes.ReachIf(c.Now() < h.promised, probes.PromiseOutlived)
	c.tracker.replaceUnreplicated(h.Host)
	c.judge.Events.Serves(h.Host)
	c.judge.Outages.Reassess()
}

// failed is called when a node has stopped itself. A supervisor starts the node again a little
// later. If the node has stopped because the cluster continues without it (GivenUp), its machine is
// removed instead.
func (h *host) failed(p *process, err error) {
	c := h.c
	c.judge.InSync.LookAtAll()
	if h.GivenUp && errors.Is(err, engine.ErrOutdated) {
		c.probes.Reach(probes.LostNodeRefused)
		c.k.After(0, func() { c.operator.takeAway(h) })
		p.of.Fail(err)
		return
	}
	c.judge.Events.Failed(h.Host, err)
	p.of.Fail(err)
	h.stoppedOnOldCopy(err)
}

// kill is called when the process has ended. It ends what the process runs, and reports that to the oracles.
func (h *host) kill() {
	c, p := h.c, h.process
	if c.Schedule.Managed && p.node != nil {
		// The next process may run a new group from its journal before it has applied the metadata about it again.
		c.tracker.learn(p.node.Cluster())
	}
	c.judge.Events.Ends(h.Host)
	h.process, h.Process, h.killed = nil, nil, p
	c.judge.Coordinators.Killed(h.ID)
	for _, m := range p.Members {
		if m != nil {
			noteQuiet(m.Group, c.Now())
		}
	}
	if p.Full {
		h.noteFull()
	}
	h.promised = p.promisedBy()
	p.countPlanned()
	defer c.judge.Feed(checker.Event{Kind: checker.EventCrashed, Node: uint64(h.ID)}) // also if the node panics
	switch {
	case p.formatting != nil:
		p.formatting.Stop()
	case p.node != nil:
		p.node.Kill()
	case p.abort != nil:
		p.abort()
	}
}

// prepare is called before the node starts again. If the disk is empty and `attended` is set, an operator formats it
// first, and the result is true.
func (h *host) prepare() bool {
	if !h.Blank || !h.attended || h.Foreign() {
		return false
	}
	h.replaceDisk()
	return true
}

// healed is called when the faults have ended for the host, before its node starts.
func (h *host) healed() {
	h.resetBatchLimit()
	if h.Blank {
		h.replaceDisk()
	}
}

// replaceDisk formats the empty disk of a node, as an operator would do, and starts the node. If a
// crash or an error interrupts the formatting, it begins again.
func (h *host) replaceDisk() {
	h.machine.Crash()
	h.attended = true
	if len(h.Disk().Files()) > 0 {
		h.machine.Device().Lose()
		h.machine.Device().Replace()
	}
	mode := engine.FormatReplace
	if h.newcomer {
		mode = engine.FormatJoin
	}
	h.formatAs(mode, func(err error) {
		p := h.process
		if err == nil {
			h.Blank, h.Reformatted, h.newcomer = false, !h.newcomer, false
		} else {
			h.c.judge.Events.NotFormatted(h.Host, err)
		}
		h.c.k.After(0, func() { h.formatted(p, err) })
	})
}

// formatted is called when a process has tried to format the disk. It ends the process and starts
// the node. After an error the node starts a little later.
func (h *host) formatted(p *process, err error) {
	if h.process != p {
		return
	}
	h.machine.EndProcess()
	h.machine.Device().Crash()
	if err == nil {
		h.machine.StartUnlessDown()
		return
	}
	h.c.k.After(time.Duration(h.c.Schedule.Engine.RestartNs), h.machine.StartUnlessDown)
}

// noteFull records the present time in h.FullAt. It is called when the host's
// process finds the disk full or finds room on it again, and when the process ends while it regards
// the disk as full.
func (h *host) noteFull() {
	h.FullAt = h.FullAt[:0]
	for _, o := range h.c.hosts {
		h.FullAt = append(h.FullAt, o.Local())
	}
}

// rack returns the name of the host's rack, or "" if it has none.
func (h *host) rack() string { return clients.RackOf(h.c.Schedule, h.ID) }
