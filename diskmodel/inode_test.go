package diskmodel

import (
	"io/fs"
	"slices"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/sim"
)

func TestOnlyWhatWasPlacedSurvivesAPowerLoss(t *testing.T) {
	d := New(sim.New(1), 1, DefaultConfig())
	d.Place("a/b/placed", []byte("first"), 0o640)
	d.Place("a/b/placed", []byte("second"), 0o600)
	d.Place("a/b/placed/below", nil, 0o600)
	if _, made := d.Make("a/made", Stamp{}); !made {
		t.Fatal("a/made was not made")
	}
	placed, _ := d.Lookup("a/b/placed")
	placed.Store([]byte("stored after the end"), 0, time.Time{})
	if data, _ := d.ReadRaw("a/b/placed"); string(data) != "store" {
		t.Errorf("after the store, the file has %q", data)
	}

	d.PowerLoss(LoseAll)
	if data, _ := d.ReadRaw("a/b/placed"); string(data) != "first" || !slices.Equal(d.Files(), []string{"a/b/placed"}) {
		t.Errorf("after the power loss, the disk has %v with %q", d.Files(), data)
	}
	if d.Occupied() != pageBytes {
		t.Errorf("%d bytes are occupied, want one page", d.Occupied())
	}
	d.Restore(d.Backup())
	if restored, _ := d.Lookup("a/b/placed"); restored.Info().Stamp.Perm != fs.FileMode(0o640) {
		t.Errorf("the restored file is %+v", restored.Info())
	}
}

func TestAMappingMeetsDamage(t *testing.T) {
	d := New(sim.New(1), 1, DefaultConfig())
	d.Place("f", append(make([]byte, pageBytes), 4), 0o600)
	f, _ := d.Lookup("f")
	if stored := slices.Collect(f.Stored()); !slices.Equal(stored, []int64{pageBytes}) {
		t.Errorf("the stored pages are at %v", stored)
	}
	d.Rot("f", pageBytes, 0)
	p := make([]byte, 2)
	if n, readable := f.Load(p, pageBytes); n != 1 || !readable || p[0] != 5 {
		t.Errorf("Load = %d, %v with %v, want one rotten byte", n, readable, p)
	}
	d.Lose()
	if _, readable := f.Load(p, 0); readable {
		t.Error("a lost device is readable")
	}
}
