package judge

import (
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine/wal"
	"github.com/lockstep-log/lockstep/sim"
)

func TestABatchIsLostIfTheOnlyGoodDiskHasNeverGotIt(t *testing.T) {
	const name = "groups/1/00000000000000000010.log"
	k := sim.New(1)
	rotten := diskmodel.New(k, 1, diskmodel.Config{})
	rotten.Place(name, make([]byte, 100), 0o600)
	rotten.Rot(name, 10, 1)
	segments := []wal.SegmentInfo{{Name: name, Base: 10, End: 11, Bytes: 100}}
	for _, c := range []struct {
		about string
		end   *int64
		lost  bool
	}{
		{"is behind", new(int64(10)), true},
		{"has not applied the batch yet", new(int64(11)), false},
		{"does not run", nil, false},
	} {
		g := Group{ID: 1, Copies: []Copy{
			{Node: 1, Disk: rotten, Segments: segments},
			{Node: 2, Disk: diskmodel.New(k, 2, diskmodel.Config{}), End: c.end},
		}}
		if proof := g.Unrecoverable(); strings.Contains(proof, "lost the batch at offset 10") != c.lost {
			t.Errorf("if the other replica %s, the proof is %q", c.about, proof)
		}
	}
}
