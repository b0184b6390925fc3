package cluster_test

import (
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/env/envtest"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/memstate"
	"github.com/lockstep-log/lockstep/engine/wal"
	"github.com/lockstep-log/lockstep/internal/shorttest"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// tally counts words. Its encoding can have any length.
type tally struct{ words map[string]uint64 }

func newTally() *tally { return &tally{words: map[string]uint64{}} }

func (s *tally) Apply(e machine.Entry) machine.Result {
	s.words[string(e.Data)]++
	return machine.Result{Data: binary.AppendUvarint(nil, s.words[string(e.Data)])}
}

func (s *tally) Save(dst []byte) []byte {
	dst = append(dst, 1) // version
	for _, word := range slices.Sorted(maps.Keys(s.words)) {
		dst = binary.AppendUvarint(dst, uint64(len(word)))
		dst = append(dst, word...)
		dst = binary.AppendUvarint(dst, s.words[word])
	}
	return dst
}

func (s *tally) Load(b []byte) error {
	if len(s.words) > 0 {
		return errors.New("it is not fresh")
	}
	if len(b) == 0 || b[0] != 1 {
		return errors.New("unknown version")
	}
	for b = b[1:]; len(b) > 0; {
		n, read := binary.Uvarint(b)
		if read <= 0 || n > uint64(len(b)-read) {
			return errors.New("cut off")
		}
		word := string(b[read:][:n])
		b = b[read+int(n):]
		count, read := binary.Uvarint(b)
		if read <= 0 {
			return errors.New("cut off")
		}
		s.words[word] = count
		b = b[read:]
	}
	return nil
}

func (s *tally) Fingerprint() (sum uint64) {
	for word, n := range s.words {
		h := uint64(14695981039346656037)
		for _, c := range []byte(word) {
			h = (h ^ uint64(c)) * 1099511628211
		}
		sum += sim.Mix(h, n)
	}
	return sum
}

func newMachine(s engine.MachineSpec) machine.StateMachine {
	return memstate.New(s.Env, s.Tasks, memstate.Config[*tally]{
		Dir: s.Dir, New: newTally,
		OnRepaired: func(r wal.Repaired) {
			s.Env.Tracer.Trace(env.Event{Kind: env.EventRepaired, Group: s.Partition.Group, File: r.File, Length: r.Bytes, Text: r.Kind})
		},
	}, s.Fail)
}

// talker is a client that proposes each word once. It sends the word to the node that it believes
// to be the leader.
type talker struct {
	w       cluster.World
	next    uint64
	acked   []string
	pending int
	closed  bool
	node    env.NodeID
}

func (a *talker) Start()                   { a.w.Scheduler().After(50*time.Millisecond, a.say) }
func (a *talker) Close()                   { a.closed = true }
func (a *talker) Pending() int             { return a.pending }
func (a *talker) Stuck() string            { return "a word" }
func (a *talker) Operations() []checker.Op { return nil }

// word returns the n-th word. It has 500 bytes and differs from every other word.
func word(n uint64) string {
	var b strings.Builder
	for i := range uint64(25) {
		fmt.Fprintf(&b, "%020d", sim.Mix(n, i))
	}
	return b.String()
}

func (a *talker) say() {
	if a.closed {
		return
	}
	if a.node == 0 {
		a.node = 1 + env.NodeID(a.next%3)
	}
	a.next++
	said, over := word(a.next), false
	once := func(r engine.ProposeResponse) {
		if over {
			return
		}
		over = true
		a.pending--
		if a.node = r.Leader; r.Err == engine.None {
			a.acked = append(a.acked, said)
			if n, _ := binary.Uvarint(r.Result.Data); n != 1 {
				panic("a word that was said once was answered with another count")
			}
		}
	}
	a.pending++
	a.w.Call(0, a.node, 600, func(node *engine.Node, reply func(int, func())) {
		node.Propose(1, []byte(said), time.Second, func(r engine.ProposeResponse) {
			reply(64, func() { once(r) })
		})
	}, func(error) { once(engine.ProposeResponse{Err: engine.RequestTimedOut}) })
	a.w.Scheduler().After(2*time.Second, func() { once(engine.ProposeResponse{Err: engine.RequestTimedOut}) })
	a.w.Scheduler().After(25*time.Millisecond, a.say)
}

// Judge checks that the state has each acknowledged word, and that it has no word twice.
func (a *talker) Judge() (found []checker.Violation) {
	bad := func(format string, args ...any) {
		found = append(found, checker.Violation{Oracle: "tally", Message: fmt.Sprintf(format, args...)})
	}
	for i, m := range a.w.Machines(1) {
		words := m.(*memstate.Machine[*tally]).State().words
		for _, said := range a.acked {
			if words[said] != 1 {
				bad("machine %d has word %.20s... %d times", i, said, words[said])
			}
		}
		for said, n := range words {
			if n != 1 {
				bad("machine %d has word %.20s... %d times", i, said, n)
			}
		}
	}
	return found
}

// TestAClusterOfStates runs simulated clusters in which each partition keeps a tally of words
// instead of a log. No word may be lost or counted twice, whatever faults there are. For some kinds
// of faults there is a list of probes, which are situations that the faults should cause. Each of
// them must occur in the run of at least one seed.
func TestAClusterOfStates(t *testing.T) {
	shorttest.Skip(t)
	at := func(seconds float64) int64 { return int64(seconds * float64(time.Second)) }
	for name, c := range map[string]struct {
		faults func(seed uint64) []cluster.Fault
		change func(s *cluster.Schedule)
		probes []string
	}{
		"power": {
			faults: func(seed uint64) []cluster.Fault {
				return []cluster.Fault{
					{AtNs: at(2), ForNs: at(0.5), Kind: cluster.PowerLoss, Role: schedule.RoleLeader, Mode: "any"},
					{AtNs: at(4), ForNs: at(0.5), Kind: cluster.PowerLoss, Nodes: []uint64{1, 2, 3}, Mode: "any"},
					{AtNs: at(4.1), ForNs: at(0.5), Kind: cluster.PowerLoss, Nodes: []uint64{1 + seed%3}, On: "recovery-io", Nth: int(seed % 20), Mode: "any"},
				}
			},
		},
		"snapshot": {
			faults: func(seed uint64) []cluster.Fault {
				away := []uint64{1 + seed%3}
				return []cluster.Fault{
					{AtNs: at(1), ForNs: at(5), Kind: cluster.Crash, Nodes: away},
					{AtNs: at(6.5), ForNs: at(0.2), Kind: cluster.PowerLoss, Nodes: away, Mode: "any"},
				}
			},
			probes: []string{"storage/snapshot-installed", "storage/snapshot-under-load"},
		},
		"rot": {
			faults: func(seed uint64) (faults []cluster.Fault) {
				struck := []uint64{1 + seed%3}
				for i := range 20 {
					faults = append(faults, cluster.Fault{AtNs: at(1.5 + float64(i)/5), Kind: cluster.Rot, Nodes: struck, Area: schedule.AreaCheckpoint, Sectors: 8})
				}
				// Even seeds damage one file of the checkpoint, and odd seeds damage both.
				for i := range int64(1 + 7*(seed%2)) {
					faults = append(faults, cluster.Fault{AtNs: at(6) + i, Kind: cluster.Rot, Nodes: struck, Area: schedule.AreaCheckpoint})
				}
				return append(faults, cluster.Fault{AtNs: at(6) + 9, ForNs: at(0.5), Kind: cluster.Crash, Nodes: struck})
			},
			change: func(s *cluster.Schedule) { s.Engine.CheckpointBytes = 1 << 20 },
			probes: []string{"storage/checkpoint-rebuilt", "storage/replica-replaced-after-rot"},
		},
		"lost disk": {
			faults: func(seed uint64) []cluster.Fault {
				return []cluster.Fault{{AtNs: at(3), ForNs: at(0.5), Kind: cluster.LostDisk, Nodes: []uint64{1 + seed%3}}}
			},
			probes: []string{"damage/disk-lost", "storage/replica-replaced-after-lost-disk"},
		},
		"full disk": {
			faults: func(seed uint64) []cluster.Fault {
				return []cluster.Fault{
					{AtNs: at(2), ForNs: at(2), Kind: cluster.FullDisk, Nodes: []uint64{1 + seed%3}},
					{AtNs: at(5), ForNs: at(1), Kind: cluster.FullDisk, Role: schedule.RoleLeader},
				}
			},
		},
	} {
		reached := map[string]uint64{}
		for seed := range uint64(envtest.Cases(3, 6)) {
			s := cluster.Defaults(seed)
			s.DurationNs = at(9)
			s.Engine.JournalFileBytes, s.Engine.JournalRetainBytes = 16<<10, 32<<10
			s.Engine.CheckpointBytes, s.Engine.ChunkBytes, s.Engine.ScrubBytesPerSecond = 4<<10, 2<<10, 1<<20
			s.Engine.MaxBatchBytes, s.Engine.SegmentBytes, s.Engine.LogTailBytes = 2<<10, 8<<10, 8<<10
			s.Faults = c.faults(seed)
			if c.change != nil {
				c.change(&s)
			}
			var load *talker
			run := func() *cluster.Result {
				r, err := cluster.Run(s, cluster.Options{
					NewMachine:  newMachine,
					NewWorkload: func(w cluster.World) cluster.Workload { load = &talker{w: w}; return load },
				})
				if err != nil {
					t.Fatal(err)
				}
				return r
			}
			r := run()
			for _, v := range r.Violations {
				t.Errorf("%s, seed %d: %v", name, seed, v)
			}
			if load == nil || len(load.acked) < 100 || r.Counters["checkpoints"] == 0 {
				t.Fatalf("%s, seed %d: %+v, %d checkpoints taken", name, seed, load, r.Counters["checkpoints"])
			}
			for probe, n := range r.Probes {
				reached[probe] += n
			}
			if seed == 0 {
				if again := run(); again.Hash != r.Hash {
					t.Errorf("%s: two hashes", name)
				}
			}
		}
		for _, probe := range c.probes {
			if reached[probe] == 0 {
				t.Errorf("%s: never came to %s", name, probe)
			}
		}
	}
}
