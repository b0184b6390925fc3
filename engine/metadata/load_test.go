package metadata_test

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// mustLoad returns the state after it was encoded and decoded, which must not change it.
func mustLoad(t *testing.T, s *metadata.State) *metadata.State {
	t.Helper()
	b := s.Append(nil)
	again, err := metadata.Decode(b)
	if err != nil || !bytes.Equal(again.Append(nil), b) || dumpState(again) != dumpState(s) {
		t.Fatalf("the state does not load as it was: %v\n%s", err, dumpState(s))
	}
	return again
}

// TestWhateverIsCommittedLoads applies commands of every kind with some bytes changed, so that they have values that
// no client would send. A machine that is restored after every change must stay equal to one that never is.
func TestWhateverIsCommittedLoads(t *testing.T) {
	changed := map[byte]bool{}
	for seed := range uint64(60) {
		draw := rand.New(rand.NewPCG(seed, 0))
		c := newCluster(t, "", "", "", "")
		for range 6 { // the golden commands name the topic with the id 7, and the groups 2 and 3
			c.do(metadata.CreateTopic{Name: "u" + string(rune('a'+c.Counters().Topic)), Partitions: 1, Factor: 2})
		}
		c.do(metadata.CreateTopic{Name: "t", Partitions: 2, Factor: 1})
		kept := metadata.NewMachine(c.State)
		restored := metadata.NewMachine(c.State)
		for index := c.Version() + 1; index < 400; index++ {
			data := metadata.AppendCommand(nil, goldenCommands[draw.IntN(len(goldenCommands))].command)
			for range min(draw.IntN(3), len(data)-2) {
				data[2+draw.IntN(len(data)-2)] = byte(draw.IntN([]int{4, 10, 256}[draw.IntN(3)]))
			}
			before := kept.State()
			one := kept.Apply(index, data)
			other := restored.Apply(index, data)
			if !bytes.Equal(one.Data, other.Data) || kept.Fingerprint() != restored.Fingerprint() {
				t.Fatalf("seed %d: the machines differ after the command %x", seed, data)
			}
			if kept.State() != before {
				changed[data[1]] = true
				restored = metadata.NewMachine(mustLoad(t, kept.State()))
			}
		}
	}
	if len(changed) < 20 {
		t.Errorf("only commands of the kinds %v have changed a state", changed)
	}
}

// TestAMoveThatTriedManyNodesLoads makes a list of the state longer than any list in a command.
func TestAMoveThatTriedManyNodesLoads(t *testing.T) {
	c := newCluster(t, make([]string, 300)...)
	c.do(metadata.CreateTopic{Name: "t", Placement: [][]env.NodeID{{1}}})
	for n := range env.NodeID(300) {
		c.do(moveTo(2, n+1))
	}
	mustLoad(t, c.State)
}
