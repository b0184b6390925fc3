package engine

import (
	"errors"
	"fmt"
	"slices"

	"github.com/lockstep-log/lockstep/engine/wal"
)

// State is the state of a replica, as Metadata shows it.
type State string

// These are the states of a replica. A replica can stay in StateServing, StateFenced or StateDiffers
// for ever. It leaves every other state by itself, once other nodes answer and the disk has room.
const (
	StateOpening   State = "opening"
	StateServing   State = "serving"
	StateRepairing State = "repairing" // the log opens only after damaged files are replaced
	StateAsking    State = "asking"    // the replica asks its group for a new replica id
	StateAdopting  State = "adopting"  // the replica starts again under its new replica id
	StateFenced    State = "fenced"    // the replica is out of service
	StateDiffers   State = "differs"   // the replicas differ, and wait for Node.ChooseReplica
)

// phase is the state of a partition on this node, in more detail than State. The section "Damage"
// of the package documentation describes the states.
type phase uint8

const (
	phaseNew       phase = iota // the log has not been built yet
	phaseOpening                // the log is being opened, or will be opened again later
	phaseServing                // the log is open
	phaseRepairing              // the log opens only after damaged files are replaced
	phaseFenced                 // out of service; a replicated partition may come back: see replace
	phaseAsking                 // the replica asks its group for a fresh id
	phaseAdopting               // the replica has a fresh id, which is being written to the journal
	phaseAbandoned              // out of service until the process ends
	phaseDiffers                // out of service until an operator has chosen one of the replicas
)

// nextPhases lists for each phase the phases that may follow it. phaseOpening may follow itself,
// because a partition may get another reason why it cannot be served yet.
var nextPhases = [...][]phase{
	phaseNew:       {phaseOpening},
	phaseOpening:   {phaseOpening, phaseServing, phaseRepairing, phaseFenced, phaseDiffers},
	phaseServing:   {phaseOpening, phaseFenced, phaseDiffers},
	phaseRepairing: {phaseOpening, phaseFenced},
	phaseFenced:    {phaseOpening, phaseAsking, phaseAbandoned},
	phaseAsking:    {phaseAdopting},
	phaseAdopting:  {phaseOpening},
	phaseAbandoned: {},
	phaseDiffers:   {phaseOpening, phaseFenced},
}

// state returns the State that Node.Metadata reports for a replica in this phase.
func (f phase) state() State {
	switch f {
	case phaseNew:
		return ""
	case phaseAbandoned:
		return StateFenced
	default:
		return State(f.String())
	}
}

func (f phase) String() string {
	return [...]string{
		"new", string(StateOpening), string(StateServing), string(StateRepairing), string(StateFenced),
		string(StateAsking), string(StateAdopting), "abandoned", string(StateDiffers),
	}[f]
}

// enter changes the phase. If the partition cannot be served in the new phase, the parameter `why`
// gives the reason. Otherwise it is nil.
func (p *partition) enter(next phase, why error) {
	if !slices.Contains(nextPhases[p.phase], next) && p.misstep == nil {
		p.misstep = fmt.Errorf("its phase changed from %v to %v", p.phase, next)
	}
	p.phase, p.why = next, why
}

// valid returns an error if the state of the partition breaks one of these rules, which is always a
// bug:
//
//  1. The phase changes only as nextPhases allows.
//  2. While a partition serves, it has a log or another state machine, and partition.why is nil.
//  3. While a partition is out of service, partition.why has the reason, and no client waits for
//     its records.
//  4. While a request for a fresh replica id is pending, the phase is phaseAsking, and the task
//     that replaces the replica is running.
func (p *partition) valid() error {
	out := p.phase >= phaseFenced
	switch {
	case p.misstep != nil:
		return p.misstep
	case p.phase == phaseServing && p.why != nil:
		return fmt.Errorf("it serves although %w", p.why)
	case p.phase == phaseServing && p.machine == nil && p.log == nil:
		return errors.New("it serves without a log")
	case out && p.why == nil:
		return errors.New("it is out of service without a reason")
	case out && len(p.fetches.waiting)+len(p.fetches.reading)+len(p.early) > 0:
		return errors.New("requests wait although it is out of service")
	case p.replacement.request != nil && (p.phase != phaseAsking || !p.replacement.running):
		return errors.New("it asks for a fresh replica id without being replaced")
	}
	return nil
}

// checkParts checks the invariants of the partition's replica and of its log.
func (p *partition) checkParts() (err error) {
	if p.replica != nil {
		err = p.replica.Check()
	}
	if log, ok := p.machine.(*wal.Log); ok && err == nil {
		return log.Check()
	}
	return err
}

// Check returns an error if the state of the node contradicts itself, which is a bug of the engine. It checks the invariants
// of the journal, the transfers, the table of peers, the replicas and their logs. It is a hook for tests, which the
// simulator calls often.
func (n *Node) Check() error {
	if err := n.readiness.Check(); err != nil {
		return fmt.Errorf("engine: %w", err)
	}
	if n.Ready() {
		if err := errors.Join(n.journal.Check(), n.ship.Check(), n.peers.Check()); err != nil {
			return err
		}
	}
	for p := range n.hosted() {
		if err := errors.Join(p.valid(), p.checkParts()); err != nil {
			return fmt.Errorf("engine: group %d is invalid: %w", p.spec.Group, err)
		}
	}
	return nil
}
