//go:build linux && (amd64 || arm64)

package binaries

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/sim/schedule"
)

// briefly returns a fault of the first server that lasts for 100 ms.
func briefly(kind string, at time.Duration) schedule.Fault {
	return schedule.Fault{Kind: kind, Nodes: []uint64{1}, AtNs: int64(at), ForNs: int64(100 * time.Millisecond)}
}

// afterPowerLoss returns what the program's case "survives" prints.
func afterPowerLoss(t *testing.T, change string, posix bool, seed uint64, mode string) string {
	t.Helper()
	c := cluster(program(t, fileCases, "survives", change))
	c.StrictNames = posix
	loss := briefly(schedule.PowerLoss, 100*time.Millisecond)
	loss.Mode = mode
	r := simulate(t, c, seed, 300*time.Millisecond, loss)
	if !r.Passed {
		t.Fatalf("%s: %+v", change, r.Violations)
	}
	return strings.TrimSpace(printed(r, "server"))
}

func TestASyncCoversOnlyWhatLinuxPromises(t *testing.T) {
	for _, test := range []struct{ change, journaling, posix string }{
		{change: "write during sync", journaling: "a=noo d/f=ooo"},
		{change: "rename during sync", journaling: "b=ooo d/f=ooo"},
		{change: "O_DSYNC", journaling: "a=ono d/f=ooo"},
		{change: "RWF_DSYNC", journaling: "a=ono d/f=ooo"},
		{change: "msync", journaling: "a=ono d/f=ooo"},
		{change: "rename, sync file", journaling: "a=ooo d/f=ooo"},
		{change: "rename directory, sync file", journaling: "a=ooo d/f=ooo"},
		{change: "remove, sync new file", journaling: "a=ooo b=", posix: "a=ooo d/f=ooo"},
		{change: "sync", journaling: "b=ooo d/f=noo"},
		{change: "sync in assembly", journaling: "b=ooo d/f=noo"},
		{change: "syncfs", journaling: "b=ooo d/f=noo"},
	} {
		if test.posix == "" {
			test.posix = test.journaling
		}
		if got := afterPowerLoss(t, test.change, false, 1, "all"); got != test.journaling {
			t.Errorf("%s with a journal leaves %q, want %q", test.change, got, test.journaling)
		}
		if got := afterPowerLoss(t, test.change, true, 1, "all"); got != test.posix {
			t.Errorf("%s without a journal leaves %q, want %q", test.change, got, test.posix)
		}
	}
}

func TestAJournalKeepsItsOrder(t *testing.T) {
	for _, test := range []struct {
		change     string
		journaling []string
		onlyPOSIX  string
	}{
		{"rename, remove", []string{"a=ooo d/f=ooo", "b=ooo", "b=ooo d/f=ooo"}, "a=ooo"},
		{"rename, append", []string{"a=ooo d/f=ooo", "b=ooo d/f=ooo", "b=ooo d/f=ooon"}, "a=ooo d/f=ooon"},
		{"truncate, write", []string{"a= d/f=ooo", "a=n d/f=ooo", "a=ooo d/f=ooo"}, "a=noo d/f=ooo"},
		{"append", []string{"a=ooo d/f=ooo", "a=ooon d/f=ooo"}, "a=ooo\x00 d/f=ooo"},
		{"replace directory", []string{"a=ooo d/f=ooo e/", "a=ooo e/f=ooo"}, ""},
	} {
		outcomes := func(posix bool) []string {
			seen := map[string]bool{}
			for seed := range uint64(30) {
				seen[afterPowerLoss(t, test.change, posix, seed, "subset")] = true
			}
			return slices.Sorted(maps.Keys(seen))
		}
		if got := outcomes(false); !slices.Equal(got, test.journaling) {
			t.Errorf("%s with a journal leaves %q, want %q", test.change, got, test.journaling)
		}
		if test.onlyPOSIX == "" {
			continue
		}
		if got := outcomes(true); !slices.Contains(got, test.onlyPOSIX) {
			t.Errorf("%s without a journal leaves %q, and never %q", test.change, got, test.onlyPOSIX)
		}
	}
}

func TestAFailedSyncIsToldToEachDescriptorOnce(t *testing.T) {
	failure := briefly(schedule.FailSync, 950*time.Millisecond)
	r := simulate(t, cluster(program(t, fileCases, "failed-sync")), 1, 2*time.Second, failure)
	if got, want := printed(r, "server"), "input/output error <nil> <nil> input/output error <nil>\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAWriteWhoseSyncFailsKeepsTheOffset(t *testing.T) {
	failure := briefly(schedule.FailSync, 950*time.Millisecond)
	r := simulate(t, cluster(program(t, fileCases, "failed-write")), 1, 2*time.Second, failure)
	if got, want := printed(r, "server"), "-1 input/output error\n4 <nil>\n4 <nil>\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAWriteTakesEarlierStoresToItsPageAlong(t *testing.T) {
	for seed := range uint64(12) {
		if got := afterPowerLoss(t, "store, write", false, seed, "prefix"); got == "a=noo d/f=ooo" {
			t.Fatalf("seed %d keeps a write, but not the store to the next byte before it", seed)
		}
	}
}

func TestReservedRoomStaysOnAFullDisk(t *testing.T) {
	const want = "4096 <nil>\n-1 no space left on device\nno space left on device\n<nil> \"\\x01\\x00\n"
	r := simulate(t, cluster(program(t, fileCases, "reserved")), 1, 2*time.Second, briefly(schedule.FullDisk, 950*time.Millisecond))
	if got := printed(r, "server"); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestWhatOutlivesAProcess(t *testing.T) {
	c := cluster(program(t, fileCases, "starts"))
	c.Servers[0].Files = []File{{Path: "/etc/first"}}
	r := simulate(t, c, 1, 4*time.Second,
		briefly(schedule.Crash, time.Second), briefly(schedule.PowerLoss, 2*time.Second), briefly(schedule.LostDisk, 3*time.Second))
	var uptimeMs [4]int64
	var given [4]bool
	for i, line := range strings.Split(strings.TrimSpace(printed(r, "server")), "\n") {
		if _, err := fmt.Sscan(line, &uptimeMs[i], &given[i]); err != nil {
			t.Fatal(err)
		}
	}
	if given != [4]bool{true, false, false, true} {
		t.Errorf("the four starts find the first file: %v; only those on a new disk should", given)
	}
	if passed := uptimeMs[1] - uptimeMs[0]; passed < 1090 || passed > 1110 || uptimeMs[2] > 31_000 || uptimeMs[2] >= uptimeMs[1] {
		t.Errorf("the monotonic clock shows %v ms; it should go on after a crash, and begin anew after a power loss", uptimeMs)
	}
}

func TestTheSeedOrdersADirectory(t *testing.T) {
	orders := map[string]bool{}
	for seed := range uint64(4) {
		lists := strings.Fields(printed(simulate(t, cluster(program(t, fileCases, "order")), seed, 100*time.Millisecond), "server"))
		if len(lists) != 2 || len(lists[0]) != 8 || lists[0] != lists[1] {
			t.Fatalf("seed %d lists %q", seed, lists)
		}
		orders[lists[0]] = true
	}
	if len(orders) != 4 {
		t.Errorf("four seeds give the orders %v", orders)
	}
}
