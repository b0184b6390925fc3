package replica

import (
	"errors"
	"fmt"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/internal/panics"
	"github.com/lockstep-log/lockstep/internal/stack"
)

// lifecycle is the state of a replica from New to its end.
type lifecycle struct {
	stage   stage
	fenced  error // why the replica was fenced; nil if it never was
	illegal error // error about the first illegal change of a phase
}

// stage is a part of a replica's life. A replica only moves to later stages, and may skip some.
type stage uint8

const (
	created stage = iota // Recover has not succeeded yet
	serving              // raft runs
	leaving              // raft runs, although the group has removed the replica (removal.go)
	retired              // out of service without an error; may still make a checkpoint
	fenced               // out of service for good, because of an error
	// killed means that the process has ended, or that the node replaces this object by a new one.
	// No request is answered.
	killed
)

func (s stage) mayBecome(next phase) bool { return next.(stage) > s }

func (s stage) String() string {
	return [...]string{"created", "serving", "leaving", "retired", "fenced", "killed"}[s]
}

// ErrPhase marks the error of a replica that was fenced because its own state was contradictory.
// That is always a bug of this package; a damaged disk cannot cause it.
var ErrPhase = errors.New("replica: contradictory state")

// phase is a state that has a limited set of legal changes. The types stage, activity, machineTask
// and installPhase implement it.
type phase interface {
	fmt.Stringer
	// mayBecome reports whether the change to the phase `next` is legal. The dynamic type of `next`
	// is always that of the receiver.
	mayBecome(next phase) bool
}

// become changes a phase of the replica, even if the change is illegal. After an illegal change,
// validPhases returns an error.
func become[P interface {
	comparable
	phase
}](r *Replica, at *P, next P) {
	if *at != next && !(*at).mayBecome(next) && r.life.illegal == nil {
		r.life.illegal = fmt.Errorf("%w: %v became %v", ErrPhase, *at, next)
	}
	*at = next
}

// validPhases returns an error if the phases of the replica contradict each other, or if there was an
// illegal change of a phase. It must return nil at the end of each Flush.
func (r *Replica) validPhases() error {
	s, in := r.life.stage, &r.install
	runs := s == serving || s == leaving
	switch {
	case r.life.illegal != nil:
		return r.life.illegal
	case runs != (r.rn != nil):
		return fmt.Errorf("%w: stage %v, raft running: %v", ErrPhase, s, r.rn != nil)
	case s == fenced && r.life.fenced == nil:
		return fmt.Errorf("%w: fenced without a reason", ErrPhase)
	case r.Quiescent() && (s != serving || in.phase != noSnapshot):
		return fmt.Errorf("%w: quiescent in stage %v with %v", ErrPhase, s, in.phase)
	case (in.phase >= staged) != (in.files != nil):
		return fmt.Errorf("%w: %v, files present: %v", ErrPhase, in.phase, in.files != nil)
	case r.checkpoints.task == restoring && in.phase != installing:
		return fmt.Errorf("%w: the machine is restoring, but the replica has %v", ErrPhase, in.phase)
	}
	return nil
}

// check fences the replica if validPhases returns an error, which is always a bug. The trace
// then contains this fencing, which makes a simulated run fail. So that no bug stays hidden,
// `check` fences even a replica that is already out of service. Later errors of the same replica
// are ignored.
func (r *Replica) check() {
	err := r.validPhases()
	if err == nil || errors.Is(r.life.fenced, ErrPhase) {
		return
	}
	before := r.life.stage
	r.life = lifecycle{stage: serving} // otherwise Fence would ignore a fenced or killed replica
	r.Fence(fmt.Errorf("group %d replica %d: %w", r.cfg.Group, r.cfg.Self, err))
	// A killed replica stays killed, because another replica may use its files.
	r.life.stage = max(r.life.stage, before)
}

// stopRaft drops the RawNode and moves the replica to the stage `next`, unless it is in a later
// stage already.
func (r *Replica) stopRaft(next stage) {
	r.rn, r.role, r.leader = nil, env.Follower, 0
	r.finishing = finishing{}
	r.withdrawUnsent()
	r.endExpectation()
	if next > r.life.stage {
		become(r, &r.life.stage, next)
	}
}

// Retire takes the replica out of service without an error. It answers all waiting requests. After
// that, the replica proposes, sends and applies nothing. The state machine may still make a
// checkpoint.
func (r *Replica) Retire() {
	r.endQuiescence()
	r.stopRaft(retired)
	r.leases.end()
	r.sendings.stopLeading(r)
	r.abandon(ErrNotLeader)
}

// Kill ends the replica in the same way as a crash of the process. Waiting requests are not
// answered.
func (r *Replica) Kill() {
	r.endQuiescence()
	r.endExpectation()
	r.rn = nil
	become(r, &r.life.stage, killed)
	r.proposals.queued, r.lent, r.waiters, r.reads = nil, lent{}, waiters{}, reads{}
}

// guard calls f, unless raft has stopped. If f panics, guard fences this replica, so that the node
// can continue with its other replicas.
func (r *Replica) guard(f func()) {
	if r.rn == nil {
		return
	}
	defer func() {
		if v := recover(); v != nil {
			r.Fence(fmt.Errorf("group %d replica %d: %w", r.cfg.Group, r.cfg.Self, stack.Recovered(v)))
		}
	}()
	f()
}

// Fence takes the replica out of service for good because of an error. Its RawNode is never used
// again, and all waiting requests are answered.
func (r *Replica) Fence(err error) {
	if r.life.fenced != nil || r.life.stage == killed {
		panics.Trace(r.env.Tracer, err)
		return
	}
	r.life.fenced = err
	r.stopRaft(fenced)
	r.leases.end()
	r.endQuiescence()
	r.trace(env.Event{Kind: env.EventFenced, Term: r.term, Text: err.Error(), Stack: stack.Of(err), Cause: err})
	r.sendings.stopLeading(r)
	r.abandon(r.outOfService())
	r.cfg.Host.Fenced(r, err)
}

// abandon answers all waiting requests with an error, because this replica cannot complete them.
func (r *Replica) abandon(err error) {
	r.lent = lent{}
	queued := r.takeQueued()
	for _, p := range queued {
		p.finish(Outcome{Err: err})
	}
	r.waiters.failAll(err)
	r.reads.failAll(err)
}

// State describes to users what a replica is doing.
type State uint8

// The states of a replica.
const (
	Serving    State = iota
	Installing       // stages or installs a snapshot
	Leaving          // removed, but votes until the group no longer needs it
	Fenced           // out of service for good; sends nothing
)

// String returns the name of the state.
func (s State) String() string {
	return [...]string{"serving", "installing", "leaving", "fenced"}[s&3]
}

// State returns what the replica is doing.
func (r *Replica) State() State {
	switch {
	case r.life.fenced != nil:
		return Fenced
	case r.life.stage == leaving:
		return Leaving
	case r.install.phase != noSnapshot:
		return Installing
	default:
		return Serving
	}
}
