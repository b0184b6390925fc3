//go:build linux

package binaries

import (
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/internal/shorttest"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// inC compiles a program of testdata/c, once for all tests.
func inC(t testing.TB, name string, args ...string) Program {
	t.Helper()
	return compiled(t, "cc", name, args...)
}

// withEachLibrary runs a test with a compiler for glibc, and with one for musl.
func withEachLibrary(t *testing.T, test func(t *testing.T, compiler string)) {
	for _, compiler := range []string{"cc", "musl-gcc"} {
		t.Run(compiler, func(t *testing.T) { test(t, compiler) })
	}
}

func compiled(t testing.TB, compiler, name string, args ...string) Program {
	t.Helper()
	shorttest.Skip(t)
	if _, err := exec.LookPath(compiler); err != nil {
		t.Skip("there is no " + compiler)
	}
	binary := filepath.Join(binaries, name+"-by-"+compiler)
	if _, err := os.Stat(binary); err != nil {
		cc := exec.CommandContext(t.Context(), compiler, "-O1", "-w", "-pthread", "-mrdrnd", "-mrdseed", "-o", binary, "testdata/c/"+name+".c")
		if out, err := cc.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
	}
	return Program{Traced: true, Binary: binary, Args: append([]string{name}, args...)}
}

func shell(script string) Program {
	return Program{Traced: true, Args: []string{"/bin/sh", "-c", script}}
}

var idle = shell("exec sleep 9999")

// succeeds runs a cluster without faults, and returns what its first client has printed.
func succeeds(t testing.TB, c *Cluster, seed uint64) (output string, r *runs.Result) {
	t.Helper()
	r = simulate(t, c, seed, time.Millisecond)
	if !r.Passed {
		t.Fatalf("%s\n%+v", printed(r, "client-1"), r.Violations)
	}
	return printed(r, "client-1"), r
}

func TestAProgramInCFindsWhatItFindsOnLinux(t *testing.T) {
	withEachLibrary(t, conforms)
}

func conforms(t *testing.T, compiler string) {
	compareWithLinux(t, compiled(t, compiler, "conformance"), "/tmp")
}

// compareWithLinux runs a program on real Linux and below a folder of a simulated machine, and compares what it prints.
func compareWithLinux(t *testing.T, p Program, folder string) {
	onLinux := exec.CommandContext(t.Context(), p.Binary)
	onLinux.Dir = t.TempDir()
	out, err := onLinux.Output()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	want := strings.Split(strings.ReplaceAll(string(out), " \n", "\n"), "\n")
	for _, user := range []string{"root", "somebody"} {
		c := cluster(idle, shell("cd "+folder+"; mkdir empty; cd empty; exec /test/conformance"))
		c.Clients[0].User, c.Clients[0].Mounts = user, []Mount{{At: "/test/conformance", From: p.Binary}}
		output, _ := succeeds(t, c, 1)
		got := strings.Split(output, "\n")
		for i := range max(len(got), len(want)) {
			if i >= len(got) || i >= len(want) {
				t.Fatalf("as %s, there are %d lines instead of %d:\n%s", user, len(got), len(want), output)
			} else if got[i] != want[i] {
				t.Errorf("as %s, line %d is %q instead of %q", user, i+1, got[i], want[i])
			}
		}
	}
}

func TestTheNamesOfMachinesResolveInC(t *testing.T) {
	withEachLibrary(t, func(t *testing.T, compiler string) {
		if got, _ := succeeds(t, cluster(idle, compiled(t, compiler, "cases", "resolve", "server")), 1); got != "10.0.0.1 server 1\n" {
			t.Errorf("got %q", got)
		}
	})
}

func TestAnAliasHasOneAddress(t *testing.T) {
	c := cluster(idle, shell("grep -iw -e db -e server /etc/hosts"))
	c.Servers[0].Aliases, c.Clients[0].Aliases = []string{"db"}, []string{"DB", "server"}
	if got, _ := succeeds(t, c, 1); strings.ReplaceAll(got, "[grep] ", "") != "10.0.0.1 server\n10.0.0.1 db\n" {
		t.Errorf("got %q", got)
	}
}

func TestAnotherUserMayNotDoWhatOnlyTheOwnerMay(t *testing.T) {
	const refused, denied, done = "Operation not permitted\n", "Permission denied\n", "done\n"
	const want = refused + refused + done + refused + done + denied + refused + denied + done + refused
	if got, _ := succeeds(t, cluster(idle, inC(t, "cases", "stranger")), 1); got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}

func TestAnUnknownCallIsReportedWithItsProgram(t *testing.T) {
	c := cluster(idle, shell("/cases unknown-once; true"))
	c.Clients[0].Mounts = []Mount{{At: "/cases", From: inC(t, "cases").Binary}}
	got, _ := succeeds(t, c, 1)
	if !strings.Contains(got, "refuses system call 499; the caller is cases at main+") || !strings.HasSuffix(got, "[cases] Function not implemented\n") {
		t.Errorf("got\n%s", got)
	}
}

func TestACallThatIsRetriedInVainIsNamedInTheFailure(t *testing.T) {
	const clause = " keeps trying system call 499, which the simulator refuses"
	retries := inC(t, "cases", "retries", "-1")
	unready, givesUp := cluster(retries), cluster(idle, shell("/cases retries 5; exec sleep 9999"))
	unready.Servers[0].Ready = []string{"sleep", "9999"}
	givesUp.Clients[0].Mounts = []Mount{{At: "/cases", From: retries.Binary}}
	for _, c := range []struct {
		cluster          *Cluster
		message, details string
	}{
		{unready, "server is not ready after 10m0s; server" + clause, ""},
		{cluster(idle, retries), "client-1 has not ended, 10m0s after the faults; client-1" + clause, ""},
		{cluster(retries, idle), "client-1 has not ended, 10m0s after the faults", "server" + clause},
		{givesUp, "client-1 has not ended, 10m0s after the faults", ""},
	} {
		r := simulate(t, c.cluster, 1, time.Second)
		if r.Passed || r.Violations[0].Message != c.message || !strings.Contains(r.Violations[0].Details, c.details) {
			t.Errorf("want %q with %q, got %+v", c.message, c.details, r.Violations)
		}
	}
}

func TestAPortThatNobodyListensOnIsNamedInTheFailure(t *testing.T) {
	const want = "client-1 has not ended, 10m0s after the faults; client-1 keeps trying to connect to server:81, where nobody listens"
	// Port 80 opens late and closes again, so it is no mistake of the cluster file.
	r := simulate(t, cluster(inC(t, "cases", "listens"), inC(t, "cases", "dials")), 1, time.Second)
	if _, early := warned.Load("server:81"); r.Passed || r.Violations[0].Message != want || !early {
		t.Errorf("warned early: %v; %+v", early, r.Violations)
	}
}

func TestTheCgroupHasTheLimitsOfTheMachine(t *testing.T) {
	const want = "cgroup2fs\n100000 100000\n4294967296\n"
	got, _ := succeeds(t, cluster(idle, shell(`cd $(grep ' - cgroup2 ' /proc/self/mountinfo | cut -d' ' -f5)$(cut -d: -f3 /proc/self/cgroup)
		echo "$(stat -fc %T .; cat cpu.max memory.max)"`)), 1)
	if got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}

func TestAllChanceComesFromTheSeed(t *testing.T) {
	c := cluster(idle, inC(t, "cases", "chance"))
	first, r := succeeds(t, c, 1)
	if again, repeated := succeeds(t, c, 1); again != first || repeated.Hash != r.Hash {
		t.Fatalf("one seed gives\n%sand\n%s", first, again)
	}
	other, _ := succeeds(t, c, 2)
	for line := range strings.Lines(first) {
		if strings.Contains(other, line) != strings.HasPrefix(line, "addresses") {
			t.Errorf("only the addresses should be the same for two seeds:\n%s%s", first, other)
		}
	}
}

func TestCPUIDHidesTheCoreAndRdrand(t *testing.T) {
	if got, _ := succeeds(t, cluster(idle, inC(t, "cases", "processor")), 1); got != "0 0\n" {
		t.Errorf("got %q", got)
	}
}

// TestTheRealTimerLeavesNoTrace has a loop that counts in memory, so that its registers repeat, and one that waits.
func TestTheRealTimerLeavesNoTrace(t *testing.T) {
	shorttest.Skip(t)
	for _, p := range []Program{inC(t, "cases", "computes"), shell("cd /tmp; exec /conformance")} {
		c := cluster(idle, p)
		c.Clients[0].Mounts = []Mount{{At: "/conformance", From: inC(t, "conformance").Binary}}
		_, first := succeeds(t, c, 1)
		for range 3 {
			if _, again := succeeds(t, c, 1); again.Hash != first.Hash {
				t.Fatalf("%v: the hash is %x and then %x", p.Args, first.Hash, again.Hash)
			}
		}
	}
}

func TestOnlyALoopThatPollsWithoutWorkIsDelayed(t *testing.T) {
	for want, args := range map[string][]string{"delayed\n": {"polls"}, "not delayed\n": {"polls", "works"}} {
		if got, _ := succeeds(t, cluster(idle, inC(t, "cases", args...)), 1); got != want {
			t.Errorf("%v is %s", args, got)
		}
	}
}

// TestProgramsRunWithoutPersonality refuses that call, as Docker's default profile does.
func TestProgramsRunWithoutPersonality(t *testing.T) {
	c := cluster(idle, inC(t, "cases", "chance"))
	want, _ := succeeds(t, c, 1)
	t.Run("with a filter", func(t *testing.T) {
		runtime.LockOSThread() // the thread ends with this test, and its filter with it
		code := []unix.SockFilter{
			{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS},
			{Code: unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K, K: unix.SYS_PERSONALITY, Jf: 1},
			{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ERRNO | uint32(unix.EPERM)},
			{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ALLOW},
		}
		filter := unix.SockFprog{Len: uint16(len(code)), Filter: &code[0]}
		if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
			t.Fatal(err)
		}
		if _, _, errno := unix.RawSyscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, 0, uintptr(unsafe.Pointer(&filter))); errno != 0 {
			t.Fatal(errno)
		}
		if got, _ := succeeds(t, c, 1); got != want {
			t.Errorf("got\n%swant\n%s", got, want)
		}
	})
}

func TestSlowPlacesShowARaceBetweenTwoLocks(t *testing.T) {
	for _, args := range [][]string{{"race"}, {"race", "busy"}} {
		c := cluster(inC(t, "cases", args...))
		if r := simulate(t, c, 1, time.Second); !r.Passed {
			t.Fatalf("%v fails without slow places: %+v", args, r.Violations)
		}
		slow := schedule.Fault{Kind: schedule.SlowPlaces, Role: schedule.RoleAll, ForNs: 1e9, SlowPPM: 1_000_000, LatencyNs: 5e6}
		r := simulate(t, c, 1, time.Second, slow)
		if r.Passed || !strings.Contains(r.Violations[0].Message, "SIGABRT") {
			t.Fatalf("%v with slow places: %+v", args, r.Violations)
		}
		var needed []string
		for _, place := range r.SlowPlaces {
			slow.SlowPPM, slow.Places = 0, []string{place}
			if !simulate(t, c, 1, time.Second, slow).Passed {
				needed = append(needed, place)
			}
		}
		if len(needed) != 1 || !strings.HasPrefix(needed[0], "deposit+0x") {
			t.Errorf("%v: of the places %q, these show the race: %q", args, r.SlowPlaces, needed)
		}
	}
}

func TestFailuresOfTracedProgramsAreExplained(t *testing.T) {
	ready := cluster(shell("echo no root here; exit 1"))
	ready.Servers[0].Ready = []string{"false"}
	for _, c := range []struct {
		cluster          *Cluster
		message, details string
	}{
		{cluster(inC(t, "cases", "child-crashes")), "server has crashed with SIGSEGV in its process cases", "follow_null+0x"},
		{cluster(inC(t, "cases", "unknown")), "server hangs: it repeats system call 499 without end", ""},
		{cluster(inC(t, "cases", "refused")), "server hangs: it repeats system call 298 (perf_event_open) without end", ""},
		{cluster(inC(t, "cases", "mangled")), "server ", "\tbank::Account::deposit+0x"},
		{cluster(inC(t, "cases", "mangled")), "server ", "\tbank::serve+0x"},
		{cluster(shell("missing-program")), "server cannot start: it exits with code 127", "missing-program: not found"},
		{ready, "server is never ready: it exits with code 1: no root here", ""},
		{cluster(idle, shell("sleep 9999 | cat")), "client-1 has not ended", "of sleep, in nanosleep"},
	} {
		r := simulate(t, c.cluster, 1, time.Second)
		if r.Passed || !strings.HasPrefix(r.Violations[0].Message, c.message) || !strings.Contains(r.Violations[0].Details, c.details) {
			t.Errorf("want %q with %q, got %+v", c.message, c.details, r.Violations)
		}
	}
}

// TestAKillByTheRealMachineIsReported kills the test's own program, which has more threads than its memory has stacks.
func TestAKillByTheRealMachineIsReported(t *testing.T) {
	c := cluster(idle, inC(t, "cases", "crowd", "600"))
	s := schedule.Defaults(1)
	s.Nodes, s.Replication, s.MinISR, s.DurationNs, s.Faults = 1, 1, 1, 1e8, nil
	var id int
	stop := &runs.Stop{AtNs: 1, Stopped: func(_ sim.Time, machines []runs.Stopped) { id = machines[1].ProcessID }}
	var once sync.Once
	sink := func(e sim.Event) {
		if e.Kind == sim.KindTrace && e.C == logged {
			once.Do(func() { killSoon(t, id) })
		}
	}
	r, err := c.Run(s, runs.Options{Stop: stop, Sink: sink})
	if err != nil || r.Passed || !strings.Contains(r.Violations[0].Message, "killed by the real machine") {
		t.Errorf("got %v and %+v", err, r)
	}
}

func killSoon(t *testing.T, id int) {
	process, err := os.FindProcess(id) // it stays this process, even if another one gets the id
	if id <= 0 || err != nil {
		t.Errorf("there is no process %d: %v", id, err)
		return
	}
	time.AfterFunc(50*time.Millisecond, func() { _ = process.Kill() })
}

func TestTracedProgramsDoNotReachTheRealMachine(t *testing.T) {
	dir := t.TempDir()
	canary, mounted := filepath.Join(dir, "canary"), filepath.Join(dir, "mounted")
	for _, err := range []error{
		os.WriteFile(canary, []byte("secret"), 0o600), os.Mkdir(mounted, 0o700), os.WriteFile(mounted+"/file", []byte("real\n"), 0o600),
		os.Symlink(canary, mounted+"/absolute"), os.Symlink("../canary", mounted+"/relative"), os.Symlink("..", mounted+"/up"),
	} {
		if err != nil {
			t.Fatal(err)
		}
	}
	listener, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	c := cluster(idle, shell(fmt.Sprintf(`/cases escape %s %d; cd /m; exec 2>/dev/null
		cat absolute relative up/canary /n/up/canary; echo more >> file; echo new > new; cat file new; rm file; cat file || echo gone; sleep 9999 &`,
		canary, listener.Addr().(*net.TCPAddr).Port)))
	c.Clients[0].Mounts = []Mount{{At: "/m", From: mounted}, {At: "/n", From: mounted}, {At: "/n/up/inner", From: mounted}, {At: "/cases", From: inC(t, "cases").Binary}}
	before := realChildren(t)
	const want = "[cases] -1 -1 -1\n[cases] -1\n[cat] real\n[cat] more\n[cat] new\ngone\n"
	if got, _ := succeeds(t, c, 1); got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
	file, _ := os.ReadFile(mounted + "/file")
	names, _ := os.ReadDir(mounted)
	if _, err := os.Stat(canary); err != nil || string(file) != "real\n" || len(names) != 4 {
		t.Errorf("the real files have changed: %v, %q, %v", err, file, names)
	}
	_ = listener.SetDeadline(time.Now().Add(10 * time.Millisecond))
	if _, err := listener.Accept(); err == nil {
		t.Error("a connection has reached the real machine")
	}
	if after := realChildren(t); !slices.Equal(after, before) {
		t.Errorf("the processes %v were there before the run, and %v after it", before, after)
	}
}

// realChildren returns the ids of the processes that this one has started.
func realChildren(t *testing.T) (ids []string) {
	t.Helper()
	all, _ := filepath.Glob("/proc/[0-9]*/status")
	for _, name := range all {
		if text, _ := os.ReadFile(name); strings.Contains(string(text), fmt.Sprintf("\nPPid:\t%d\n", os.Getpid())) {
			ids = append(ids, filepath.Base(filepath.Dir(name)))
		}
	}
	return ids
}

func TestAPowerLossTakesWhatATracedProgramHasNotSynced(t *testing.T) {
	c := cluster(shell(`cd /data; if test -e synced; then stat -c %a /run; cat first synced; wc -c < unsynced; else
		echo 2 > synced; : > unsynced; sync synced unsynced .; echo 3 > unsynced; fi; exec sleep 9999`))
	c.Cache = t.TempDir()
	c.Servers[0].User, c.Servers[0].Prepare = "somebody", []string{"/bin/sh", "-c", "mkdir /data; chmod 700 /run; id -un > /data/first"}
	for kind, want := range map[string]string{schedule.Crash: "[wc] 2\n", schedule.PowerLoss: "[wc] 0\n"} {
		f := schedule.Fault{Kind: kind, Nodes: []uint64{1}, AtNs: 5e8, ForNs: 1e8}
		if kind == schedule.PowerLoss {
			f.Mode = "all"
		}
		if got := printed(simulate(t, c, 1, time.Second, f), "server"); got != "[stat] 700\n[cat] somebody\n[cat] 2\n"+want {
			t.Errorf("after a %s:\n%s", kind, got)
		}
	}
}

func TestEachMachineIsPreparedWithItsOwnRandomNumbers(t *testing.T) {
	c := cluster(shell(`read id < /id; echo $id; exec sleep 9999`))
	c.Cache = t.TempDir()
	c.Servers[0].Prepare = []string{"/bin/sh", "-c", "od -An -tx8 -N8 /dev/urandom > /id"}
	c.Servers = append(c.Servers, c.Servers[0])
	c.Servers[1].Name = "other"
	r := simulate(t, c, 1, time.Second)
	if first, second := printed(r, "server"), printed(r, "other"); first == "" || second == "" || first == second {
		t.Errorf("the ids are %q and %q", first, second)
	}
}

func TestHardLinksSurvivePrepareAndOnlyASyncedOneAPowerLoss(t *testing.T) {
	c := cluster(shell(`cd /data; if test -e synced; then stat -c '%n %h %s' *; else
		rm first; ln second synced; echo more >> synced; sync synced .; ln synced unsynced; fi; exec sleep 9999`))
	c.Cache = t.TempDir()
	c.Servers[0].Prepare = []string{"/bin/sh", "-c", "mkdir /data; cd /data; echo 1 > first; ln first second; ln first third"}
	for kind, want := range map[string]string{
		schedule.Crash:     "second 4 7\nsynced 4 7\nthird 4 7\nunsynced 4 7\n",
		schedule.PowerLoss: "second 3 7\nsynced 3 7\nthird 3 7\n",
	} {
		f := schedule.Fault{Kind: kind, Nodes: []uint64{1}, AtNs: 5e8, ForNs: 1e8}
		if kind == schedule.PowerLoss {
			f.Mode = "all"
		}
		if got := strings.ReplaceAll(printed(simulate(t, c, 1, time.Second, f), "server"), "[stat] ", ""); got != want {
			t.Errorf("after a %s:\n%s", kind, got)
		}
	}
}

func TestARealFileCanBeLinked(t *testing.T) {
	mounted := t.TempDir()
	if err := os.WriteFile(mounted+"/file", []byte("real\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	c := cluster(idle, shell(`cd /m; ln file second; echo more >> second; echo $(cat file); rm file; echo *; ln second file
		echo $(stat -c %h file); rm file; mkfifo file; echo $(stat -c %F file; cat second)`))
	c.Clients[0].Mounts = []Mount{{At: "/m", From: mounted}}
	if got, _ := succeeds(t, c, 1); got != "real more\nsecond\n2\nfifo real more\n" {
		t.Errorf("got\n%s", got)
	}
	if data, _ := os.ReadFile(mounted + "/file"); string(data) != "real\n" {
		t.Errorf("the real file has %q", data)
	}
}

func TestInspectSavesHardLinks(t *testing.T) {
	c := cluster(shell("cd /tmp; echo 1 > gone; ln gone a; mkdir d; ln a d/b; rm gone; while sleep 0.2; do :; done"))
	s, folder := schedule.Defaults(1), t.TempDir()
	s.Nodes, s.Replication, s.MinISR, s.DurationNs, s.Faults = 1, 1, 1, 1e9, nil
	stop := &runs.Stop{AtNs: 5e8, Stopped: func(_ sim.Time, machines []runs.Stopped) {
		if err := errors.Join(machines[0].Save(folder), machines[0].Save(folder)); err != nil {
			t.Error(err)
		}
	}}
	if _, err := c.Run(s, runs.Options{Stop: stop}); err != nil {
		t.Fatal(err)
	}
	a, errA := os.Stat(folder + "/files/tmp/a")
	b, errB := os.Stat(folder + "/files/tmp/d/b")
	if errA != nil || errB != nil || !os.SameFile(a, b) || a.Size() != 2 {
		t.Errorf("the saved files are %v (%v) and %v (%v)", a, errA, b, errB)
	}
}

func TestACrashReleasesARobustMutexInAFile(t *testing.T) {
	crash := schedule.Fault{Kind: schedule.Crash, Nodes: []uint64{1}, AtNs: 5e8, ForNs: 1e8}
	if got := printed(simulate(t, cluster(inC(t, "cases", "hold")), 1, time.Second, crash), "server"); got != "Success\nOwner died\n" {
		t.Errorf("the two starts print:\n%s", got)
	}
}

func TestOthersWaitUntilAServerIsReady(t *testing.T) {
	c := cluster(shell("sleep 30; sync /tmp; touch /tmp/x; sync /tmp/x; touch /tmp/up; exec sleep 9999"), shell("date +%S"))
	c.Servers[0].Ready = []string{"test", "-e", "/tmp/up"}
	c.Servers = append(c.Servers, Machine{Name: "second", Group: "second", Versions: []Program{shell("echo started; exec sleep 9999")}})
	r := simulate(t, c, 1, 2*time.Second, schedule.Fault{Kind: schedule.Crash, Nodes: []uint64{2}, AtNs: 1e9, ForNs: 1e8})
	var starts []int64
	for _, m := range r.Timeline {
		if m.Text == "started" {
			starts = append(starts, m.AtNs/1e9)
		}
	}
	if r.Ops.OK != 0 {
		t.Errorf("%d operations of the start count", r.Ops.OK)
	}
	if !r.Passed || !slices.Equal(starts, []int64{30, 31}) || !strings.HasSuffix(printed(r, "client-1"), "30\n") {
		t.Errorf("the second server starts in the seconds %v, and the client in %s%+v", starts, printed(r, "client-1"), r.Violations)
	}
}

func TestSeedsInjectOnlyTheFaultsThatAGroupAllows(t *testing.T) {
	trial := Trial{Faults: []string{schedule.Crash, schedule.Pause, schedule.SlowPlaces}, Duration: 10 * time.Second, Settle: time.Minute}
	allowed := [][]string{{}, {schedule.Crash}, {schedule.Pause, schedule.SlowPlaces}}
	for _, kinds := range allowed {
		trial.Cluster.Servers = append(trial.Cluster.Servers, Machine{Versions: []Program{idle}, Faults: kinds})
	}
	seen := map[string]bool{}
	for seed := range uint64(100) {
		for _, f := range trial.Schedule(seed).Faults {
			seen[f.Kind] = true
			if f.Role != "" || len(f.Nodes) != 1 || !slices.Contains(allowed[f.Nodes[0]-1], f.Kind) {
				t.Fatalf("seed %d has %+v", seed, f)
			}
		}
	}
	if len(seen) != len(trial.Faults) {
		t.Errorf("the seeds have only %v", seen)
	}
}
