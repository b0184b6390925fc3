package cluster

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/internal/sim/clients"
	"github.com/lockstep-log/lockstep/internal/sim/probes"
	"github.com/lockstep-log/lockstep/internal/sim/schedule"
	"github.com/lockstep-log/lockstep/sim"
)

// Limits and intervals in virtual time. A schedule cannot change them.
const (
	bootBudget  = 30 * time.Second       // limit for formatting all nodes, and for starting them
	lookEvery   = 50 * time.Millisecond  // pause between two checks whether the cluster has recovered
	readBudget  = 600 * time.Second      // limit for one read when the logs are read at the end
	settleQuiet = 250 * time.Millisecond // how long the cluster must be healthy until the run continues
)

// Run runs a schedule. It returns an error only if the schedule is invalid; problems in the run are
// violations in the Result. Only one run at a time is possible in a process, because a run replaces
// the global variable crypto/rand.Reader (see entropy).
func Run(s Schedule, o Options) (*Result, error) {
	if err := schedule.Prepare(&s, o.NewGuests != nil); err != nil {
		return nil, err
	}
	run := (*Cluster).runPhases
	if o.NewGuests != nil {
		run = (*Cluster).runGuests
	}
	c := newCluster(s, o)
	defer c.entropy.install()()
	run(c)
	if e, ok := c.load.(Ender); ok {
		e.End()
	}
	if c.transactions != nil {
		c.transactions.End()
	}
	c.shutdown()
	return c.result(), nil
}

// runPhases runs the phases that the package comment describes. It ends early if the nodes do not start,
// if they do not recover, or if the run is in a livelock.
func (c *Cluster) runPhases() {
	defer c.leaveLivelock()
	if c.boot() {
		c.runFaults()
		if c.converge() {
			c.readBack()
		}
	}
}

// boot formats and starts all nodes, and waits until they serve. It reports whether all of them
// serve in time.
func (c *Cluster) boot() bool {
	formatted, first := 0, c.present()
	for _, h := range first {
		h.format(func(err error) {
			if err != nil {
				c.found.Violate(checker.Convergence, fmt.Sprintf("node %d cannot be formatted: %v", h.id, err))
				return
			}
			formatted++
		})
	}
	if !c.until(bootBudget, func() bool { return formatted == len(first) }) {
		c.found.Violate(checker.Convergence, fmt.Sprintf("only %d of %d nodes were formatted within %v", formatted, len(first), bootBudget))
		return false
	}
	unplugged := sim.NewRand(c.schedule.Seed, "unplugged", 0).Chance(1, 2) // what Format has written must be durable
	for _, h := range first {
		h.endProcess()
		if unplugged {
			h.disk.Crash()
			h.disk.PowerLoss(diskmodel.LossAny)
		}
		c.k.After(c.bootDelay(h), h.start)
	}
	if c.schedule.Managed {
		return c.createLoad()
	}
	if !c.until(bootBudget, c.allServe) {
		c.found.Violate(checker.Convergence, fmt.Sprintf("not all nodes serve within %v of their first start", bootBudget))
		return false
	}
	return true
}

func (c *Cluster) allServe() bool {
	for _, h := range c.present() {
		if !h.serves() {
			return false
		}
	}
	return true
}

// until runs the simulation until cond() holds, but no longer than `budget`. It reports whether
// cond() held in time.
func (c *Cluster) until(budget time.Duration, cond func() bool) bool {
	end := c.k.Now() + sim.Time(budget)
	for !cond() {
		at, ok := c.k.Next()
		if !ok || at > end {
			return false
		}
		c.k.Step()
	}
	return true
}

// runFaults runs the load while the faults of the schedule strike.
func (c *Cluster) runFaults() {
	c.loadedNs = c.k.Now()
	c.mark(Mark{Kind: MarkLoad})
	if c.load == nil {
		newLoad := c.options.NewWorkload
		if newLoad == nil {
			newLoad = NewLogLoad
		}
		c.load = newLoad(World{c})
	}
	c.plan()
	c.load.Start()
	c.consumers = clients.NewConsumers(clientView{World{c}}, c.operatorClient()+1)
	c.consumers.Start()
	if c.transactions = clients.NewTransactions(clientView{World{c}}, c.consumers, c.administratorClient()+1); c.transactions != nil {
		c.transactions.Start()
	}
	if rate := c.schedule.Workload.AdminRequestsPerMinute; rate > 0 {
		c.admin = clients.NewAdministrator(clientView{World{c}}, c.administratorClient(), rate)
		c.admin.Start()
	}
	if c.admin != nil || c.groupModel != nil {
		c.fetchStates(c.k.Rand("fetch-states", 0))
	}
	if c.schedule.Workload.CommandsPerMinute > 0 {
		c.passRequests(c.k.Rand("passed-on", 0))
	}
	if c.options.LiftNs > 0 {
		c.k.At(max(c.options.LiftNs, c.k.Now()), c.liftFaults)
	}
	c.sampleTruth()
	end := max(c.schedule.DurationNs, c.loadedNs)
	if l, ok := c.load.(Lasting); ok {
		end = max(end, c.loadedNs+sim.Time(l.Lasts()))
	}
	c.runLoad(end)
}

// runLoad runs the simulation until the given time, or until the run has had Schedule.MaxEvents events.
func (c *Cluster) runLoad(end sim.Time) {
	most := uint64(c.schedule.MaxEvents)
	if most == 0 {
		c.k.Run(end)
		return
	}
	for c.k.Now() < end && c.k.Recorded() < most {
		c.k.Run(min(c.k.Now()+sim.Time(lookEvery), end))
	}
}

// converge heals the nodes, and reports whether the cluster recovers in time. If the schedule demands
// it, only a quorum of the nodes is healed at first. The package comment has the details under
// "Phases".
func (c *Cluster) converge() bool {
	c.heal(c.chooseCore())
	c.load.Close()
	c.consumers.Close()
	if c.transactions != nil {
		c.transactions.Close()
	}
	if c.admin != nil {
		c.admin.Close()
	}
	if !c.wholeCore() {
		if !c.settle("the healed nodes (a quorum of every group)") {
			return false
		}
		c.mark(Mark{Kind: MarkCoreSettled})
		c.probes.Reach(probes.CoreSettled)
		c.healRest()
		c.load.Close()
	}
	if !c.settle("the cluster") {
		return false
	}
	if c.transactions != nil {
		c.settleTransactions()
	}
	if c.groupModel != nil {
		c.consumers.Settle()
		if !c.settle("the cluster") { // the consumers have caused new work
			return false
		}
	}
	if c.admin != nil {
		c.admin.Settle()
		if !c.settle("the cluster") {
			return false
		}
	}
	if c.schedule.Managed && (!c.awaitBalance() || !c.createLast() || !c.awaitBalance()) {
		return false
	}
	c.mark(Mark{Kind: MarkConverged})
	if c.schedule.Managed {
		c.judgeTopics()
	}
	c.judgeDamage()
	return c.aftermath()
}

// judgeDamage reports damage that a node has found and not repaired. It first waits for the
// remaining repairs, but no longer than the time limit of the recovery. A repair can take long if
// the node stops before the repair is done. The restarted node does not remember the damage, and
// repairs it only after a scrub or a read has found it again.
func (c *Cluster) judgeDamage() {
	excused := func(d checker.Damage) bool {
		return c.damagesOnlyCopy(d) || !c.hosts[d.Node-1].stillDamaged(d.File) || c.schedule.Beyond || c.schedule.Engine.ScrubBytesPerSecond == 0
	}
	for deadline := c.k.Now() + c.schedule.HealNs; c.k.Now() < deadline; c.k.Run(min(c.k.Now()+sim.Time(lookEvery), deadline)) {
		if !slices.ContainsFunc(c.monitor.Damages(), func(d checker.Damage) bool { return !excused(d) }) {
			break
		}
	}
	c.monitor.JudgeDamage(excused)
}

// shutdown ends all processes, so that no goroutine of theirs stays blocked.
func (c *Cluster) shutdown() {
	c.ended = true
	for _, h := range c.hosts {
		h.endProcess()
	}
}
