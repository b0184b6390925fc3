package wal

import "errors"

// Errors of the log's files, to be matched with errors.Is. A returned error also names the file and
// says what is wrong with it.
var (
	// ErrNotFormatted means that the directory has no checkpoint. Open never creates an empty log;
	// only Format and Reformat do.
	ErrNotFormatted = errors.New("log is not formatted")
	// ErrFormatted means that Format found a log.
	ErrFormatted = errors.New("log is formatted already")
	// ErrUnread means that the disk returned an error instead of a file's content. The file may be
	// good, and another process may be able to read it.
	ErrUnread = errors.New("log cannot be read")
	// ErrDamaged means that bytes are missing or wrong although they were written and synced.
	ErrDamaged = errors.New("log is damaged")
	// ErrNoCheckpoint comes with ErrDamaged if the directory has segments, but no file of a checkpoint.
	ErrNoCheckpoint = errors.New("segments and no checkpoint")
	// ErrVersion means that another version of the program wrote the checkpoint, and this program
	// cannot read its format.
	ErrVersion = errors.New("log was written by another version")
	// ErrForeign means that the directory belongs to another kind of state machine. Nothing was lost:
	// the node was started by the wrong program.
	ErrForeign = errors.New("the files are not those of a log, but of another kind of state machine")
	// ErrOffsetOutOfRange means that the offset is below the log start offset or above the log end
	// offset.
	ErrOffsetOutOfRange = errors.New("offset is out of range")
	// ErrReplaced means that a snapshot replaced the log during the read. The caller should
	// read again.
	ErrReplaced = errors.New("log was replaced by a snapshot")
	// ErrCompacting means that committed records cannot be read until this replica has written its
	// compacted segments.
	ErrCompacting = errors.New("segments are being compacted")
	// ErrStopped means that a write or a sync has failed, or that the log was closed.
	ErrStopped = errors.New("log has stopped")
	// ErrDeadline means that a search has not ended before its deadline.
	ErrDeadline = errors.New("search has taken too long")
	// ErrSnapshot means that a snapshot cannot be installed. The log is unchanged.
	ErrSnapshot = errors.New("snapshot was refused")
)

// Errors of rejected commands. They depend only on the log's state and the entry, so every
// replica rejects the same commands. An invalid record batch is rejected with an error of
// package record.
var (
	ErrUnknownCommand = errors.New("unknown command")
	ErrSettings       = errors.New("invalid log settings")
	ErrTrim           = errors.New("invalid trim")
	ErrCompaction     = errors.New("invalid or outdated command of a compaction")
	ErrTransaction    = errors.New("invalid command of a transaction")
	ErrLogFull        = errors.New("log is full") // the next offset or term does not fit its field
)
