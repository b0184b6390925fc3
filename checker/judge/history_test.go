package judge

import (
	"testing"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
)

// faultNs is the time of the faults in scenes with a history.
const faultNs = 100

func (s *scene) answer(atNs int64, o checker.Op) {
	o.Seq = uint64(len(s.history.Ops) + 1)
	o.Client = int(o.Seq)
	o.Topic = "t"
	o.Outcome = checker.OK
	o.Call = 2 * o.Seq
	o.Return = 2*o.Seq + 1
	o.CallNs = atNs
	o.ReturnNs = atNs
	s.history.Ops = append(s.history.Ops, o)
}

// losesWrite acknowledges two records at the offsets 0 and 1, which the log lacks.
func losesWrite(atNs int64) step {
	return func(s *scene) { s.answer(atNs, checker.Op{Kind: checker.Produce, Values: []string{"a", "b"}}) }
}

// readsStale acknowledges a record, and then says that the log is empty.
func readsStale(atNs int64) step {
	return func(s *scene) {
		s.answer(atNs, checker.Op{Kind: checker.Produce, Values: []string{"a"}})
		s.answer(atNs, checker.Op{Kind: checker.ListOffsets, Linearizable: true})
		s.history.Logs[0].Records = []checker.LogRecord{{Offset: 0, Value: "a"}}
	}
}

func (s *scene) loseOnlyCopy() {
	s.w.Scheduler.Run(faultNs)
	s.Groups[0].Unreplicated = &view.UnreplicatedLog{Lost: true, LostNs: faultNs}
	s.Logs.Lost(s.Groups[0])
}

func (s *scene) takeOver()           { s.TakenNs = faultNs }
func (s *scene) requireAllReplicas() { s.Schedule.MinISR = s.Schedule.Replication }
func (s *scene) believeOldCopy()     { s.Believed = view.Believed{CopiedNs: faultNs, HeardNs: 2 * faultNs} }
func (s *scene) leaveUnread()        { s.unread = true }

// provenLost finds a proof that a partition of the topic cannot be recovered.
func provenLost(partition int32) step {
	return func(s *scene) {
		s.Groups[0].Part.Topic = "t"
		s.Groups[0].Part.Partition = partition
		s.Groups[0].Unrecoverable = "no disk is left"
	}
}

func deletesTopic(name string) step { return func(s *scene) { s.deleted = name } }

func startsAt(offset int64) step { return func(s *scene) { s.history.Logs[0].StartOffset = offset } }

func compactsTo(offset int64) step { return func(s *scene) { s.history.Logs[0].CompactedTo = offset } }

func reportsLost(partition int32, base, end int64) step {
	return func(s *scene) {
		s.history.Logs = append(s.history.Logs, checker.Log{Topic: "t", Partition: 1})
		s.history.Logs[partition].Unread = []checker.OffsetRange{{Base: base, End: end}}
	}
}

// emits gives the oracles events of a replica that has applied nothing.
func emits(kinds ...checker.EventKind) step {
	return func(s *scene) {
		s.monitor.AddGroup(checker.Group{ID: 1, Members: []checker.Member{{Node: 1, Replica: 1}}})
		for _, kind := range kinds {
			e := checker.Event{Kind: kind, Node: 1, Group: 1, Replica: 1}
			if kind == checker.EventProduceAcked {
				e.Term = 1
				e.Index = 5
			}
			s.Feed(e)
		}
	}
}

func TestExcusedLossIsCounted(t *testing.T) {
	trimsOne := func(s *scene) { s.Logs.trimmed(s.Groups[0], &env.Event{Offset: 1}) }
	for name, test := range map[string]struct {
		steps []step
		want  int
	}{
		"no excuse":               {[]step{losesWrite(faultNs)}, 0},
		"a lost disk":             {[]step{losesWrite(faultNs), (*scene).loseOnlyCopy}, 2},
		"deleted before the loss": {[]step{losesWrite(faultNs), trimsOne, (*scene).loseOnlyCopy}, 1},
		"after a lost disk":       {[]step{(*scene).loseOnlyCopy, losesWrite(faultNs + 1)}, 0},
		"reported as lost":        {[]step{losesWrite(faultNs), reportsLost(0, 0, 1)}, 1},
		"a takeover":              {[]step{losesWrite(faultNs), (*scene).takeOver}, 2},
		"survives a takeover":     {[]step{readsStale(faultNs), (*scene).takeOver}, 0},
		"an old copy":             {[]step{losesWrite(faultNs), (*scene).believeOldCopy}, 2},
		"a deleted topic":         {[]step{losesWrite(faultNs), (*scene).takeOver, deletesTopic("t")}, 0},
	} {
		if _, got := play(test.steps...); got != test.want {
			t.Errorf("%s: %d records, want %d", name, got, test.want)
		}
	}
}

func TestLostRecordsExcuseNoDuplicate(t *testing.T) {
	twice := func(s *scene) {
		s.history.Logs[0].Records = append(s.history.Logs[0].Records, checker.LogRecord{Offset: 2, Value: "a"})
	}
	if report, _ := play(readsStale(1), reportsLost(0, 1, 2), twice); !violates(report, checker.Duplicate) {
		t.Errorf("the violations are %v", report.Violations)
	}
}
