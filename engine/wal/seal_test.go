package wal_test

import (
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/engine/wal"
)

// TestSealCountsFromTheFirstBatch checks that the age of the active segment counts from its first
// batch, although the log is asked for the first time much later, and although another leader or an
// earlier process may have appended that batch.
func TestSealCountsFromTheFirstBatch(t *testing.T) {
	const beganMs = 1000 * hourMs
	for name, c := range map[string]struct {
		stampMs int64 // timestamp of the first batch
		newTerm bool  // the replica becomes the leader after the first batch
		restart bool  // the log is opened again two hours later, and applies the first batch again
	}{
		"the same leader":                          {stampMs: beganMs},
		"the same leader, and an old record":       {stampMs: 1000},
		"a new leader":                             {stampMs: beganMs, newTerm: true},
		"a new leader, and an old record":          {stampMs: 1000, newTerm: true},
		"a new leader, and a timestamp ahead":      {stampMs: beganMs + 100*hourMs, newTerm: true},
		"a new leader, and a batch without a time": {stampMs: 0, newTerm: true},
		"a new leader after a restart":             {stampMs: beganMs, newTerm: true, restart: true},
	} {
		_, p := fresh(t, 3, 4096)
		b := record.NewBuilder(c.stampMs)
		b.Add(c.stampMs, nil, []byte("v"))
		first := machine.Entry{Index: 1, Term: 1, Data: wal.AppendBatchCommand(nil, b.Build())}
		p.log.Apply(first)
		p.mount.now += 2 * time.Hour
		if c.restart {
			p, _ = p.reborn(loseAll, machine.Checkpoint{})
			p.log.SetReplayEnd(1)
			p.log.Apply(first)
		}
		next := machine.Entry{Index: 2, Term: 1}
		if c.newTerm {
			next.Term = 2
		}
		p.log.Apply(next)
		p.mount.now += time.Hour
		nowMs := beganMs + 3*hourMs
		ask := func(segmentMs int64) bool {
			p.log.Seal(nowMs, segmentMs)
			p.steps(100) // the log may have to read the first batch
			return p.log.Seal(nowMs, segmentMs) != nil
		}
		if ask(3*hourMs + 1) {
			t.Errorf("%s: a segment ends too early", name)
		}
		if !ask(3 * hourMs) {
			t.Errorf("%s: a segment of three hours does not end", name)
		}
	}
}

func TestASegmentEndsOnTimeAlthoughTheTimeOfDayGoesBack(t *testing.T) {
	_, p := fresh(t, 3, 4096)
	b := record.NewBuilder(1000 * hourMs)
	b.Add(1000*hourMs, nil, []byte("v"))
	p.log.Apply(machine.Entry{Index: 1, Term: 1, Data: wal.AppendBatchCommand(nil, b.Build())})
	if p.log.Seal(1000*hourMs, hourMs) != nil {
		t.Error("a new segment ends")
	}
	p.mount.now += time.Hour
	if p.log.Seal(900*hourMs, hourMs) == nil {
		t.Error("a segment of an hour does not end")
	}
}
