package enginestory_test

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/cluster/enginestory"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/tools/story"
)

// TestAStoryBeginsWithWhatTheFaultDid injects one fault into a busy cluster, and explains a violation at the end of the run.
func TestAStoryBeginsWithWhatTheFaultDid(t *testing.T) {
	const ms = int64(time.Millisecond)
	for _, c := range []struct {
		fault  cluster.Fault
		effect string
	}{
		{cluster.Fault{Kind: cluster.PowerLoss, Mode: "all", On: schedule.OnWrite, DelayNs: 50_000}, `node 1 loses unsynced bytes \d+-\d+ of journal\S+, written `},
		{cluster.Fault{Kind: cluster.Crash, On: schedule.OnWrite, DelayNs: 50_000}, `node 1 is killed between a write to journal\S+ at \S+ and a sync of journal`},
		{cluster.Fault{Kind: cluster.Pause}, `node 1 stands still for 300ms `},
		{cluster.Fault{Kind: cluster.OneWay, Direction: schedule.DirectionIn}, `a message from node [23] to node 1 at \S+ \(.+\) is cut off`},
		{cluster.Fault{Kind: cluster.Clog, Direction: schedule.DirectionOut}, `a message from node 1 to node [23] .* is held back`},
		{cluster.Fault{Kind: cluster.Degrade, LatencyNs: 70 * ms}, `a message from .* takes 7\d\.?\d*ms$`},
		{cluster.Fault{Kind: cluster.SyncErrors}, `a sync of journal\S+ on node 1 fails at \S+: input/output error$`},
		{cluster.Fault{Kind: cluster.SlowDisk, LatencyNs: 70 * ms}, `a \w+ \w+ \S+ on node 1 at \S+ takes \d{2,3}\.?\d*ms$`},
		{cluster.Fault{Kind: cluster.Freeze}, `the clock of node 1 is \d{3}ms behind`},
		{cluster.Fault{Kind: cluster.Rot, Area: schedule.AreaJournal}, `damage on node 1: .* in journal`},
	} {
		s := cluster.Defaults(1)
		s.DurationNs, s.Workload.ProducesPerMinute = 600*ms, 6000
		s.Disk.JitterNs = 0 // so that a fault 50 µs after a write comes before its sync
		c.fault.AtNs, c.fault.ForNs, c.fault.Nodes = 200*ms, 300*ms, []uint64{1}
		s.Faults = []cluster.Fault{c.fault}
		recorder := story.Recorder{Narrator: enginestory.Narrator{}}
		result, err := cluster.Options{}.Run(s, recorder.Observe(runs.Options{}))
		if err != nil {
			t.Fatal(err)
		}
		explain := func(atNs int64) []string {
			var b strings.Builder
			x := story.Explanation{Story: recorder.Story(result), Violation: checker.Violation{Oracle: checker.LostWrite, Message: "planted", AtNs: atNs}, Lines: 1}
			if err := x.Write(&b); err != nil {
				t.Fatal(err)
			}
			return strings.Split(b.String(), "\n")[:4]
		}
		for i, want := range []string{
			`^A record was acknowledged, but it is missing from the log\. \(lost-write\)$`,
			`^  injected  .* node 1\b.*, at \d\.\d+s$`,
			`^  effect    ` + c.effect,
			`^  expected  an acknowledged value is in the agreed log, at the acknowledged offset$`,
		} {
			if got := explain(result.VirtualNs)[i]; !regexp.MustCompile(want).MatchString(got) {
				t.Errorf("%s:\n got %s\nwant %s", c.fault.Kind, got, want)
			}
		}
		if got := explain(100 * ms); got[1] != "  injected  no fault until then" {
			t.Errorf("%s: a violation before the fault begins with %q", c.fault.Kind, got)
		}
	}
}
