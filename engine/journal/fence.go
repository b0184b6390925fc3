package journal

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/engine/env"
)

// maxUnreadFiles limits the files that the journal keeps only because the disk cannot read some
// bytes of a group. It counts only files that were begun after the read failed. If there are too
// many, the groups with unreadable bytes are fenced for good.
const maxUnreadFiles = 16

// fence fences a group whose records are incomplete, because its replica may have lost an entry or
// a vote.
//
// If the disk could not read some records, they may still be correct. The fence then ends with the
// process, and the next process tries to read the records again. For this purpose, the journal
// keeps all of its files (see keepUnread).
//
// If the group is fenced already, the first fence and its reason remain. There is one exception: a
// permanent fence replaces a fence that would end with the process.
func (g *group) fence(err error) {
	d, ok := errors.AsType[*DamageError](err)
	unread := ok && d.unread
	if g.fenced == nil || g.unread && !unread {
		g.fenced, g.unread = err, unread
	}
}

// keepUnread keeps all files while some group has bytes that the disk cannot read. To do so, it
// lowers h.oldest, the sequence number of the oldest file to keep. But if this would keep too many
// files, or if the journal has become too large, keepUnread permanently fences the groups with
// unreadable bytes instead.
func (j *Journal) keepUnread(h *head) {
	kept := 0
	// Count the files that were begun after a read error and are kept only because of it. They are
	// older than h.oldest, the oldest file that is kept for another reason.
	for _, f := range j.files {
		if len(f.unreadGroups) > 0 && f.seq < h.oldest {
			kept++
		}
	}
	for _, g := range j.groups.ordered {
		g.unread = g.unread && kept <= maxUnreadFiles && j.bytesFrom(0) <= j.account.recordsUpTo()
		if g.unread {
			h.oldest = min(h.oldest, j.files[0].seq)
		}
	}
	j.giveUpUnread()
	h.oldest = j.withWholeHead(h.oldest)
}

// withWholeHead returns the oldest file to keep, if the groups need those from `oldest` on. Recovery begins with the head of
// that file. If this head does not hold the state of every group, the file before it must stay, too.
func (j *Journal) withWholeHead(oldest uint64) uint64 {
	for n := len(j.files) - 1; n > 0; n-- {
		if f := j.files[n]; f.seq == oldest && !j.headSuffices(f) {
			oldest = j.files[n-1].seq
		}
	}
	return oldest
}

// headSuffices reports whether recovery can begin with this file. The file's head lacks the state
// of the groups in f.unreadGroups, which had unreadable bytes when the file was begun. Recovery
// does not need the state of a group in three cases: the group has ended, the group is fenced for
// good, or the group got a new replica (Adopt) in this file or a later one. A new replica makes the
// old state void.
func (j *Journal) headSuffices(f *file) bool {
	return !slices.ContainsFunc(f.unreadGroups, func(id env.GroupID) bool {
		g := j.groups.byID[id]
		return g != nil && (g.fenced == nil || g.unread) && g.adoptedIn < f.seq
	})
}

// reasonText returns the reason of a fence in the form in which the journal's files store it.
func reasonText(err error) string {
	if errors.Is(err, ErrBlank) {
		return ""
	}
	text := strings.TrimPrefix(err.Error(), ErrDamaged.Error()+": ")
	return text[:min(len(text), maxReasonBytes)]
}

// recordedFence returns the error for a fence whose reason was read from a head or a record.
func recordedFence(reason string) error { return fmt.Errorf("%w: %s", ErrDamaged, reason) }

// rowFence returns the reason why a group is fenced, according to its row in the head of a file.
func rowFence(r *tableRow) error {
	if r.blank && r.reason == "" {
		return ErrBlank
	}
	return recordedFence(r.reason)
}

// fenceAll fences every group of the node. It is called if damage may affect any of them.
func (j *Journal) fenceAll(err error) {
	for _, g := range j.groups.ordered {
		g.fence(err)
	}
}
