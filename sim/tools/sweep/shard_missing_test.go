package sweep

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"testing"
)

func TestMergeShardsNamesWhatIsMissing(t *testing.T) {
	var shards []*Report
	for i := range uint64(4) {
		shards = append(shards, sweptShard(1, 40, Shard{i, 4}))
	}
	whole, err := MergeShards(4, shards...)
	plain, errPlain := Merge(shards...)
	if err != nil || errPlain != nil || !whole.Complete || !bytes.Equal(encode(t, whole), encode(t, plain)) {
		t.Errorf("all shards: %v, %v, complete %v", err, errPlain, whole.Complete)
	}

	stopped := newReport("b", 1, 40, Shard{2, 4}, []string{"x", "y"})
	stopped.add(stopped.job(0), passed(2), Failure{})
	for name, reports := range map[string][]*Report{
		"no report of shard 2":        {shards[3], shards[0], shards[1]},
		"shard 2 ended after one run": {shards[3], stopped, shards[0], shards[1]},
	} {
		r, err := MergeShards(4, reports...)
		if err != nil {
			t.Fatal(name, err)
		}
		missing := uint64(20)
		if len(reports) == 4 {
			missing = 19
		}
		if want := (Part{From: 1, To: 40, Shard: Shard{2, 4}, Missing: missing}); r.Complete || !slices.Contains(r.Parts, want) || r.Total()-r.Seeds != missing {
			t.Errorf("%s: complete %v, %d of %d runs, parts %v", name, r.Complete, r.Seeds, r.Total(), r.Parts)
		}
		again, err := ParseReport(encode(t, r))
		if err != nil || !slices.Equal(again.Parts, r.Parts) {
			t.Errorf("%s, from its file: %v, %v", name, again, err)
		}
	}
}

func TestMergeShardsWithFewSeeds(t *testing.T) {
	// Only the shards 1 to 3 have a seed. The other four shards need no report.
	r, err := MergeShards(7, sweptShard(1, 3, Shard{1, 7}), sweptShard(1, 3, Shard{2, 7}), sweptShard(1, 3, Shard{3, 7}))
	if err != nil || !r.Complete || r.Seeds != 6 {
		t.Errorf("%+v, %v", r, err)
	}
	if r, err = MergeShards(1, sweptShard(1, 3, Shard{})); err != nil || !r.Complete {
		t.Errorf("one shard: %+v, %v", r, err)
	}
	for says, f := range map[string]func() (*Report, error){
		"is not one of 5 shards": func() (*Report, error) { return MergeShards(5, sweptShard(1, 40, Shard{1, 4})) },
		"must be from 1 to 1024": func() (*Report, error) { return MergeShards(1025, sweptShard(1, 40, Shard{1, 4})) },
		"seed 1 is in two of the": func() (*Report, error) {
			return MergeShards(4, sweptShard(1, 40, Shard{1, 4}), sweptShard(1, 40, Shard{1, 4}))
		},
		"there are none": func() (*Report, error) { return MergeShards(4) },
	} {
		if _, err := f(); !errors.Is(err, ErrMerge) || !strings.Contains(err.Error(), says) {
			t.Errorf("got %v, want %q", err, says)
		}
	}
}

func TestAReportOfOtherSeedsReplacesNoShard(t *testing.T) {
	swept := func(from, to, index uint64) *Report { return sweptShard(from, to, Shard{index, 2}) }
	for name, c := range map[string]struct {
		reports []*Report
		missing uint64
	}{
		"two whole sweeps":     {[]*Report{swept(1, 10, 0), swept(1, 10, 1), swept(21, 30, 0), swept(21, 30, 1)}, 0},
		"the later is partial": {[]*Report{swept(1, 10, 0), swept(1, 10, 1), swept(21, 30, 0)}, 5},
		"an old report":        {[]*Report{swept(21, 30, 0), swept(1, 10, 1)}, 10},
		"a shard in two parts": {[]*Report{swept(1, 20, 0), swept(1, 10, 1), swept(11, 20, 1)}, 0},
		"only its second part": {[]*Report{swept(1, 20, 0), swept(11, 20, 1)}, 5},
	} {
		r, err := MergeShards(2, c.reports...)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		var missing uint64
		for _, p := range r.Parts {
			missing += p.Missing
		}
		if missing /= uint64(len(r.Scenarios)); missing != c.missing || r.Complete != (missing == 0) {
			t.Errorf("%s: %d seeds are missing instead of %d, complete: %v", name, missing, c.missing, r.Complete)
		}
	}
}
