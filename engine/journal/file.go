package journal

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/lockstep-log/lockstep/engine/env"
)

// These are the prefixes of the names of the journal's files. A number follows the prefix. For a
// journal file it is the sequence number. For a spare, which is a file that is not in use yet, the
// number only makes the name unique.
const (
	filePrefix  = "j-"
	sparePrefix = "spare-"
)

// file is an open file of the journal, or a spare: a file that is prepared for later use.
type file struct {
	seq          uint64 // sequence number; 0 for a spare
	name         string // name with the directory, such as journal/j-0000000000000001
	handle       env.File
	size         int64
	prepared     int64 // size when the file was begun; appends rarely make it grow
	heldBack     int64 // length of the end that this process leaves unused; see startFraction
	resumes      bool  // Open has resumed the file, or has copied records into it
	incarnation  uint64
	headEnd      int64
	begin        int64         // offset after the head and the copied records, where appends begin
	oldest       uint64        // sequence number of the oldest needed file, as stored in the head
	unreadGroups []env.GroupID // groups with unreadable bytes; the head lacks their state
	end          int64         // end of the valid data; for the current file see writer.offset
	damaged      bool          // damage was found in the file; see repair.go
	damage       []damagedRange
	neededBy     []*group // groups that need this file and no older one; see Journal.listNeeds
	readers      int      // number of tasks that are reading the file; must be 0 to recycle it

	// process is the number of the process that has resumed the file, or 0. It is the sequence number that a new
	// file would have got, and stands for that in positions.
	process uint64

	// firstUse is the sequence number of the oldest journal file whose bytes this file may hold. It is 0
	// for the files that Open finds.
	firstUse  uint64
	zeroBytes int64 // length of the beginning of a spare that is known to hold only zeros
}

// number returns the highest number that the file has used up. The next file or process gets a higher one.
func (f *file) number() uint64 { return max(f.seq, f.process) }

// zeroed reports whether f is a spare that holds only zeros.
func (f *file) zeroed() bool { return f.zeroBytes > 0 && f.zeroBytes == f.size }

func fileName(dir string, seq uint64) string {
	return fmt.Sprintf("%s/%s%016x", dir, filePrefix, seq)
}

func spareName(dir string, n uint64) string {
	return fmt.Sprintf("%s/%s%016x", dir, sparePrefix, n)
}

// parseName returns the number that follows the prefix in the name of a file. The name is given
// without its directory.
func parseName(name, prefix string) (uint64, bool) {
	digits, ok := strings.CutPrefix(name, prefix)
	if !ok || len(digits) != 16 || strings.ToLower(digits) != digits {
		return 0, false
	}
	n, err := strconv.ParseUint(digits, 16, 64)
	return n, err == nil
}

// listing holds what is in the journal's directory: the numbers of the journal files, the numbers
// of the spares, and the names of all other files. Each list is in ascending order.
type listing struct {
	files  []uint64
	spares []uint64
	others []string
}

func sortNames(names []string) listing {
	var l listing
	for _, name := range names {
		if n, ok := parseName(name, filePrefix); ok {
			l.files = append(l.files, n)
		} else if n, ok := parseName(name, sparePrefix); ok {
			l.spares = append(l.spares, n)
		} else {
			l.others = append(l.others, name)
		}
	}
	// The numbers are in ascending order, because the disk lists names in order and the numbers
	// have a fixed width.
	return l
}
