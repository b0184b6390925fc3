// Stuck is a sim with a state machine that panics for some seeds and never returns for others, unless
// the environment variable HARMLESS is set.
package main

import (
	"encoding/binary"
	"os"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/memstate"
	"github.com/lockstep-log/lockstep/scenarios"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cli"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/explore"
	"github.com/lockstep-log/lockstep/sim/requests"
)

// seed is the seed of the current run.
var seed uint64

// sum is a state that adds numbers.
type sum struct{ n uint64 }

func (s *sum) Save(dst []byte) []byte { return binary.BigEndian.AppendUint64(dst, s.n) }
func (s *sum) Load(b []byte) error    { s.n = binary.BigEndian.Uint64(b); return nil }
func (s *sum) Fingerprint() uint64    { return s.n }

func (s *sum) Apply(e machine.Entry) machine.Result {
	if s.n += uint64(len(e.Data)); s.n > 15 && os.Getenv("HARMLESS") == "" {
		s.fail()
	}
	return machine.Result{}
}

func (s *sum) fail() {
	switch seed {
	case 2:
		panic("the sum is too large")
	case 3:
		for s.n > 0 {
		}
	case 4:
		<-make(chan bool)
	}
}

type request struct{}

func load() func(cluster.World) cluster.Workload {
	return requests.Load(requests.Service[int, request]{
		Next: func(*sim.Rand, int) request { return request{} },
		Serve: func(n *engine.Node, g env.GroupID, _ request, done func(engine.ProposeResponse)) {
			n.Propose(g, []byte{1}, time.Second, done)
		},
		Model:     func(n int, _ request) (int, machine.Result) { return n, machine.Result{} },
		Key:       func(request) string { return "" },
		Partition: func(request, int) int { return 0 },
		Command:   func(request) []byte { return []byte{1} },
		ReadOnly:  func(request) bool { return false },
	})
}

func main() {
	quiet := scenarios.Scenario{Name: "stuck", About: "some seeds break the state machine", Schedule: func(n uint64) cluster.Schedule {
		s := cluster.Defaults(n)
		s.Scenario, s.DurationNs = "stuck", int64(4*time.Second)
		return s
	}}
	os.Exit(cli.Main(explore.Registry{
		Scenarios:  []scenarios.Scenario{quiet},
		Standstill: 2 * time.Second,
		Options: cluster.Options{
			NewMachine: func(s engine.MachineSpec) machine.StateMachine {
				return memstate.New(s.Env, s.Tasks, memstate.Config[*sum]{Dir: s.Dir, New: func() *sum { return &sum{} }}, s.Fail)
			},
			NewWorkload: func(w cluster.World) cluster.Workload {
				seed = w.Scheduler().Seed()
				return load()(w)
			},
		},
	}))
}
