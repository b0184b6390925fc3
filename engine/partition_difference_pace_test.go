package engine_test

import (
	"encoding/binary"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/memstate"
)

// commandCount is a state that counts its commands.
type commandCount struct{ n uint64 }

func (c *commandCount) Apply(machine.Entry) machine.Result { c.n++; return machine.Result{} }
func (c *commandCount) Save(dst []byte) []byte             { return binary.AppendUvarint(dst, c.n) }
func (c *commandCount) Load(b []byte) error                { c.n, _ = binary.Uvarint(b); return nil }
func (c *commandCount) Fingerprint() uint64                { return c.n }

// slowDigests is a state machine whose digests take slowDigest. It counts them.
type slowDigests struct {
	*memstate.Machine[*commandCount]
	clock   env.Clock
	digests *int
}

const slowDigest = 10 * time.Millisecond

func (m slowDigests) Digest(done func(machine.Digest)) {
	*m.digests++
	m.Machine.Digest(func(d machine.Digest) { m.clock.AfterFunc(slowDigest, func() { done(d) }) })
}

func TestTheStatesOfANodeShareTheTimeForDigests(t *testing.T) {
	const states, lasts = 8, 40 * time.Second
	digests := map[string]*int{} // on node 1, by the directory of the state
	w, _ := topicT(t, false, func(c *engine.Config) {
		partitions(c, states)
		node := c.Node
		c.NewMachine = func(s engine.MachineSpec) machine.StateMachine {
			count := new(int)
			if node == 1 {
				digests[s.Dir] = count
			}
			config := memstate.Config[*commandCount]{Dir: s.Dir, New: func() *commandCount { return &commandCount{} }}
			return slowDigests{memstate.New(s.Env, s.Tasks, config, s.Fail), s.Env.Clock, count}
		}
	})
	w.sleep(10 * time.Second)
	for _, count := range digests {
		*count = 0
	}
	h := w.nodes[0]
	for range lasts / time.Second {
		for g := range env.GroupID(states) {
			h.do(func() { h.node.Execute(g+1, []byte{1}, time.Second, func(engine.ProposeResponse) {}) })
		}
		w.sleep(time.Second)
	}
	var took time.Duration
	for dir, count := range digests {
		if took += time.Duration(*count) * slowDigest; *count < 3 {
			t.Errorf("%s was compared %d times", dir, *count)
		}
	}
	if len(digests) != states || took > lasts*3/200 {
		t.Errorf("the digests of %d states took %v of %v", len(digests), took, lasts)
	}
}
