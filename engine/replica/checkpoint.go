package replica

import (
	"errors"
	"fmt"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
)

// checkpoints has the state that decides when the state machine makes its next checkpoint.
type checkpoints struct {
	task         machineTask
	due          bool          // a checkpoint will begin at the end of the next Flush
	appliedBytes int64         // size of the commands applied since the last checkpoint began
	retryAt      time.Duration // time at which a failed checkpoint is repeated; 0 if none failed
}

// machineTask is what the state machine does in the background. A state machine has only one such
// task at a time, and must not be closed before the task has ended.
type machineTask uint8

const (
	noTask machineTask = iota
	checkpointing
	restoring // installing a snapshot (snapshot_install.go)
)

func (t machineTask) mayBecome(next phase) bool { return t == noTask || next == noTask }

func (t machineTask) String() string {
	return [...]string{"no task", "checkpointing", "restoring"}[t]
}

// checkpointRetry is the time after which a failed checkpoint is repeated. Checkpoints usually fail
// because the disk is full.
const checkpointRetry = time.Second

// maybeCheckpoint starts a checkpoint if at least CheckpointBytes of commands were applied since
// the last one began.
func (r *Replica) maybeCheckpoint() {
	if r.checkpoints.appliedBytes >= r.cfg.CheckpointBytes && r.checkpoints.task == noTask {
		r.Checkpoint(func(error) {})
	}
}

// Checkpoint makes the applied state durable. It then informs the journal, which may drop older
// entries. If the state machine is busy with another task, `done` gets ErrOverloaded.
func (r *Replica) Checkpoint(done func(error)) {
	switch {
	case r.life.fenced != nil || r.life.stage == killed:
		done(ErrFenced)
		return
	case r.Busy():
		done(ErrOverloaded)
		return
	case r.install.phase == installing:
		done(nil) // the state machine has just installed a snapshot, so its state is durable
		return
	}
	become(r, &r.checkpoints.task, checkpointing)
	r.checkpoints.appliedBytes = 0
	ended, began := false, r.now()
	err := catchPanic(func() error {
		r.machine.Checkpoint(r.withStop(meta{r.insync.state, r.members}.encode()), func(c machine.Checkpoint, err error) {
			ended = true
			if err == nil && r.cfg.Checkpointed != nil {
				r.cfg.Checkpointed(r.now() - began)
			}
			r.checkpointed(c, err)
			if errors.Is(err, machine.ErrBroken) {
				r.Fence(fmt.Errorf("group %d replica %d: checkpoint: %w", r.cfg.Group, r.cfg.Self, err))
			}
			done(err)
		})
		return nil
	})
	if err == nil {
		return
	}
	r.Fence(fmt.Errorf("group %d replica %d: checkpoint: %w", r.cfg.Group, r.cfg.Self, err))
	if !ended {
		done(err)
	}
}

func (r *Replica) checkpointed(c machine.Checkpoint, err error) {
	become(r, &r.checkpoints.task, noTask)
	if err == nil && r.life.stage != killed {
		r.trace(env.Event{Kind: env.EventCheckpoint, Index: c.Index, Term: c.Term})
		r.cfg.Journal.Checkpointed(r.cfg.Group, c.ID, c.Index, c.Term)
	}
	if err != nil && r.checkpoints.retryAt == 0 {
		r.checkpoints.retryAt = r.now() + checkpointRetry
	}
	if err == nil && r.checkpoints.appliedBytes >= r.cfg.CheckpointBytes {
		r.checkpoints.due = true // enough was applied meanwhile, and perhaps nothing follows
	}
	if r.checkpoints.due || r.install.phase == staged && r.rn != nil {
		r.requestFlush() // Flush starts the waiting checkpoint or installation
	}
}
