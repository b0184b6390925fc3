package cluster

import (
	"fmt"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/judge"
	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster/clients"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// These are limits in virtual time. A schedule cannot change them.
var (
	bootBudget = time.Duration(judge.BootTime.Limit(0))
	readBudget = time.Duration(judge.ReadTime.Limit(0))
)

// Run runs a schedule. It returns an error only if the schedule is invalid; problems in the run are
// violations in the Result. Only one run at a time is possible in a process, because a run replaces
// the global variable crypto/rand.Reader.
func Run(s Schedule, o Options) (*Result, error) {
	if err := schedule.Prepare(&s, false); err != nil {
		return nil, err
	}
	if s.Operator {
		return runExercise(s, o), nil
	}
	c := newCluster(s, o)
	defer c.world.Enter()()
	c.world.Run()
	return c.result(), nil
}

// boot starts the nodes and makes the workload. It reports whether all nodes serve in time.
func (c *Cluster) boot() bool {
	if !c.startNodes() {
		return false
	}
	newLoad := c.options.NewWorkload
	if newLoad == nil {
		newLoad = NewLogLoad
	}
	c.load = newLoad(World{c})
	return true
}

// startNodes formats and starts all nodes, and waits until they serve. It reports whether all of them
// serve in time.
func (c *Cluster) startNodes() bool {
	formatted, first := 0, c.present()
	for _, h := range first {
		h.format(func(err error) {
			if err != nil {
				c.found.Violate(checker.Convergence, fmt.Sprintf("node %d cannot be formatted: %v", h.ID, err))
				return
			}
			formatted++
		})
	}
	if !c.world.Until(bootBudget, func() bool { return formatted == len(first) }) {
		c.found.Violate(checker.Convergence, fmt.Sprintf("only %d of %d nodes were formatted within %v", formatted, len(first), bootBudget))
		return false
	}
	unplugged := sim.NewRand(c.Schedule.Seed, "unplugged", 0).Chance(1, 2) // what Format has written must be durable
	for _, h := range first {
		h.machine.EndProcess()
		if unplugged {
			h.machine.Device().Crash()
			h.machine.Device().PowerLoss(diskmodel.LossAny)
		}
		c.k.After(c.bootDelay(h), h.machine.Start)
	}
	if c.Schedule.Managed {
		return c.operator.createLoad()
	}
	if !c.world.Until(bootBudget, c.allServe) {
		c.found.Violate(checker.Convergence, fmt.Sprintf("not all nodes serve within %v of their first start", bootBudget))
		return false
	}
	return true
}

func (c *Cluster) allServe() bool {
	for _, h := range c.present() {
		if !h.Serves() {
			return false
		}
	}
	return true
}

// bootDelay returns how long a node waits before its first start. If the cluster has replicated
// metadata (Schedule.Managed), some nodes start later than others.
func (c *Cluster) bootDelay(h *host) time.Duration {
	draw := c.k.Rand("boot", uint64(h.ID))
	if !c.Schedule.Managed || !draw.Chance(1, 4) {
		return 0
	}
	return draw.Duration(0, 1500*time.Millisecond)
}

// beginLoad starts the clients and the periodic checks.
func (c *Cluster) beginLoad() {
	w, seen := &c.Schedule.Workload, clientView{World{c}}
	c.tracker.awaitRare()
	c.load.Start()
	if load, ok := c.load.(*clients.LogLoad); ok {
		c.judge.Service.Watch(load.StartStock(c.firstStockClient()))
	}
	c.consumers = clients.NewConsumers(seen, c.operatorClient()+1)
	c.consumers.Start()
	if c.transactions = clients.NewTransactions(seen, c.consumers, c.administratorClient()+1); c.transactions != nil {
		c.transactions.Start()
	}
	if w.AdminRequestsPerMinute > 0 {
		c.admin = clients.NewAdministrator(seen, c.administratorClient(), w.AdminRequestsPerMinute)
		c.admin.Start()
	}
	if c.admin != nil || clients.CountConsumers(w) > 0 {
		c.operator.fetchStates(c.k.Rand("fetch-states", 0))
	}
	if w.CommandsPerMinute > 0 {
		c.operator.passRequests(c.k.Rand("passed-on", 0))
	}
	c.sample()
}

// sample updates what the run knows, and makes the periodic checks. Each call plans the next one.
func (c *Cluster) sample() {
	if c.Ended() {
		return
	}
	c.world.ObserveClocks()
	if c.Schedule.Managed {
		c.tracker.follow()
	}
	for _, h := range c.hosts {
		h.followRepairs()
	}
	c.judge.Sample()
	for _, g := range c.Groups {
		if g.MayDiffer && !g.Deleted {
			c.chooser.chooseReplica(g)
		}
	}
	c.k.After(judge.SampleEvery, c.sample)
}

func (c *Cluster) lasts() time.Duration {
	if l, ok := c.load.(Lasting); ok {
		return l.Lasts()
	}
	return 0
}

func (c *Cluster) endLoad() {
	if e, ok := c.load.(Ender); ok {
		e.End()
	}
	if c.transactions != nil {
		c.transactions.End()
	}
}
