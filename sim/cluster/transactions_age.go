package cluster

import (
	"fmt"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/wal"
	"github.com/lockstep-log/lockstep/internal/sim/judge/logmodel"
)

var oracleTransactionAge = checker.Declare(checker.Oracle{
	Name: "transaction-age", About: "each replica shows the transaction that holds readers back, with an age that grows as its clock does",
	Meaning: "A transaction could hang without a metric or an alert that shows it.",
	Unless:  "a node has continued alone after the loss of a majority",
})

// shownOldest is what a replica has said about its oldest open transaction, after an entry.
type shownOldest struct {
	log   *wal.Log
	index uint64
	first int64         // offset of the transaction
	began time.Duration // by the monotonic clock of the replica's process
}

// judgeOldest is called when a replica has applied an entry, after which it must have the state `want`.
func (p *process) judgeOldest(g *group, log *wal.Log, want *logmodel.Mark) {
	m := &g.model
	was := m.oldest[p.host.id]
	t, age, open := log.OldestTransaction(0)
	if delete(m.oldest, p.host.id); !open && want.Stable == want.End {
		return
	}
	is := shownOldest{log, log.AppliedIndex(), t.FirstOffset, (*clock)(p).Monotonic() - age}
	if m.oldest == nil {
		m.oldest = map[env.NodeID]shownOldest{}
	}
	m.oldest[p.host.id] = is
	wrong := ""
	switch continues := was.log == log && was.index+1 == is.index; { // a restart or a snapshot may lower the age
	case !open || max(t.FirstOffset, want.Start) != want.Stable:
		wrong = fmt.Sprintf("it shows %+v, but readers stop at offset %d", t, want.Stable)
	case continues && was.first == is.first && was.began != is.began:
		wrong = fmt.Sprintf("the one at offset %d is %v old instead of %v", is.first, age, age+is.began-was.began)
	}
	p.c.ruleLog(oracleTransactionAge, g, p.host.id, fmt.Sprintf("the oldest open transaction after entry %d", is.index), wrong)
}
