package lockstep

import (
	"github.com/lockstep-log/lockstep/internal/embedded"
	"github.com/lockstep-log/lockstep/internal/replicated"
)

var (
	// ErrOutcomeUnknown means that a command may have been applied, or may still be. This happens if a node
	// fails, or if the context ends, after the command was sent.
	ErrOutcomeUnknown = embedded.ErrOutcomeUnknown

	// ErrForgotten means that ProposeOnce has repeated a command whose id or result the state does not remember. The
	// repetition was not applied, and another call does not help: read the state instead. It always comes with ErrOutcomeUnknown.
	ErrForgotten = replicated.ErrForgotten

	// ErrIDReused means that ProposeOnce has not applied a command, because its id was used for another one.
	ErrIDReused = replicated.ErrIDReused

	// ErrCopiesDiffer means that a state has stopped, because the nodes have found that their copies of it differ, for
	// example since Apply reads a clock. It takes no requests until an operator has chosen one copy with "adapter
	// partition choose". The request has had no effect, unless the error is also ErrOutcomeUnknown.
	ErrCopiesDiffer = embedded.ErrCopiesDiffer

	// ErrStopped means that the node was stopped. The request has had no effect, unless the error is also
	// ErrOutcomeUnknown.
	ErrStopped = embedded.ErrStopped

	// ErrTooLarge means that a command is larger than Tuning.MaxBatchBytes. It was not applied.
	ErrTooLarge = embedded.ErrTooLarge
)

// ErrCannotServe means that the program cannot serve a state of its node: Apply has panicked, or the program cannot read
// the state or a command, or its Config does not fit the cluster. Start and Wait return it together with the reason.
var ErrCannotServe = embedded.ErrCannotServe

// ErrUnreadable means that a command was not proposed, because the program of some node could not read it. During an
// upgrade, this is so for a command that uses a new field, until all nodes run the new program.
var ErrUnreadable = replicated.ErrUnreadable
