package engine

import (
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/memstate"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/wal"
)

// clusterState adapts the state of package metadata to the interface memstate.State, so that
// package memstate can make it durable.
type clusterState struct{ machine *metadata.Machine }

// newStateMachine makes the state machine of the metadata group. Its first state has no nodes,
// because each node registers itself later. So this state depends only on the cluster id, and is
// the same on all nodes even if their configurations differ.
func newStateMachine(cfg *Config, spec MachineSpec, onRepaired func(wal.Repaired)) machine.StateMachine {
	return memstate.New(spec.Env, spec.Tasks, memstate.Config[*clusterState]{
		Dir: spec.Dir, GoOnAfterDifference: true, // without the metadata, no operator could choose a replica
		New: func() *clusterState {
			s, err := metadata.New(metadata.Genesis{Cluster: cfg.Cluster})
			if err != nil {
				// This cannot happen, because Validate has checked the cluster id.
				panic("engine: the first state of the cluster: " + err.Error())
			}
			return &clusterState{metadata.NewMachine(s)}
		},
		OnRepaired: onRepaired,
	}, spec.Fail)
}

// stateOf returns the state that the metadata group's state machine has applied.
func stateOf(m machine.StateMachine) *metadata.State {
	return m.(*memstate.Machine[*clusterState]).State().machine.State()
}

// Apply implements memstate.State.
func (s *clusterState) Apply(e machine.Entry) machine.Result { return s.machine.Apply(e.Index, e.Data) }

// Save implements memstate.State.
func (s *clusterState) Save(dst []byte) []byte { return s.machine.Append(dst) }

// Load implements memstate.State.
func (s *clusterState) Load(b []byte) error { return s.machine.Restore(b) }

// Fingerprint implements memstate.State.
func (s *clusterState) Fingerprint() uint64 { return s.machine.Fingerprint() }

// firstSettings are the settings of every new log of a managed cluster. They are the same on every
// node and in every version of the program, so that all replicas of a log have equal segments. The
// log gets the settings of its topic later, by a command.
var firstSettings = wal.Settings{SegmentBytes: 64 << 20, IndexIntervalBytes: 4 << 10, MaxBatchBytes: 1 << 20, ProducerExpiryMs: 24 * 60 * 60 * 1000}
