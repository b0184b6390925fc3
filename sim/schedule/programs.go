package schedule

import (
	"errors"
	"fmt"
	"slices"
)

// MaxMachines is how many machines that may fail a run of programs can have.
const MaxMachines = 64

// MaxWholeClients is how many clients a run of whole programs can have. Their addresses differ only in the last byte.
const MaxWholeClients = 254

// TriggersOfPrograms has the values of Fault.On whose events occur in any program.
var TriggersOfPrograms = []string{OnTime, OnWrite, OnStart, OnSync, OnIO}

// KindsForClients has the faults of the network that Fault.Clients extends to the clients of programs.
var KindsForClients = []string{Partition, OneWay, Flap, Reset, Silence, Clog, Degrade, DNSOutage, IdleTimeout}

// ForPrograms returns the schedule without the fields that only the engine uses. It gives programs the same run.
func (s Schedule) ForPrograms() Schedule {
	engine := Engine{TurnNs: s.Engine.TurnNs} // the world uses TurnNs and RestartNs for any guest
	if s.Engine.RestartNs != Defaults(0).Engine.RestartNs {
		engine.RestartNs = s.Engine.RestartNs
	}
	return Schedule{
		Version: s.Version, Seed: s.Seed, Scenario: s.Scenario, Programs: true,
		Nodes: s.Nodes, DurationNs: s.DurationNs, HealNs: s.HealNs, MaxEvents: s.MaxEvents, Settings: s.Settings, Digests: s.Digests, Shrunk: s.Shrunk,
		Network: s.Network, Disk: s.Disk, Clock: s.Clock, Locks: s.Locks, Date: s.Date, SyncedNs: s.SyncedNs,
		Engine: engine, Workload: WorkloadSpec{Clients: s.Workload.Clients}, Faults: s.Faults,
		Failure: s.Failure, ClientSeed: s.ClientSeed,
	}
}

// prepareForPrograms returns an error for a fault that cannot strike programs. It removes what only a cluster of the
// engine has.
func (s *Schedule) prepareForPrograms(possible func(*Kind) bool) error {
	s.Managed, s.Joiners, s.Unreplicated, s.Racks, s.TopicSettings = false, 0, 0, nil, nil
	load := Defaults(s.Seed).Workload
	load.Clients = s.Workload.Clients
	s.Workload = load
	for i := range s.Faults {
		switch f := &s.Faults[i]; {
		case !possible(KindOf(f.Kind)) && KindOf(f.Kind).mostlyWhole():
			return onlyForWhole(i, f)
		case !possible(KindOf(f.Kind)):
			return fmt.Errorf("schedule: faults[%d].kind: %q is only for the nodes of a Lockstep cluster", i, f.Kind)
		case len(f.Nodes) == 0 && f.Role != RoleAll && (f.Role != "" || !f.AtStep()):
			return fmt.Errorf("schedule: faults[%d].nodes: programs have no roles, so name the machines", i)
		case len(f.Nodes) > 0 && slices.Max(f.Nodes) > uint64(s.Nodes):
			return fmt.Errorf("schedule: faults[%d].nodes: there is no machine %d, because programs have no joiners", i, slices.Max(f.Nodes))
		}
	}
	return nil
}

// refuseWhatIsForPrograms returns an error if a run of the engine's nodes cannot do what the schedule says.
func (s *Schedule) refuseWhatIsForPrograms() error {
	if s.Programs {
		return errors.New("schedule: programs: the engine cannot run a schedule of programs; give it to their test, or add their cluster file to the command")
	}
	if s.Nodes > maxNodes {
		return fmt.Errorf("schedule: nodes: %d is not within 1 to %d; only programs can have more, see docs/simulate/simulating.md", s.Nodes, maxNodes)
	}
	for i := range s.Faults {
		switch f := &s.Faults[i]; {
		case KindOf(f.Kind).Runs == Programs:
			return fmt.Errorf("schedule: faults[%d].kind: %q is only for the connections of programs, see docs/simulate/simulating.md", i, f.Kind)
		case KindOf(f.Kind).mostlyWhole():
			return onlyForWhole(i, f)
		case f.On == OnLog || f.AtStep():
			return fmt.Errorf("schedule: faults[%d].on: %q is only for whole programs, so the command needs their cluster file", i, f.On)
		case f.Area == AreaAnyKind:
			return fmt.Errorf("schedule: faults[%d].area: %q is only for programs; for nodes, name the kind of file, such as %q", i, f.Area, AreaJournal)
		case f.HoldsSyncs:
			return fmt.Errorf("schedule: faults[%d].holdsSyncs: this is only for programs, see docs/simulate/simulating.md; for nodes, add the fault %q", i, StallDisk)
		}
	}
	return nil
}
