package wire

import "strings"

// Control is a message between nodes that belongs to the engine, not to raft. Its values are pointers to the structs
// in the files control_*.go, and receivers tell them apart with a type switch.
//
// In all of them, From and To are replica ids, sizes and offsets are never negative, and a byte slice of a decoded
// message shares memory with the frame.
type Control interface {
	layout() layout
}

// Describe returns the name of a message's kind, and the name of its file if it has one.
func Describe(c Control) string {
	l := c.layout()
	return strings.TrimSpace(kindNames[l.kind] + " " + l.file)
}

// Code is the outcome that a control message reports.
type Code uint8

// These are the outcomes that a control message can report.
const (
	OK      Code = iota
	Gone         // the file does not exist, or is shorter than requested
	Damaged      // the bytes exist but could not be read intact
	Busy         // there are too many requests; try again later
	NotHere      // the node has no replica of the group, or the replica does not serve
	Failed       // the operation failed
	Full         // no space left on the disk
	codes        // one more than the last code
)

// String names the code.
func (c Code) String() string {
	if c >= codes {
		return "code?"
	}
	return [...]string{"ok", "gone", "damaged", "busy", "not here", "failed", "full"}[c]
}

// MaxFileBytes is the maximum length of a file name in a control message.
const MaxFileBytes = 128
