package judge

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/excuse"
	"github.com/lockstep-log/lockstep/checker/models/logmodel"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/sim/cluster/clients"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/runs"
)

var oracleTransactionAge = runs.Declare(runs.Transactions, checker.Oracle{
	Name: "transaction-age", About: "each replica shows the transaction that holds readers back, with an age that grows as its clock does",
	Meaning: "A transaction could hang without a metric or an alert that shows it.",
	Minor:   true,
})

var ageBeginsAnew = excuse.Declare(excuse.Excuse{
	Name: "age-begins-anew", Oracles: []string{oracleTransactionAge},
	When: "the age changes at a restart or a snapshot", Until: "the next entry",
	EngineLimit: true,
})

// shownOldest is what a replica has said about its oldest open transaction, after an entry.
type shownOldest struct {
	log   view.Log
	index uint64
	first int64         // offset of the transaction
	began time.Duration // by the monotonic clock of the replica's process
}

// judgeOldest is called when a replica has applied an entry, after which it must have the state `want`.
func (c *Logs) judgeOldest(p *view.Process, g *view.Group, log view.Log, want *logmodel.Mark) {
	m := c.model(g)
	was := m.oldest[p.Host.ID]
	t, age, open := log.OldestTransaction(0)
	if delete(m.oldest, p.Host.ID); !open && want.Stable == want.End {
		return
	}
	is := shownOldest{log, log.AppliedIndex(), t.FirstOffset, p.Monotonic() - age}
	if m.oldest == nil {
		m.oldest = map[env.NodeID]shownOldest{}
	}
	m.oldest[p.Host.ID] = is
	wrong := ""
	switch continues := was.log == log && was.index+1 == is.index; {
	case !open || max(t.FirstOffset, want.Start) != want.Stable:
		wrong = fmt.Sprintf("it shows %+v, but readers stop at offset %d", t, want.Stable)
	case was.log != nil && was.first == is.first && was.began != is.began:
		if c.found.Excuses(oracleTransactionAge, ageBeginsAnew, !continues) {
			return
		}
		wrong = fmt.Sprintf("the one at offset %d is %v old instead of %v", is.first, age, age+is.began-was.began)
	}
	c.ruleLog(oracleTransactionAge, g, p.Host.ID, fmt.Sprintf("the oldest open transaction after entry %d", is.index), wrong)
}

// TransactionsKept reports whether the cluster still has everything that it knew about transactions.
func (c *Logs) TransactionsKept() bool {
	return c.TakenNs == 0 && !slices.ContainsFunc(c.Groups, func(g *view.Group) bool {
		return g.Coordinates && g.Deleted || g.Part.Topic == clients.TransactionTopic && (g.Deleted || c.model(g).Partition == nil)
	})
}

// Transacted returns the groups of the topic to which transactions write, in the order of their partitions.
func (c *Logs) Transacted() (all []*view.Group) {
	for _, g := range c.Groups {
		if g.Part.Topic == clients.TransactionTopic {
			all = append(all, g)
		}
	}
	return all
}

// OpenTransaction describes a transaction that is open in some partition, or returns "".
func (c *Logs) OpenTransaction() string {
	for _, g := range c.Transacted() {
		if mark, _ := c.model(g).At(c.model(g).Index()); c.model(g).Decided() < mark.End {
			return fmt.Sprintf("group %d: the transaction at offset %d is still open", g.ID, c.model(g).Decided())
		}
	}
	for _, g := range c.Groups {
		if leader := g.LeaderHost(); g.Coordinates && leader != nil {
			if s := c.Coordinators.groupsOn(leader.ID, g.Part.Partition); s != nil && len(s.AllPending()) > 0 {
				return fmt.Sprintf("group %d: a transaction of producer %d still holds offsets", g.ID, s.AllPending()[0].ProducerID)
			}
		}
	}
	return ""
}

// TransactedModels returns the models of the logs to which transactions write, in the order of their partitions.
func (c *Logs) TransactedModels() (logs []*logmodel.Partition) {
	for _, g := range c.Transacted() {
		logs = append(logs, c.model(g).Partition)
	}
	return logs
}
