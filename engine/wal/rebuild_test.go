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
	p.mustOpen()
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
