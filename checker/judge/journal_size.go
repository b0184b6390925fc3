package judge

import (
	"errors"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/excuse"
	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/sim/cluster/probes"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
)

// fileCameBack is needed because no sync can make a removal durable after the sync of its directory has failed.
var fileCameBack = excuse.Declare(excuse.Excuse{
	Name: "file-came-back", Oracles: []string{checker.JournalBounded},
	When:  "the excess is a removed file that a power loss has brought back, and that a full disk had refused to empty",
	Until: "the journal has emptied it",
})

// unemptiedFile is a file that the full disk of a host has refused to empty.
type unemptiedFile struct {
	host    *view.Host
	name    string
	removed bool // the journal has removed it since, so it exists only if a power loss has brought it back
}

// MeasureJournal reports the size of the journal to the oracles whenever one of
// its files was created, renamed or extended.
func (c *Events) MeasureJournal(h *view.Host, s diskmodel.Step) {
	if !strings.HasPrefix(s.Name, view.JournalDir+"/") {
		return
	}
	c.noteEmptying(h, s)
	if s.Err != nil {
		return
	}
	grew := s.Kind == diskmodel.StepOpen && s.Made || s.Kind == diskmodel.StepRename || s.Kind == diskmodel.StepTruncate ||
		s.Kind == diskmodel.StepWrite && h.Disk().Size(s.Name) == s.Off+int64(s.Bytes)
	if !grew {
		return
	}
	cfg := &c.Journals
	bytes := h.Disk().SizeOf(view.JournalDir)
	c.probes.ReachIf(bytes >= cfg.MaxBytes, probes.JournalAtLimit)
	c.probes.ReachIf(bytes >= cfg.MaxBytes && !h.Serves(), probes.RecoveredAtLimit)
	bound := cfg.MaxBytes + int64(cfg.Spares)*cfg.FileBytes
	if bytes > bound && c.found.Excuses(checker.JournalBounded, fileCameBack, bytes-c.returnedBytes(h) <= bound) {
		return
	}
	c.monitor.ObserveJournal(checker.JournalSize{AtNs: c.Now(), Node: uint64(h.ID), Bytes: bytes, Bound: bound})
}

// noteEmptying keeps the list of the files that a full disk has refused to empty.
func (c *Events) noteEmptying(h *view.Host, s diskmodel.Step) {
	isIt := func(f unemptiedFile) bool { return f.host == h && f.name == s.Name }
	empties := s.Kind == diskmodel.StepTruncate && s.Off == 0
	refused := empties && errors.Is(s.Err, env.ErrNoSpace)
	switch i := slices.IndexFunc(c.unemptied, isIt); {
	case i < 0 && refused:
		c.unemptied = append(c.unemptied, unemptiedFile{host: h, name: s.Name})
	case i < 0, s.Err != nil:
	case empties, s.Made:
		c.unemptied = slices.Delete(c.unemptied, i, i+1)
	case s.Kind == diskmodel.StepRemove:
		c.unemptied[i].removed = true
	}
}

// returnedBytes returns the size of those files of the list that were removed, and that a host has again.
func (c *Events) returnedBytes(h *view.Host) (bytes int64) {
	for _, f := range c.unemptied {
		if f.host == h && f.removed {
			bytes += max(h.Disk().Size(f.name), 0)
		}
	}
	return bytes
}
