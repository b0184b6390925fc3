package judge

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/excuse"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster/clients"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// oracleService is the oracle for failovers as Kafka's own clients see them. A leader is of no use to them unless the
// node that they ask names it, and its Kafka port is open.
var oracleService = runs.Declare(runs.Subject{Runs: "runs with stock producers", In: func(s *schedule.Schedule) bool {
	return s.Workload.StockProducers > 0
}}, checker.Oracle{
	Name:    "clients-served",
	About:   "a producer that behaves like a Kafka library gets an acknowledgement within 5 s and its own pauses, whenever it can reach a working majority of its partition",
	Meaning: "A partition could have worked, but Kafka's clients were not led to a node that serves it.",
	Minor:   true,
})

var failoverTakes = excuse.Declare(excuse.Excuse{
	Name: "failover-time", Oracles: []string{oracleService}, When: "the producer has only just begun to wait, or the partition has only just become able to work",
	For: 5 * time.Second,
	Plus: "the longest pause that the library has made before a retry, before a request for metadata, " +
		"and before a new connection; in partial-faults also ten operations of a slow disk",
})

// Service is the state of the oracle clients-served.
type Service struct {
	*Judge
	clients   []*served
	committed perGroup[uint64] // the highest commit index at the previous sample
}

// served is what the oracle knows about a client.
type served struct {
	*clients.StockClient
	timer     timer
	excusedNs int64      // how long its clock has been paused, in all
	leader    *view.Host // the leader at the previous sample, if nothing was wrong with it then
	silentNs  []sim.Time // when each node was last seen to be silent for the client, or 0; the index is the node id - 1
}

// Watch is called when the stock producers start.
func (c *Service) Watch(all []*clients.StockClient) {
	for _, s := range all {
		c.clients = append(c.clients, &served{StockClient: s, silentNs: make([]sim.Time, len(c.Hosts))})
	}
}

func (c *Service) sample() {
	if c.Healed() {
		return // the producers have ended
	}
	c.noteSilence()
	for _, s := range c.clients {
		c.judgeWait(s)
	}
	for _, s := range c.clients {
		g := c.Groups[s.Group-1]
		committed := c.committed.of(g)
		for _, r := range g.Members {
			if m := r.Current(); m != nil {
				*committed = max(*committed, m.Commit)
			}
		}
	}
}

func (c *Service) judgeWait(s *served) {
	g := c.Groups[s.Group-1]
	if c.excused(s, g) {
		if s.excusedNs += int64(SampleEvery); !c.strict() {
			s.timer.Reset()
		}
		return
	}
	// A client that has its acknowledgement begins the next wait in less than a second, so the task is always due.
	task := excuse.Task{
		NowNs: c.Now() - s.excusedNs, Due: true, Progress: s.Waits, PlusNs: int64(s.Pauses()) + c.diskDelayNs(g),
	}
	if !c.late(&s.timer, oracleService, failoverTakes, task) {
		return
	}
	truth := "there is no leader"
	if h := g.LeaderHost(); h != nil {
		truth = fmt.Sprintf("node %d leads in term %d", h.ID, g.Term)
	}
	c.found.ViolateWith(oracleService, fmt.Sprintf("group %d: client %d (%s) has had no acknowledgement for %v although it can reach a working majority; %s",
		g.ID, s.Number, s.Library, s.timer.allowed().Round(time.Millisecond), truth), s.Trail())
}

// strict reports whether the run has so few causes that an excuse need only pause the clock. A leader with bad links or
// a slow disk then has no excuse either.
func (c *Service) strict() bool { return c.Schedule.Scenario == "partial-faults" }

// failoverOperations is how many disk operations a failover needs one after the other. These are a write and a sync
// each for the batch that is under way, the vote, the first entry of the term, a change of the in-sync set, and the
// batch again.
const failoverOperations = 10

// diskDelayNs returns what the slowest disk of a group adds to a failover in a strict run.
func (c *Service) diskDelayNs(g *view.Group) (ns int64) {
	for _, r := range g.Members {
		if c.strict() {
			ns = max(ns, failoverOperations*r.Host.SlowNs())
		}
	}
	return ns
}

// withoutStock returns the operations of all clients but the stock producers, whose long timeouts would make failovers
// look longer than they are.
func (c *Service) withoutStock(ops []checker.Op) []checker.Op {
	if len(c.clients) == 0 {
		return ops
	}
	return slices.DeleteFunc(slices.Clone(ops), func(op checker.Op) bool { return op.Client >= c.clients[0].Number })
}
