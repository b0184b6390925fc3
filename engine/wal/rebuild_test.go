package wal_test

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/wal"
)

// rebuilt makes a checkpoint and destroys it, calls `damage`, and returns the rebuilt log after a power loss.
func (p *process) rebuilt(t *testing.T, damage func(*platter)) *process {
	p, last := p.reformatted(t, damage)
	p.mustOpen()
	return p.rebuild(t, last)
}

// reformatted is the first part of rebuilt. It returns the closed log and the lost checkpoint.
func (p *process) reformatted(t *testing.T, damage func(*platter)) (*process, machine.Checkpoint) {
	last := p.checkpoint("")
	p.kill()
	d := p.mount.platter
	for name, file := range d.names {
		if strings.Contains(name, "checkpoint-") {
			file.data[20] ^= 1
		}
	}
	damage(d)
	p = start(t, d, 4096)
	if _, err := p.open(); !errors.Is(err, wal.ErrDamaged) {
		t.Fatalf("without a checkpoint: %v", err)
	}
	if err := p.in(func(t *env.Task) error { return p.log.Reformat(t, nil, 0) }); err != nil {
		t.Fatal(err)
	}
	return p, last
}

// rebuild is the last part of rebuilt.
func (p *process) rebuild(t *testing.T, last machine.Checkpoint) *process {
	if err := p.in(p.log.Rebuild); err != nil {
		t.Fatal(err)
	}
	p.log.Apply(machine.Entry{Index: last.Index + 1, Term: last.Term})
	p, _ = p.reborn(loseAll, p.checkpoint(""))
	if p.scrub(); len(p.damaged) > 0 {
		t.Fatalf("damaged: %v", p.damaged)
	}
	return p
}

func TestARebuiltLogKnowsItsTransactions(t *testing.T) {
	c, shown := spread(t)
	c.write(77, "open")
	p := c.current(0)
	stable := p.log.StableOffset()
	end := p.log.EndOffset()
	p = p.rebuilt(t, func(*platter) {})
	if p.log.StableOffset() != stable || p.log.EndOffset() != end || stable == end {
		t.Errorf("stable up to %d of %d, want %d of %d", p.log.StableOffset(), p.log.EndOffset(), stable, end)
	}
	p.shows(shown...)
}

func TestACompactedLogIsRebuilt(t *testing.T) {
	c, _ := withGaps(t)
	p := c.replicas[0]
	want, _ := p.read(0, p.log.EndOffset(), 1<<20)
	p = p.rebuilt(t, func(*platter) {})
	if got, err := p.read(0, p.log.EndOffset(), 1<<20); err != nil || len(want) == 0 || !bytes.Equal(got, want) {
		t.Errorf("%d of %d bytes, %v", len(got), len(want), err)
	}
}

// TestARebuiltLogHasTheLongestRun damages the first segment, and the end of the last.
func TestARebuiltLogHasTheLongestRun(t *testing.T) {
	p := start(t, worn(t, 1), 4096)
	p.mustOpen()
	all := p.log.Segments()
	want := expected(makeHistory(21, 100))
	p = p.rebuilt(t, func(d *platter) {
		d.names[all[0].Name].data[70] ^= 1
		last := d.names[all[len(all)-1].Name]
		last.data[len(last.data)-1] ^= 1
	})
	if end := want[len(want)-1].base; p.log.StartOffset() != all[1].Base || p.log.EndOffset() != end {
		t.Errorf("offsets %d to %d, want %d to %d", p.log.StartOffset(), p.log.EndOffset(), all[1].Base, end)
	}
}

// failing makes an operation fail for the files whose names end with the suffix.
func failing(op, suffix string) func(string, string) bool {
	return func(o, name string) bool { return o == op && strings.HasSuffix(name, suffix) }
}

func TestARebuildChangesNothingIfAFileCannotBeRead(t *testing.T) {
	for _, op := range []string{"open", "read"} {
		for _, lasts := range []bool{false, true} {
			p := start(t, worn(t, 1), 4096)
			p.mustOpen()
			all := p.log.Segments()
			end := p.log.EndOffset()
			p, last := p.reformatted(t, func(*platter) {})
			p.mustOpen()
			d := p.mount.platter
			d.unreadable = failing(op, all[0].Name)
			err := p.in(p.log.Rebuild)
			if !errors.Is(err, wal.ErrUnread) || !strings.Contains(err.Error(), all[0].Name) || p.log.EndOffset() != 0 {
				t.Fatalf("%s fails: the log ends at %d, %v", op, p.log.EndOffset(), err)
			}
			p.kill()
			if lasts { // the operator does what the message says
				delete(d.names, all[0].Name)
				all = all[1:]
			}
			d.unreadable = nil
			p = start(t, d, 4096)
			p.mustOpen()
			p.rebuild(t, last).spans(all[0].Base, end)
		}
	}
}

func (p *process) spans(start, end int64) {
	p.t.Helper()
	if p.log.StartOffset() != start || p.log.EndOffset() != end {
		p.t.Errorf("offsets %d to %d, want %d to %d", p.log.StartOffset(), p.log.EndOffset(), start, end)
	}
}

// TestLeftoversOutliveReadErrors lets a segment fail while the leftovers are listed, and then the list itself.
func TestLeftoversOutliveReadErrors(t *testing.T) {
	for _, list := range []bool{false, true} {
		p := start(t, worn(t, 1), 4096)
		p.mustOpen()
		first := p.log.Segments()[0]
		end := p.log.EndOffset()
		p, last := p.reformatted(t, func(d *platter) {
			if d.unreadable = failing("open", first.Name); list {
				d.unreadable = failing("read", "seeds")
			}
		})
		p.mustOpen()
		p.mount.unreadable = nil
		p.rebuild(t, last).spans(first.Base, end)
	}
}

// endsAPlan returns a log whose compacted segment ends with a batch of a transaction, which goes on in the next one.
func endsAPlan(t *testing.T, commit bool) *transacted {
	c := newTransacted(t, 7)
	c.put1(1, "a", "0")
	c.write(1, "b=1")
	c.seal()
	c.write(1, "c=2")
	c.end(1, commit)
	c.compacts(0, 1, 2, 3)
	return c
}

func TestARebuildDoesNotCommitTheLastBatchOfACompaction(t *testing.T) {
	p := endsAPlan(t, false).replicas[0]
	all := p.log.Segments()
	p = p.rebuilt(t, func(d *platter) { delete(d.names, all[len(all)-1].Name) })
	p.spans(0, 2)
	if _, open := p.log.Transaction(1); !open || p.log.StableOffset() != 1 {
		t.Errorf("open: %v, stable up to %d", open, p.log.StableOffset())
	}
}

func TestAMarkerDecidesTheLastBatchOfACompaction(t *testing.T) {
	for commit, shown := range map[bool][]string{false: {"a=0"}, true: {"a=0", "b=1", "c=2"}} {
		p := endsAPlan(t, commit).replicas[0].rebuilt(t, func(*platter) {})
		p.spans(0, 4)
		if p.shows(shown...); p.log.StableOffset() != 4 {
			t.Errorf("stable up to %d", p.log.StableOffset())
		}
	}
}

// TestARebuildDoesNotMixCompactions leaves the file of an earlier compaction, which ends with an aborted batch, among
// those of the next compaction. That one has removed the batch and its marker.
func TestARebuildDoesNotMixCompactions(t *testing.T) {
	c := newTransacted(t, 7)
	large := strings.Repeat("x", int(small.SegmentBytes)*2/3)
	c.put1(1, "a", large)
	c.write(1, "b=aborted")
	c.seal()
	c.abort(1)
	c.compacts(0, 1, 2)
	p := c.replicas[0]
	p.checkpoint("")
	earlier := p.log.Segments()[0].Name
	restored := entryChange{name: earlier, node: p.mount.names[earlier]}
	c.put1(1, "c", large)
	c.seal()
	c.put1(1, "d", "4")
	c.compacts(0, 3, 4)
	p = c.replicas[0].rebuilt(t, func(d *platter) { d.change(restored) })
	p.shows("a="+large, "c="+large, "d=4")
}

// TestACommittedBatchEndsACompactedSegment gives the next compacted segment the same generation, and then a later one,
// as a snapshot does that keeps the first.
func TestACommittedBatchEndsACompactedSegment(t *testing.T) {
	for _, generation := range []string{".80000000", ".80000001"} {
		c := newTransacted(t, 7)
		large := strings.Repeat("x", int(small.SegmentBytes)*2/3)
		c.write(1, "a="+large)
		c.commit(1)
		c.put1(1, "b", large)
		c.seal()
		c.put1(1, "c", "3")
		c.compacts(0, 2, 3)
		p := c.replicas[0]
		second := p.log.Segments()[1].Name
		p = p.rebuilt(t, func(d *platter) {
			d.change(entryChange{name: strings.TrimSuffix(second, ".80000000") + generation, node: d.names[second]})
		})
		p.spans(0, 4)
		p.shows("a="+large, "b="+large, "c=3")
	}
}

// TestACompactedSegmentDoesNotContinueATransaction leaves an old segment with an aborted batch before a compacted one,
// which lacks the marker. The next commit of the producer must not count for that batch.
func TestACompactedSegmentDoesNotContinueATransaction(t *testing.T) {
	c := newTransacted(t, 7)
	large := strings.Repeat("x", int(small.SegmentBytes)/2)
	c.write(1, "a=aborted")
	c.put1(1, "b", large)
	c.seal()
	c.abort(1)
	c.put1(1, "c", large)
	c.seal()
	c.write(1, "d=4")
	c.commit(1)
	p := c.current(0)
	p.checkpoint("")
	earlier := p.log.Segments()[0].Name
	restored := entryChange{name: earlier, node: p.mount.names[earlier]}
	c.compacts(1, 3, 4, 5)
	c.replicas[0].rebuilt(t, func(d *platter) { d.change(restored) }).shows("b="+large, "c="+large, "d=4")
}
