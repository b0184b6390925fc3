package cluster

import (
	"errors"
	"fmt"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/announce"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/internal/sim/probes"
	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim"
)

var (
	errPanicked = errors.New("it panicked")
	errEnded    = errors.New("its program has ended")
)

// host is a machine. It has a disk and clocks, and runs at most one process at a time. The disk and
// the clocks outlive the process. Several faults can have the same effect on a host, so the host
// counts them. The effect ends when the last of these faults ends.
type host struct {
	c       *Cluster
	id      env.NodeID
	disk    *diskmodel.Disk
	ownDisk *diskmodel.Disk // the disk that was formatted for this host
	process *process        // nil if no process runs
	boots   uint64

	faults []*Fault // those in force that have an end, the oldest first

	down       int   // number of faults that keep the host down
	restarting bool  // the process stopped itself, and a supervisor will start it again
	unpowered  bool  // the machine has no power, so clients get no answer
	paused     int   // number of faults that pause the process
	lastErr    error // why the process last stopped itself

	clock hostClock
	// The largest errors that the wall clock has had: how far it was ahead of the true time, and
	// how far behind it.
	aheadNs, behindNs int64
	clockShown        clockErrors // clock errors that Observer.Clock got last

	// The previous process promised not to take part in elections before the time `promised`. The
	// leases of leaders depend on such promises.
	promised sim.Time

	// fullAt has one element for each host: what the clock of that host showed at the last call of
	// noteFull. If there was no call, fullAt is empty.
	fullAt []int64
	diskFaults
	damage      damage
	old         oldCopy
	blank       bool // the disk is empty and must be formatted
	reformatted bool // the disk was lost, and the new one was formatted

	// The fields from `absent` to `givenUp` are only set if nodes can join and leave the cluster
	// (Schedule.Managed).
	absent    bool // the machine has not joined the cluster yet, or was removed
	joining   bool // an operator has announced the machine to the cluster
	newcomer  bool // the machine joins the cluster and was never formatted
	leaving   bool // the node is being removed from the cluster
	drains    int  // number of faults whose command to drain the node has no answer yet
	undrain   bool // the draining of the node must end after these answers
	removed   bool
	forcedOut bool     // an operator has removed the node by force, with whatever only it has
	lostNs    sim.Time // when the machine was lost for good; 0 if it was not
	givenUp   bool     // the cluster continues without the node, whose process must stop
	// attended says whether an operator formats an empty disk before the node starts.
	attended    bool
	writeFaults []*writeFault

	batchBytes int64 // the host's own batch size limit; 0 means the limit of the schedule

	requests []*request // client requests without an answer

	written   []extent // recent writes; forgetDurable removes those that have become durable
	undurable int      // length of `written` after the last call of forgetDurable
	tail      tail     // the newest writes to the newest journal file

	apart []sim.Time // for each host, since when this one cannot exchange messages with it; 0 if it can

	operations uint64 // number of operations that changed the disk since the load began

	armed []armed // faults that wait for an event on this host
}

// armed is a fault that waits for events of a certain kind on the host.
type armed struct {
	on    string
	left  int // number of events until the fault begins
	begin func()
}

func newHost(c *Cluster, id env.NodeID) *host {
	draw := c.k.Rand("clock", uint64(id))
	spread, drift := c.schedule.Clock.WallSpreadNs, c.schedule.Clock.DriftPPM
	disk := diskmodel.New(c.k, uint64(id), c.diskConfig())
	h := &host{c: c, id: id, disk: disk, ownDisk: disk}
	h.clock.wallOffset = draw.Between(-spread, spread)
	h.clock.ownPPM = draw.Between(-drift, drift)
	h.clock.ppm, h.clock.limitPPM = h.clock.ownPPM, leaseConfig(&c.schedule.Engine).DriftPPM
	return h
}

// boot creates a process on the host. The caller must then run something in it, such as the engine.
func (h *host) boot() *process {
	p := h.newProcess()
	p.members = h.c.membersOf(p)
	h.boots++
	h.process = p
	h.refusals, h.roomRefusals = h.disk.Stats().Errors, h.disk.Stats().NoSpace
	h.disk.Observe(h.stepped)
	h.unpowered = false
	return p
}

// format creates the data directory, then calls done.
func (h *host) format(done func(error)) { h.formatAs(engine.FormatFirst, done) }

func (h *host) formatAs(mode engine.FormatMode, done func(error)) {
	p := h.boot()
	tasks := new(env.Tasks)
	p.formatting = tasks
	world, cfg := p.world(), h.c.engineConfig(h.id)
	p.loop.Do(func() {
		tasks.Go("format", func(t *env.Task) { done(engine.Format(t, world, cfg, mode)) })
	})
}

// start runs the engine on the current content of the disk.
func (h *host) start() {
	p := h.boot()
	if h.c.guests != nil {
		h.startGuest(p)
		return
	}
	world, cfg := p.world(), h.c.engineConfig(h.id)
	if h.old.unaware && !h.foreign {
		world.Tracer = (*unaware)(p)
	}
	h.c.probes.Started(uint64(h.id), h.disk.Files())
	h.trigger(OnStart)
	p.loop.Do(func() {
		node := engine.Start(world, cfg, engine.Events{
			Ready:  func() { h.ready(p) },
			Failed: func(err error) { h.failed(p, err) },
			Differs: func(d []announce.Difference) {
				p.settingsReport = settingsReport{h.c.k.Now(), d}
			},
		})
		p.node = node
	})
}

func (h *host) ready(p *process) {
	p.ready = true
	h.c.probes.ReachIf(h.c.k.Now() < h.promised, probes.PromiseOutlived)
	h.c.replaceUnreplicated(h)
	h.c.mark(Mark{Kind: MarkServes, Node: uint64(h.id), Term: p.incarnation})
	if !h.c.schedule.Managed {
		h.c.monitor.ObserveHosted(h.hosted())
	}
	h.c.reassess()
}

// hosted returns the groups that have a replica on this node, according to the node itself.
func (h *host) hosted() checker.Hosted {
	out := checker.Hosted{AtNs: h.c.k.Now(), Node: uint64(h.id)}
	for _, g := range h.c.groups {
		if h.status(g.id).State != "" {
			out.Groups = append(out.Groups, uint64(g.id))
		}
	}
	return out
}

// failed is called when a node has stopped itself. A supervisor starts the node again a little
// later. If the node has stopped because the cluster continues without it (givenUp), its machine is
// removed instead.
func (h *host) failed(p *process, err error) {
	h.c.lookAtAll()
	p.failed = err
	if h.givenUp && errors.Is(err, engine.ErrOutdated) {
		h.c.probes.Reach(probes.LostNodeRefused)
		h.c.mark(Mark{Kind: MarkStopped, Node: uint64(h.id), Text: err.Error()})
		h.c.k.After(0, func() { h.c.takeAway(h) })
		return
	}
	if !h.refused() && !h.damage.node && !h.foreign {
		h.c.found.Violate(oracleCrash, fmt.Sprintf("node %d stopped itself although no fault explains it: %v", h.id, err))
	}
	h.c.mark(Mark{Kind: MarkStopped, Node: uint64(h.id), Text: err.Error()})
	h.c.k.After(0, func() { h.restartLater(p) })
	h.stoppedOnOldCopy(err)
}

// restartLater ends a process that failed and plans the next start.
func (h *host) restartLater(p *process) {
	if h.process != p {
		return
	}
	h.lastErr = p.failed
	h.c.count.selfStops++
	h.crash()
	h.restarting = true
	h.c.k.After(time.Duration(h.c.schedule.Engine.RestartNs), func() {
		h.restarting = false
		h.startUnlessDown()
	})
}

// startUnlessDown starts the node unless a fault keeps it down. If the disk is empty and `attended` is
// set, an operator formats the disk first.
func (h *host) startUnlessDown() {
	switch {
	case h.process != nil || h.down > 0 || h.restarting || h.c.ended || h.absent || h.lostNs != 0:
	case h.blank && h.attended && !h.foreign:
		h.replaceDisk()
	default:
		h.c.count.restarts++
		h.start()
	}
}

// crash ends only the process. The operating system closes the connections of the process, and
// keeps the bytes that the process has written.
func (h *host) crash() {
	p := h.process
	if p == nil {
		return
	}
	h.endProcess()
	h.disk.Crash()
	h.c.net.Close(h.id)
	h.c.reset(p)
	h.c.reassess()
}

// powerLoss turns the machine off. It also works if no process runs.
func (h *host) powerLoss(mode diskmodel.LossMode) diskmodel.LossReport {
	h.unpowered = true
	h.c.probes.LosesPower(uint64(h.id))
	h.endProcess()
	h.disk.Crash()
	before := h.unsyncedBytes()
	report := h.disk.PowerLoss(mode)
	h.reportLost(before)
	h.c.net.PowerOff(h.id)
	h.c.reassess()
	return report
}

// pause stops the event loop of the host's process. If a new process starts during the pause, its
// loop does not run either. Several faults may pause a host at the same time.
func (h *host) pause() {
	if h.paused == 0 && h.c.groupModel != nil {
		h.c.groupModel.Paused(h.id)
	}
	h.paused++
	if h.process != nil {
		h.process.loop.Pause()
	}
}

// resume lets the process run again if no fault pauses it any more.
func (h *host) resume() {
	if h.paused == 0 && h.process != nil {
		if h.c.groupModel != nil {
			h.c.groupModel.Resumed(h.id)
		}
		h.process.loop.Resume()
	}
}

// endProcess kills the process, if there is one, and reports that to the
// oracles.
func (h *host) endProcess() {
	if p := h.process; p != nil {
		h.process = nil
		if h.c.groupModel != nil {
			h.c.groupModel.Ended(h.id)
		}
		for _, m := range p.members {
			if m != nil {
				m.group.noteQuiet(h.c.k.Now())
			}
		}
		if p.full {
			h.noteFull()
		}
		h.promised = h.c.promisedBy(p)
		p.countPlanned()
		p.kill()
		h.c.feed(checker.Event{Kind: checker.EventCrashed, Node: uint64(h.id)})
	}
}

// serves reports whether the engine works and accepts requests.
func (h *host) serves() bool {
	p := h.process
	return p != nil && p.ready && p.failed == nil && !p.stopping
}

// handsOver reports whether the node was asked to stop and its process still runs. Such a node
// answers until other replicas lead its groups, and its last messages may still be on their way.
func (h *host) handsOver() bool {
	p := h.process
	return p != nil && p.stopping && h.paused == 0
}

// awake reports whether the node serves and its event loop runs.
func (h *host) awake() bool { return h.serves() && h.paused == 0 }

// refused reports whether the disk has returned an error to the host's present process.
func (h *host) refused() bool { return h.disk.Stats().Errors > h.refusals }

func (h *host) addr() netmodel.Addr { return netmodel.Addr(h.id) }
