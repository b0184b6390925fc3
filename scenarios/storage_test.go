package scenarios

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/internal/shorttest"
	"github.com/lockstep-log/lockstep/sim/cluster"
)

func TestReachedNamesMissingProbes(t *testing.T) {
	r := &cluster.Result{Probes: map[string]uint64{"storage/scrubbed": 2}}
	v := verdict{scenario: "s"}
	v.reached(r, "storage/scrubbed", "storage/trimmed|storage/scrubbed")
	if len(v.found) != 0 {
		t.Errorf("%v", v.found)
	}
	v.reached(r, "storage/trimmed|storage/torn-tail", "storage/nonsense")
	if len(v.found) != 2 {
		t.Fatalf("%v", v.found)
	}
	for i, want := range []string{"the oldest records of a log", "no probe"} {
		if !strings.Contains(v.found[i].Message, want) {
			t.Errorf("%q lacks %q", v.found[i].Message, want)
		}
	}
}

// TestStorageStaysWithinTheAtlas checks that each storage scenario permanently damages the disk of
// at most one node, so that the other replicas can repair it. The scenario "compaction" is an
// exception: it may plan damage to several disks, and the simulator leaves out what would be too much
// (see the rules in sim/cluster/atlas.go). All faults must begin at least a second before the load
// ends.
func TestStorageStaysWithinTheAtlas(t *testing.T) {
	forGood := map[string]bool{
		cluster.Rot: true, cluster.BadRead: true, cluster.LostWrite: true, cluster.MisdirectedWrite: true, cluster.LostDisk: true,
	}
	for _, sc := range storage() {
		for seed := range uint64(200) {
			s := sc.Schedule(seed)
			node := uint64(0)
			for _, f := range s.Faults {
				if f.AtNs+int64(time.Second) > s.DurationNs {
					t.Errorf("%s, seed %d: %s begins at %v of %v", sc.Name, seed, f.Kind, time.Duration(f.AtNs), time.Duration(s.DurationNs))
				}
				if !forGood[f.Kind] || sc.Name == "compaction" {
					continue
				}
				if len(f.Nodes) != 1 || node != 0 && f.Nodes[0] != node {
					t.Errorf("%s, seed %d: %s of %v after node %d", sc.Name, seed, f.Kind, f.Nodes, node)
				}
				node = f.Nodes[0]
			}
		}
	}
}

// TestFilledDisksAreFreed checks that, in the scenario "filled-disk", deleted records make room on
// full disks. This need not happen in every run, so the test looks at several.
func TestFilledDisksAreFreed(t *testing.T) {
	shorttest.Skip(t)
	freed := 0
	for _, r := range firstResults(t, filledDisk(), 3) {
		if r.Probes["storage/disk-full-freed"] > 0 {
			freed++
		}
	}
	if freed == 0 {
		t.Error("no full disk was freed in 3 runs")
	}
}

// TestRetentionDeletesInEachWay checks the situations of the scenario "retention" that a single run may miss by chance.
func TestRetentionDeletesInEachWay(t *testing.T) {
	shorttest.Skip(t)
	results := firstResults(t, retention(), 3)
	for _, probe := range []string{"storage/trimmed-by-size", "storage/trimmed-by-time"} {
		if !slices.ContainsFunc(results, func(r *cluster.Result) bool { return r.Probes[probe] > 0 }) {
			t.Errorf("none of %d runs came to %s", len(results), about(probe))
		}
	}
}
