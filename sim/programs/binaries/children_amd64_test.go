//go:build linux

package binaries

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

func killChild(at time.Duration, child int) schedule.Fault {
	return schedule.Fault{Kind: schedule.KillChild, AtNs: int64(at), Nodes: []uint64{1}, Child: child}
}

func TestOneChildIsKilledAndItsParentGoesOn(t *testing.T) {
	c := cluster(shell(`sleep 3 & old=$!; timeout 3 true; dash -c 'sleep 3' & young=$!; wait $old; a=$?; wait $young; echo $a $?; exec sleep 9999`))
	for child, want := range []struct{ victim, codes string }{
		{"sleep (pid 105)", "0 137"}, {"dash (pid 104)", "0 137"}, {"sleep (pid 101)", "137 0"}, {"sleep (pid 105)", "0 137"},
	} {
		r := simulate(t, c, 1, 5*time.Second, killChild(time.Second, child))
		if !r.Passed || r.Counters["restarts"] != 0 || r.Faults[schedule.KillChild] != 1 || len(r.Missed) > 0 {
			t.Fatalf("child %d: %v, %v, %q", child, r.Violations, r.Counters, r.Missed)
		}
		if got := r.Strikes[0].Text; got != "SIGKILL for a child process of server: "+want.victim {
			t.Errorf("child %d: the story says %q", child, got)
		}
		if got := printed(r, "server"); !strings.HasSuffix(got, want.codes+"\n") {
			t.Errorf("child %d: the parent prints %q instead of %q", child, got, want.codes)
		}
	}
}

func TestAKillAtAStepStrikesTheCommandThatMakesIt(t *testing.T) {
	c := cluster(shell(`cd /tmp; touch a b c; mkdir to; mv a b c to & mover=$!; sleep 9 & wait $mover; echo $? to/*; exec sleep 9999`))
	r := simulate(t, c, 1, time.Second, schedule.Fault{Kind: schedule.KillChild, On: schedule.OnStep, Where: "rename b to b"})
	if got := printed(r, "server"); !strings.HasSuffix(got, "137 to/a to/b\n") {
		t.Errorf("%q; the parent prints %q", r.Missed, got)
	}
}

func TestKillsAtOneInstantChooseDifferentChildren(t *testing.T) {
	kill := killChild(time.Second, 0)
	c := cluster(shell(`sleep 3 & old=$!; sleep 3 & young=$!; wait $old; a=$?; wait $young; echo $a $?; exec sleep 9999`))
	r := simulate(t, c, 1, 5*time.Second, kill, kill, kill)
	if got := printed(r, "server"); r.Faults[schedule.KillChild] != 2 || len(r.Missed) != 1 || !strings.HasSuffix(got, "137 137\n") {
		t.Errorf("%v, %q; the parent prints %q", r.Faults, r.Missed, got)
	}
}

func TestAKillWithoutAChildIsNotCounted(t *testing.T) {
	kill, atLine := killChild(time.Second, 0), killChild(0, 0)
	atLine.On = schedule.OnLog
	pause := schedule.Fault{Kind: schedule.Pause, AtNs: 1e8, ForNs: 2e9, Nodes: []uint64{1}}
	for script, faults := range map[string][]schedule.Fault{
		"exec sleep 9999":          {kill},
		"echo up; exec sleep 9999": {atLine},
		"sleep 9999; exit":         {pause, kill},
	} {
		r := simulate(t, cluster(shell(script)), 1, 5*time.Second, faults...)
		if r.Faults[schedule.KillChild] != 0 || r.Counters["faultsWithoutTarget"] != 1 || len(r.Missed) != 1 || !strings.Contains(r.Missed[0], "had no child process") {
			t.Errorf("%s: %v, %d without a target, %q", script, r.Faults, r.Counters["faultsWithoutTarget"], r.Missed)
		}
	}
}

func TestAServerMayExitButNotAbortAfterItsChild(t *testing.T) {
	for then, want := range map[string]struct{ givesUp, fails bool }{
		"exit 127":         {},
		"exit 0":           {},
		"kill -KILL $$":    {},
		"sleep 11; exit 1": {givesUp: true},
		"kill -ABRT $$":    {fails: true}, // a crash is not also listed as an exit
	} {
		r := simulate(t, cluster(shell("sleep 9999; "+then)), 1, 15*time.Second, killChild(time.Second, 0))
		gaveUp := false
		for name := range r.Probes {
			gaveUp = gaveUp || strings.HasPrefix(name, runs.Exit)
		}
		if r.Passed == want.fails || gaveUp != want.givesUp || r.Counters["restarts"] != 1 {
			t.Errorf("%s: %v, %v, %d restarts", then, r.Violations, r.Probes, r.Counters["restarts"])
		}
	}
}

func TestAChildIsKilledInTheMiddleOfItsWorkOnTheDisk(t *testing.T) {
	c := cluster(shell("while sleep 0.3; do flock /lock dd if=/dev/zero of=/file bs=4k count=3 conv=fsync status=none; echo $?; done"))
	slow := schedule.Fault{Kind: schedule.SlowDisk, ForNs: 1e9, LatencyNs: 1e7, Nodes: []uint64{1}}
	for _, on := range []string{schedule.OnIO, schedule.OnCall} {
		for nth := 2; nth <= 4; nth++ {
			f := killChild(0, 0)
			f.On, f.Nth = on, nth
			r := simulate(t, c, 1, time.Second, slow, f)
			codes := strings.Fields(printed(r, "server"))
			if !r.Passed || len(r.Strikes) == 2 != slices.Contains(codes, "137") || codes[len(codes)-1] != "0" || on == schedule.OnIO && len(r.Strikes) != 2 {
				t.Errorf("at %s %d: %v, %d faults, the codes %v", on, nth, r.Violations, len(r.Strikes), codes)
			}
		}
	}
}
