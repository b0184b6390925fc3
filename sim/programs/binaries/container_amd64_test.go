//go:build linux

package binaries

import (
	"os/exec"
	"strings"
	"testing"
)

func TestAServerInCFindsWhatItFindsInAContainer(t *testing.T) {
	withEachLibrary(t, func(t *testing.T, compiler string) {
		p := compiled(t, compiler, "container")
		onLinux := exec.CommandContext(t.Context(), p.Binary)
		onLinux.Dir = t.TempDir()
		want, err := onLinux.Output()
		if err != nil {
			t.Fatalf("%v\n%s", err, want)
		}
		got, _ := succeeds(t, cluster(idle, p), 1)
		sameSocketLines(t, strings.ReplaceAll(got, "[container] ", ""), strings.ReplaceAll(string(want), " \n", "\n"))
	})
}

func TestTheFirstProcessIsAnInit(t *testing.T) {
	const script = `orphan=$(sleep 9 >/dev/null & echo $!)
		echo $$ $PPID $(cat /proc/1/comm) $(grep PPid /proc/$orphan/status) >/proc/1/fd/1`
	if got, _ := succeeds(t, cluster(idle, shell(script)), 1); got != "1 0 sh PPid: 1\n" {
		t.Errorf("got %q", got)
	}
}

func TestARaisedLimitOfDescriptorsCanBeUsed(t *testing.T) {
	const script = `ulimit -n 65536; exec bash -c 'exec 60000>&1; ulimit -n >&60000'`
	if got, _ := succeeds(t, cluster(idle, shell(script)), 1); got != "65536\n" {
		t.Errorf("got %q", got)
	}
}

func TestACalibrationInGoEnds(t *testing.T) {
	if got := runProgram(t, processCases, "measure"); got != "calibrated\n" {
		t.Errorf("got %q", got)
	}
}
