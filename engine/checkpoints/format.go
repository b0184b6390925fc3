package checkpoints

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Record is a checkpoint in the format of its state machine. A Record must not change.
type Record interface {
	ID() uint64
	Bytes() []byte
}

// Format describes the checkpoint files of one kind of state machine: their names, and how to read
// them.
type Format[R Record] struct {
	// Suffix is part of each file name, after the id.
	Suffix string
	// Parse decodes a record. The result may use the memory of p. Each error wraps one of the errors
	// in the fields Damaged and Version.
	Parse func(p []byte) (R, error)
	// Supersedes is called if both files of a checkpoint are good but not equal. This happens if a
	// process ended while it overwrote the files with a newer record. Supersedes reports whether
	// record a has replaced record b. If neither has replaced the other, or if Supersedes is nil,
	// the checkpoint counts as damaged.
	Supersedes func(a, b R) bool
	// IsFormatted reports whether a record has the state of a newly formatted state machine, to
	// which no entry was applied yet.
	IsFormatted func(r R) bool
	// Again returns a record with another id and otherwise the same content.
	Again func(r R, id uint64) R

	// If Store.Read cannot use a checkpoint, it returns an error that wraps one of the following
	// errors.
	Damaged error // the file does not have the bytes that were written
	Unread  error // the disk returned an error instead of the file's content; the file may be good
	Version error // another version of the program wrote the file

	// Store.List returns an error that wraps Foreign if the directory belongs to another kind of
	// state machine.
	Foreign error
}

// These are the suffixes of all kinds of state machines that use this package. No two kinds may have
// the same suffix, because it shows which kind a directory belongs to.
const (
	LogSuffix   = ""       // package wal
	StateSuffix = ".state" // package memstate
)

// Temporary is the suffix that a file has while it is written.
const Temporary = ".tmp"

const (
	prefix     = "checkpoint-"
	copySuffix = ".b"
)

// Owns reports whether a file belongs to a checkpoint of any kind of state machine, finished or not.
func Owns(name string) bool { return strings.HasPrefix(name, prefix) }

// Files returns the names of a checkpoint's two files.
func (f *Format[R]) Files(id uint64) [2]string {
	name := fmt.Sprintf("%s%016x%s", prefix, id, f.Suffix)
	return [2]string{name, name + copySuffix}
}

// ID returns the id of the checkpoint that a file belongs to. ok is false if the file belongs to no
// checkpoint, or still has a temporary name.
func (f *Format[R]) ID(name string) (id uint64, ok bool) {
	digits, ok := strings.CutPrefix(name, prefix)
	if !ok {
		return 0, false
	}
	digits = strings.TrimSuffix(strings.TrimSuffix(digits, copySuffix), f.Suffix)
	id, err := strconv.ParseUint(digits, 16, 64)
	files := f.Files(id)
	return id, err == nil && (name == files[0] || name == files[1])
}

// isForeign reports whether the files contain a checkpoint of another kind of state machine.
func (f *Format[R]) isForeign(names []string) bool {
	for _, suffix := range []string{LogSuffix, StateSuffix} {
		other := Format[R]{Suffix: suffix}
		isOther := func(name string) bool { _, ok := other.ID(name); return ok }
		if suffix != f.Suffix && slices.ContainsFunc(names, isOther) {
			return true
		}
	}
	return false
}
