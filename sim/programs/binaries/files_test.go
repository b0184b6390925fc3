//go:build linux && (amd64 || arm64)

package binaries

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/internal/shorttest"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

const fileCases = "./testdata/files"

func TestFilesBehaveAsOnLinux(t *testing.T) {
	shorttest.Skip(t)
	binary := filepath.Join(t.TempDir(), "files")
	if out, err := exec.CommandContext(t.Context(), "go", "build", "-o", binary, fileCases).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	onLinux := exec.CommandContext(t.Context(), binary, "conformance", ".")
	onLinux.Dir = t.TempDir()
	out, err := onLinux.CombinedOutput()
	if err != nil || !strings.HasSuffix(string(out), "\nend\n") {
		t.Fatalf("on Linux: %v\n%s", err, out)
	}
	for _, folder := range []string{"/tmp", "/dev/shm"} {
		t.Run(filepath.Base(folder), func(t *testing.T) {
			compareLines(t, strings.Split(runProgram(t, fileCases, "conformance", folder), "\n"), strings.Split(string(out), "\n"))
		})
	}
}

func compareLines(t *testing.T, got, want []string) {
	t.Helper()
	if len(got) != len(want) {
		t.Fatalf("the simulated program prints %d lines, and the real one %d:\n%s", len(got), len(want), strings.Join(got, "\n"))
	}
	heading := ""
	for i := range min(len(got), len(want)) {
		if strings.HasPrefix(want[i], "#") {
			heading = want[i]
		}
		if strings.TrimSpace(got[i]) != strings.TrimSpace(want[i]) {
			t.Errorf("line %d, after %q:\nsimulated: %s\non Linux:  %s", i+1, heading, got[i], want[i])
		}
	}
}

func TestAMachineHasSpecialFilesAndLimits(t *testing.T) {
	const want = `hosts true
user /root
executable -r-xr-xr-x
stat 52
null <nil> ""
proc mkdir /proc/new: read-only file system
descriptors 1
random 16 16 false
direct <nil> invalid argument invalid argument invalid argument
limit truncate /tmp/direct: file too large
end
`
	if got := runProgram(t, fileCases, "special"); got != want {
		t.Errorf("got:\n%swant:\n%s", got, want)
	}
}

func TestADiskHasALimit(t *testing.T) {
	shorttest.OnlyLong(t, "it takes a GiB of memory")
	got := runProgram(t, fileCases, "fill")
	if !strings.Contains(got, "more than 1024 MiB on a disk") || !strings.HasSuffix(got, "no space left on device\nroom again <nil>\n") {
		t.Error(got)
	}
}

func TestAProgramRemovesOnlyItsOwnFiles(t *testing.T) {
	dir := t.TempDir()
	canary := filepath.Join(dir, "canary")
	if err := os.WriteFile(canary, []byte("real"), 0o600); err != nil {
		t.Fatal(err)
	}
	if got := runProgram(t, fileCases, "remove", dir); got != strings.Repeat("true \"simulated\" true\n", 5) {
		t.Errorf("the program has seen:\n%s", got)
	}
	if data, err := os.ReadFile(canary); string(data) != "real" {
		t.Errorf("the real file has %q: %v", data, err)
	}
}

func TestOnlyAPowerLossTakesUnsyncedWrites(t *testing.T) {
	for _, test := range []struct {
		kind        string
		strictNames bool
		want        string
	}{
		{schedule.Crash, true, "write=new fsync=new osync=new store=new msync=new store-fsync=new munmap=new unnamed=new"},
		{schedule.PowerLoss, true, "write=old fsync=new osync=new store=old msync=new store-fsync=new munmap=old unnamed="},
		{schedule.PowerLoss, false, "write=old fsync=new osync=new store=old msync=new store-fsync=new munmap=old unnamed=new"},
	} {
		kind, want, c := test.kind, test.want, cluster(program(t, fileCases, "durability"))
		c.StrictNames = test.strictNames
		fault := schedule.Fault{Kind: kind, Nodes: []uint64{1}, AtNs: int64(time.Second), ForNs: int64(time.Second)}
		if kind == schedule.PowerLoss {
			fault.Mode = "all"
		}
		r := simulate(t, c, 1, 5*time.Second, fault)
		if got, _, _ := strings.Cut(printed(r, "server"), "\n"); got != want || !r.Passed {
			t.Errorf("after the fault %s:\ngot  %s\nwant %s\n%+v", kind, got, want, r.Violations)
		}
	}
}

// A program may rely on all that it finds in a file which is only written with O_SYNC.
func TestAKillDoesNotSeparateAWriteFromItsSync(t *testing.T) {
	for seed := range uint64(16) {
		r := simulate(t, cluster(program(t, fileCases, "osync")), seed, time.Second,
			schedule.Fault{Kind: schedule.Crash, Nodes: []uint64{1}, AtNs: 3e8, ForNs: 1e8},
			schedule.Fault{Kind: schedule.PowerLoss, Nodes: []uint64{1}, AtNs: 6e8, ForNs: 1e8, Mode: "all"})
		if sizes := strings.Fields(printed(r, "server")); len(sizes) < 2 || sizes[0] != sizes[1] {
			t.Errorf("seed %d: the sizes after the kill and after the power loss are %v", seed, sizes)
		}
	}
}

func TestFaultsOfTheDiskReachTheProgram(t *testing.T) {
	const healthy = "room: true, write: <nil>, sync: <nil>\n"
	const want = healthy + "room: false, write: no space left on device, sync: <nil>\n" +
		healthy + "room: true, write: <nil>, sync: input/output error\n" + healthy
	r := simulate(t, cluster(program(t, fileCases, "faults")), 1, 5*time.Second,
		schedule.Fault{Kind: schedule.FullDisk, Nodes: []uint64{1}, AtNs: int64(1050 * time.Millisecond), ForNs: int64(time.Second)},
		schedule.Fault{Kind: schedule.SyncErrors, Nodes: []uint64{1}, AtNs: int64(3050 * time.Millisecond), ForNs: int64(time.Second)})
	if got := printed(r, "server"); !strings.HasPrefix(got, want) {
		t.Errorf("got:\n%swant:\n%s", got, want)
	}
}
