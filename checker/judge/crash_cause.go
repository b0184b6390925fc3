package judge

import (
	"errors"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/journal"
	"github.com/lockstep-log/lockstep/engine/replica"
	"github.com/lockstep-log/lockstep/engine/wal"
	"github.com/lockstep-log/lockstep/internal/stack"
)

// cause is a set of reasons for which a node may stop itself, fence a replica or refuse a command. An error can
// have several, such as damage that a failed read has shown.
type cause uint16

// byBug is the empty set, so no excuse matches it.
const byBug cause = 0

const (
	byDamage        cause = 1 << iota // stored data is wrong or missing
	byMissingFile                     // a file does not exist
	byNoFiles                         // a state machine has no directory or no checkpoint
	byDiskError                       // a read, a write or a sync has failed
	byNoRoom                          // the disk is full
	byForeignDisk                     // the files are those of another node
	byOldCopy                         // other nodes know a later state of the disk
	byContradiction                   // the leader has committed other entries
	byRemoval                         // the group has removed the replica
	byNoID                            // the disk has no replica of the group yet
)

var causeErrors = []struct {
	cause  cause
	errors []error
}{
	{byDamage, []error{journal.ErrDamaged, journal.ErrNotFormatted, wal.ErrDamaged, wal.ErrNotFormatted, wal.ErrUnread, replica.ErrDamaged}},
	{byMissingFile, []error{env.ErrNotExist}},
	{byDiskError, []error{env.ErrIO}},
	{byNoRoom, []error{env.ErrNoSpace}},
	{byForeignDisk, []error{journal.ErrForeign}},
	{byOldCopy, []error{engine.ErrOutdated}},
	{byContradiction, []error{replica.ErrContradiction}},
	{byRemoval, []error{replica.ErrRemoved}},
	{byNoID, []error{journal.ErrBlank}},
}

// causeOf returns the causes of an error. An unknown error is a bug. So is a panic or a failed assertion, whatever
// wraps it.
func causeOf(err error) (all cause) {
	if isBug(err) {
		return byBug
	}
	for _, known := range causeErrors {
		if slices.ContainsFunc(known.errors, func(target error) bool { return errors.Is(err, target) }) {
			all |= known.cause
		}
	}
	// The journal stores only the text of a fence, and gives it to the next process as damage.
	says := func(target error) bool { return strings.Contains(err.Error(), target.Error()) }
	if all.has(byDamage) && (says(wal.ErrNotFormatted) || says(wal.ErrNoCheckpoint)) {
		all |= byNoFiles
	}
	if errors.Is(err, journal.ErrDamaged) && says(engine.ErrOutdated) {
		return byOldCopy
	}
	return all
}

// isBug reports whether a panic or a failed assertion has caused an error.
func isBug(err error) bool {
	return errors.As(err, new(*stack.Panic)) || errors.Is(err, replica.ErrPhase)
}

func (c cause) has(anyOf cause) bool { return c&anyOf != 0 }
