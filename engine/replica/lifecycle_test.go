package replica

import (
	"errors"
	"testing"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/quiet"
)

// TestContradictoryStateFencesTheReplica gives a replica states that contradict themselves. The next
// Flush must notice this and fence the replica. A replica that is already out of service must be
// fenced, too, because only the trace event of the fencing makes a simulated run fail.
func TestContradictoryStateFencesTheReplica(t *testing.T) {
	for name, breakIt := range map[string]func(r *Replica){
		"a stage that comes back":          func(r *Replica) { become(r, &r.life.stage, created) },
		"a snapshot that was never staged": func(r *Replica) { become(r, &r.install.phase, installing) },
		"a snapshot without its files":     func(r *Replica) { r.install.phase = staged },
		"two tasks of the machine":         func(r *Replica) { r.checkpoints.task = checkpointing; become(r, &r.checkpoints.task, restoring) },
		"a machine that restores nothing":  func(r *Replica) { r.checkpoints.task = restoring },
		"a quiescent replica that ticks":   func(r *Replica) { r.quiescence.activity = quiescent; become(r, &r.quiescence.activity, inactive) },
		"a quiescent replica that is leaving": func(r *Replica) {
			r.cfg.Idle = NewIdle(r.env, quiet.DefaultConfig(), nil, nil)
			r.cfg.Idle.add(r)
			r.life.stage = leaving
		},
		"a replica in service without raft": func(r *Replica) { r.rn = nil },
		"a fenced replica with raft":        func(r *Replica) { r.life = lifecycle{stage: fenced, fenced: ErrRemoved} },
		"a killed replica with raft":        func(r *Replica) { r.life.stage = killed },
		"a fenced replica without a reason": func(r *Replica) { r.rn, r.life.stage = nil, fenced },
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, 101)
			w.becomeLeader()
			w.Do(w.r.requestFlush)
			if w.fenced != nil {
				t.Fatalf("a healthy replica was fenced: %v", w.fenced)
			}
			var before stage
			w.Do(func() {
				breakIt(w.r)
				before = w.r.life.stage
				w.r.requestFlush()
			})
			if !errors.Is(w.fenced, ErrPhase) || w.r.rn != nil || w.r.Fenced() == nil || w.r.role != env.Follower {
				t.Errorf("the host was told %v; the replica is fenced because of %v", w.fenced, w.r.Fenced())
			}
			if w.r.life.stage < before {
				t.Errorf("stage %v became %v", before, w.r.life.stage)
			}
			w.fenced = nil
			w.Do(w.r.requestFlush)
			if w.fenced != nil {
				t.Errorf("the host was told twice: %v", w.fenced)
			}
		})
	}
}

// TestReplicaThatEndsWhileItAppliesIsNotFenced applies an entry that removes a replica from its group.
// Meanwhile the state machine stops the replica, as it does after a failed write. The replica must
// not be fenced, because the next process would then have to replace it.
func TestReplicaThatEndsWhileItAppliesIsNotFenced(t *testing.T) {
	for name, end := range map[string]func(*Replica){"killed": (*Replica).Kill, "retired": (*Replica).Retire} {
		t.Run(name, func(t *testing.T) {
			w := ledWorld(t)
			swap, err := w.r.members.Swap(nil, []env.ReplicaID{101})
			if err != nil {
				t.Fatal(err)
			}
			m := &raftpb.Message{}
			for i, cc := range []*raftpb.ConfChangeV2{swap, w.r.members.Leave()} {
				kind, data, err := raftpb.MarshalConfChange(cc)
				if err != nil {
					t.Fatal(err)
				}
				term, index := w.r.term, w.r.applied+1+uint64(i)
				m.Entries = append(m.Entries, &raftpb.Entry{Type: &kind, Term: &term, Index: &index, Data: data})
			}
			m.Responses = []*raftpb.Message{message(raftpb.MsgStorageApplyResp, 101, 101, w.r.term)}
			ended := false
			w.machine.apply = func() {
				if w.r.removed() {
					ended = true
					end(w.r)
				}
			}
			w.Do(func() {
				w.r.requestFlush()
				w.r.guard(func() { w.r.apply(m) })
			})
			w.run(time.Second)
			if !ended || w.r.rn != nil || w.fenced != nil {
				t.Errorf("ended: %v, raft running: %v, fenced: %v", ended, w.r.rn != nil, w.fenced)
			}
		})
	}
}

// fencedAtOpen is a state machine that fences its replica while it is opened.
type fencedAtOpen struct {
	counter
	replica *Replica
}

func (m *fencedAtOpen) Open(done func(machine.Checkpoint, error)) {
	m.replica.Fence(ErrDamaged)
	m.counter.Open(done)
}

// TestReplicaFencedDuringRecoveryDoesNotStartRaft checks that a replica does not start raft if it
// was fenced during its recovery. Otherwise the replica would vote, although it may have forgotten
// an earlier vote.
func TestReplicaFencedDuringRecoveryDoesNotStartRaft(t *testing.T) {
	w := newWorld(t, 101)
	m, cfg := &fencedAtOpen{}, w.r.cfg
	cfg.Machine = m
	m.replica = New(cfg)
	var tasks env.Tasks
	w.Do(func() {
		tasks.Go("recover", func(task *env.Task) {
			if err := m.replica.Recover(task, cfg.Journal.Groups()[0]); err != nil {
				t.Error(err)
			}
		})
	})
	w.run(time.Second)
	if m.replica.rn != nil || m.replica.State() != Fenced || !errors.Is(w.fenced, ErrDamaged) {
		t.Errorf("raft running: %v, state %v, fenced: %v", m.replica.rn != nil, m.replica.State(), w.fenced)
	}
	if err := m.replica.Check(); err != nil {
		t.Error(err)
	}
}
