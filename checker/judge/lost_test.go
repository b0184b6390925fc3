package judge

import (
	"encoding/binary"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/checker/models/logmodel"
	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine/record"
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

// TestABatchIsLostBehindOneThatOnlyAJournalHas damages the only file of a segment with two batches. The other
// replica has not applied the first batch yet.
func TestABatchIsLostBehindOneThatOnlyAJournalHas(t *testing.T) {
	const name = "groups/1/00000000000000000010.log"
	segments := []wal.SegmentInfo{{Name: name, Base: 10, End: 12, Bytes: 200}}
	for _, c := range []struct {
		about            string
		damaged          []int64
		end, compactedTo int64
		marker, lost     bool
	}{
		{about: "no other replica has the second batch", damaged: []int64{10, 110}, end: 11, lost: true},
		{about: "a journal has both batches", damaged: []int64{10, 110}, end: 12},
		{about: "only the first batch is damaged", damaged: []int64{10}, end: 11},
		{about: "only the first batch is damaged, and it is a marker", damaged: []int64{10}, end: 11, marker: true},
		{about: "the segment was compacted", damaged: []int64{10, 110}, end: 11, compactedTo: 12},
	} {
		k := sim.New(1)
		rotten := diskmodel.New(k, 1, diskmodel.Config{})
		rotten.Place(name, make([]byte, 200), 0o600)
		for _, at := range c.damaged {
			rotten.Rot(name, at, 1)
		}
		batches := []logmodel.Batch{{Base: 10, Next: 11, Bytes: 100}, {Base: 11, Next: 12, Bytes: 100}}
		if c.marker {
			batches[0] = logmodel.Batch{Base: 10, Next: 11, Control: true}
		}
		g := Group{ID: 1, Batches: batches, CompactedTo: c.compactedTo, Copies: []Copy{
			{Node: 1, Disk: rotten, Segments: segments},
			{Node: 2, Disk: diskmodel.New(k, 2, diskmodel.Config{}), End: &c.end},
		}}
		if proof := g.Unrecoverable(); (proof != "") != c.lost {
			t.Errorf("if %s, the proof is %q", c.about, proof)
		}
	}
}

// TestTheOrderOfTheCopiesDoesNotChangeTheProof has one replica with a whole first batch and a damaged second one. The
// other has the first batch only in its journal.
func TestTheOrderOfTheCopiesDoesNotChangeTheProof(t *testing.T) {
	const name = "groups/1/00000000000000000000.log"
	b := record.NewBuilder(1)
	b.Add(1, nil, []byte("value"))
	first := b.Build()
	k := sim.New(1)
	rotten := diskmodel.New(k, 1, diskmodel.Config{})
	rotten.Place(name, append(first, make([]byte, 100)...), 0o600)
	rotten.Rot(name, int64(len(first)), 1)
	has := Copy{Node: 1, Disk: rotten, Segments: []wal.SegmentInfo{{Name: name, End: 2, Bytes: rotten.Size(name)}}}
	lags := Copy{Node: 2, Disk: diskmodel.New(k, 2, diskmodel.Config{}), End: new(int64(1))}
	for _, copies := range [][]Copy{{has, lags}, {lags, has}} {
		g := Group{ID: 1, Copies: copies}
		if proof := g.Unrecoverable(); !strings.Contains(proof, "lost the batch at offset 1,") {
			t.Errorf("with node %d first, the proof is %q", copies[0].Node, proof)
		}
	}
}

// TestABatchIsLostThatOnlyALogHadWhichCannotBeOpened has one replica that has lost the name of a segment, and one
// that has never got the second batch.
func TestABatchIsLostThatOnlyALogHadWhichCannotBeOpened(t *testing.T) {
	const first, second = "groups/1/00000000000000000000.log", "groups/1/00000000000000000001.log"
	b := record.NewBuilder(1)
	b.Add(1, nil, []byte("value"))
	batch := b.Build()
	next := slices.Clone(batch)
	binary.BigEndian.PutUint64(next, 1)
	for _, c := range []struct {
		about, gone, kept string
		saved             Offsets
		compactedTo       int64
		lost              bool
	}{
		{about: "the checkpoint has the second batch", gone: first, saved: Offsets{0, 2}, lost: true},
		{about: "the journal has the second batch", gone: first, saved: Offsets{0, 1}},
		{about: "the second batch has begun the lost segment", gone: second, saved: Offsets{0, 2}, lost: true},
		{about: "the second batch has begun a further segment", gone: first, kept: second, saved: Offsets{0, 2}},
		{about: "the lost segment was deleted", gone: second, saved: Offsets{2, 3}},
		{about: "a compaction has replaced the lost segment", gone: second, saved: Offsets{0, 2}, compactedTo: 2},
	} {
		k := sim.New(1)
		closed := diskmodel.New(k, 1, diskmodel.Config{})
		behind := diskmodel.New(k, 2, diskmodel.Config{})
		closed.Place(c.gone, batch, 0o600)
		closed.LoseEntry(c.gone)
		if c.kept != "" {
			closed.Place(c.kept, next, 0o600)
		}
		behind.Place(first, batch, 0o600)
		segments := []wal.SegmentInfo{{Name: first, End: 1, Bytes: int64(len(batch))}}
		g := Group{ID: 1, CompactedTo: c.compactedTo, Copies: []Copy{
			{Node: 1, Disk: closed, Saved: c.saved},
			{Node: 2, Disk: behind, Segments: segments, End: new(int64(1))},
		}}
		if proof := g.Unrecoverable(); strings.Contains(proof, "lost the batch at offset 1,") != c.lost {
			t.Errorf("if %s, the proof is %q", c.about, proof)
		}
	}
}

// TestRotProvesNoLossOutsideTheCheckpoint has a batch that is rotten on both replicas. The log of one of them cannot
// be opened.
func TestRotProvesNoLossOutsideTheCheckpoint(t *testing.T) {
	const name = "groups/1/00000000000000000001.log"
	for saved, lost := range map[Offsets]bool{{0, 2}: true, {0, 1}: false, {2, 3}: false} {
		k := sim.New(1)
		closed := diskmodel.New(k, 1, diskmodel.Config{})
		open := diskmodel.New(k, 2, diskmodel.Config{})
		for _, d := range []*diskmodel.Disk{closed, open} {
			d.Place(name, make([]byte, 100), 0o600)
			d.Rot(name, 10, 1)
		}
		g := Group{ID: 1, Copies: []Copy{
			{Node: 1, Disk: closed, Saved: saved},
			{Node: 2, Disk: open, Segments: []wal.SegmentInfo{{Name: name, Base: 1, End: 2, Bytes: 100}}},
		}}
		if proof := g.Unrecoverable(); strings.Contains(proof, "lost the batch at offset 1,") != lost {
			t.Errorf("with the offsets %v in the checkpoint, the proof is %q", saved, proof)
		}
	}
}
