package replica

import (
	"errors"
	"testing"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/lockstep-log/lockstep/engine/machine"
)

// growing is a state machine that, like a log, objects to a snapshot that is shorter than itself. It also
// objects to every snapshot if `forked` is set.
type growing struct {
	*counter
	forked bool
}

func (g growing) CompareSnapshot(m machine.Manifest, _ machine.Source, done func(string, error)) {
	if g.forked || m.Checkpoint.Index < g.applied {
		done("the snapshot has other entries", nil)
		return
	}
	done("", nil)
}

// TestASnapshotThatTheLogHasOvertakenIsNoDifference changes the leader while a snapshot at index 50 is fetched. The
// next leader still has the entries, and sends them.
func TestASnapshotThatTheLogHasOvertakenIsNoDifference(t *testing.T) {
	for _, c := range []struct {
		entries uint64
		forked  bool
	}{{entries: 60}, {entries: 50}, {entries: 50, forked: true}, {entries: 40, forked: true}} {
		w := newWorld(t, 101)
		w.r.machine = growing{w.machine, c.forked}
		w.followLeader(102)
		w.step(snapshotMessage(w, 50, 5, 5))
		m, term := message(raftpb.MsgApp, 103, 101, 6), uint64(5)
		m.Commit = &c.entries
		for i := range c.entries {
			index := i + 1
			m.Entries = append(m.Entries, &raftpb.Entry{Index: &index, Term: &term})
		}
		w.step(m)
		w.run(time.Second)
		if w.r.applied != c.entries {
			t.Fatalf("%+v: applied %d", c, w.r.applied)
		}
		discarded := 0
		at := machine.Checkpoint{Index: 50, Term: 5, Meta: GenesisMeta(members)}
		w.Do(func() {
			w.stages[0].done(&Staged{Manifest: machine.Manifest{Checkpoint: at}, Discard: func() { discarded++ }}, nil)
		})
		w.run(time.Second)
		if errors.Is(w.fenced, ErrContradiction) != c.forked || discarded != 1 || w.r.install.phase != noSnapshot {
			t.Errorf("%+v: fenced: %v, discarded %d times, %v", c, w.fenced, discarded, w.r.install.phase)
		}
	}
}
