//go:build linux

package binaries

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/internal/shorttest"
	"github.com/lockstep-log/lockstep/sim/programs/rules"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// atFirst returns a server that runs a script at its first start, and only waits at later ones.
func atFirst(script, source string) *Cluster {
	c := cluster(shell("test -e /began && exec sleep 9999; : >/began; " + script))
	c.Servers[0].Files = []File{{Path: "/source", Data: []byte(source), Perm: 0o600}}
	return c
}

func needs(t *testing.T, program string) {
	t.Helper()
	shorttest.Skip(t)
	if _, err := os.Stat("/usr/bin/" + program); err != nil {
		t.Skip("there is no " + program)
	}
}

// wantCrash checks that the only violation is the crash that names an error. Without a name, the run must pass.
func wantCrash(t *testing.T, r *runs.Result, name string) {
	t.Helper()
	if name == "" && r.Passed {
		return
	}
	if name == "" || len(r.Violations) != 1 || r.Violations[0].Oracle != "crash" ||
		!strings.HasPrefix(r.Violations[0].Message, "server has crashed: "+name) {
		t.Errorf("want the crash %q, got %+v\n%s", name, r.Violations, printed(r, "server"))
	}
}

func TestUncaughtExceptions(t *testing.T) {
	const (
		python  = "exec python3 -S /source"
		node    = "exec node /source"
		logs    = "import sys, time, traceback\ntry: 1/0\nexcept Exception: traceback.print_exc()\n"
		refused = "import socket; socket.create_connection(('127.0.0.1', 9))"
	)
	for name, c := range map[string]struct{ script, source, want string }{
		"python3 main":    {python, "raise ValueError('a\\nb')", "ValueError: a"},
		"python3 chain":   {python, "try: {}[1]\nexcept KeyError: raise OSError('last')", "OSError: last"},
		"python3 atexit":  {python, "import atexit; atexit.register(print, 'bye'); assert 0", "AssertionError"},
		"python3 long":    {python, "def f(): g()\ndef g(): f()\nf()", "RecursionError"},
		"python3 wrapper": {"python3 -S /source; sleep 9999", "assert 0", "AssertionError"},
		"python3 pipe":    {"python3 -S /source 2>&1 | tee /log", "assert 0", "AssertionError"},
		"python3 group": {
			python, "raise ExceptionGroup('g', [KeyError(1)])", "ExceptionGroup: g (1 sub-exception): KeyError: 1",
		},
		"python3 thread": {
			python, "import threading, time; threading.Thread(target=lambda: 1/0).start(); time.sleep(9999)",
			"ZeroDivisionError",
		},
		"python3 task": {
			python, "import asyncio\nasync def f(): 1/0\n" +
				"async def m(): asyncio.create_task(f()); await asyncio.sleep(9999)\nasyncio.run(m())",
			"ZeroDivisionError",
		},
		"python3 thread without peer": {
			python, "import threading, time\ndef f(): " + refused + "\n" +
				"threading.Thread(target=f).start(); time.sleep(9999)",
			"ConnectionRefusedError",
		},
		"python3 unfinished line": {
			"python3 -S /source; sleep 9999", "print('loading', end='', flush=True); assert 0", "AssertionError",
		},
		"python3 logged":   {python, logs + "time.sleep(0.5); sys.exit(1)", ""},
		"python3 gives up": {python, "def f():\n " + strings.ReplaceAll(logs, "\n", "\n ") + "sys.exit(1)\nf()", ""},
		"python3 no peer":  {python, refused, ""},
		"node rejection":   {node, "Promise.reject(new RangeError('x'))", "RangeError: x"},
		"node wrapper":     {"node /source; exit 0", "throw 'only a text'", "only a text"},
		"node logged":      {node, "console.error(new Error('x')); process.exit(1)", ""},
		"node no peer":     {node, "require('net').connect(9, '127.0.0.1')", ""},
	} {
		t.Run(name, func(t *testing.T) {
			needs(t, strings.Fields(name)[0])
			wantCrash(t, simulate(t, atFirst(c.script, c.source), 1, 2*time.Second), c.want)
		})
	}
}

func TestPanicsOfRust(t *testing.T) {
	shorttest.Skip(t)
	if _, err := exec.LookPath("rustc"); err != nil {
		t.Skip("there is no rustc")
	}
	binary := filepath.Join(t.TempDir(), "server")
	rustc := exec.CommandContext(t.Context(), "rustc", "-o", binary, "-")
	rustc.Stdin = strings.NewReader(`fn main() {
		let _ = std::thread::spawn(|| panic!("in a thread")).join();
		loop { std::thread::park() }
	}`)
	if out, err := rustc.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	c := cluster(Program{Traced: true, Binary: binary, Args: []string{"server"}})
	wantCrash(t, simulate(t, c, 1, time.Second), "panic: in a thread, at <anon>:2:")
}

// TestTheWordsOfOtherRuntimes repeats what Java 17, Ruby 3.1 and Go print.
func TestTheWordsOfOtherRuntimes(t *testing.T) {
	const (
		java = "Exception in thread \"main\" java.lang.IllegalStateException: no\n\tat A.main(A.java:1)\n"
		ruby = "-e:1:in `f': a (RuntimeError)\n\tfrom -e:1:in `<main>'\n"
		inGo = "panic: no\n\ngoroutine 1 [running]:\nmain.main()\n\t/main.go:3 +0x25\n"
	)
	thread := "#<Thread:0x00007f849dbdd458 -e:1 run> terminated with exception (report_on_exception is true):\n"
	for _, c := range []struct{ words, then, want string }{
		{java, "sleep 9999", "java.lang.IllegalStateException: no"},
		{java + "Caused by: java.net.ConnectException: Connection refused\n", "exit 1", ""},
		{"Exception in thread \"poller\" java.net.ConnectException\n", "sleep 9999", "java.net.ConnectException"},
		{"Node.js v20.1.0\n", "sleep 9999", ""},
		{"Node.js v20.1.0\n", "exit 1", "an uncaught exception"},
		{"^\nError: ECONNREFUSED\nNode.js v20.1.0\nError\nNode.js v20.1.0\n", "exit 1", "an uncaught exception"},
		{ruby, "exit 1", "RuntimeError: a, at -e:1"},
		{ruby, "sleep 9999", ""},
		{thread + ruby, "sleep 9999", "RuntimeError: a"},
		{inGo, "exit 2", "panic: no"},
		{inGo, "sleep 9999", ""},
	} {
		wantCrash(t, simulate(t, atFirst("cat /source; "+c.then, c.words), 1, time.Second), c.want)
	}
}

func TestALostPeerCrashesAServerThatHasServed(t *testing.T) {
	needs(t, "python3")
	c := atFirst("exec python3 -S /source", "import socket; socket.create_server(('', 80)).accept()\n"+
		"socket.create_connection(('127.0.0.1', 9))")
	client := Program{Traced: true, Args: []string{"/bin/bash", "-c", "sleep 1; : </dev/tcp/server/80"}}
	c.Clients = cluster(idle, client).Clients
	wantCrash(t, simulate(t, c, 1, 2*time.Second), "ConnectionRefusedError")
}

func TestAFullDiskExcusesAnExceptionButNoSlip(t *testing.T) {
	needs(t, "python3")
	full := schedule.Fault{Kind: schedule.FullDisk, AtNs: 5e8, ForNs: 2e9, Nodes: []uint64{1}}
	const writes = "import time; time.sleep(1)\ntry: open('/data', 'wb', 0).write(bytes(1 << 16))\nexcept OSError: "
	for reaction, want := range map[string]string{"raise": "", "None.close()": "AttributeError"} {
		c := atFirst("exec python3 -S /source", writes+reaction)
		c.Servers[0].Restart = rules.Restart{Never: true}
		r := simulate(t, c, 1, 3*time.Second, full)
		wantCrash(t, r, want)
		if !strings.Contains(printed(r, "server"), "No space left") {
			t.Errorf("the disk was not full:\n%s", printed(r, "server"))
		}
	}
}

func TestRestartPolicies(t *testing.T) {
	const twice = "test -e /2 && exec sleep 9999; test -e /1 && : >/2; : >/1; exit "
	crash := schedule.Fault{Kind: schedule.Crash, AtNs: 5e8, ForNs: 1e8, Nodes: []uint64{1}}
	stop := schedule.Fault{Kind: schedule.Stop, AtNs: 4e9, ForNs: 1e8, Nodes: []uint64{1}}
	for _, c := range []struct {
		script string
		policy rules.Restart
		want   string
	}{
		{twice + "1", rules.Restart{}, ""},
		{twice + "1", rules.Restart{Never: true}, "server stays down (restart: no): it exits with code 1"},
		{twice + "1", rules.Restart{OnFailure: true}, ""},
		{twice + "0", rules.Restart{OnFailure: true}, "(restart: on-failure): it exits with code 0"},
		{twice + "1", rules.Restart{OnFailure: true, Most: 2}, ""},
		{twice + "1", rules.Restart{OnFailure: true, Most: 1}, "(restart: on-failure:1)"},
		{"exec sleep 9999", rules.Restart{Never: true}, ""},
	} {
		servers := cluster(shell(c.script))
		servers.Servers[0].Restart = c.policy
		if r := simulate(t, servers, 1, 5*time.Second, crash, stop); c.want != "" {
			wantFailure(t, r, "exit", c.want)
		} else if !r.Passed {
			t.Errorf("%s with %v: %+v", c.script, c.policy, r.Violations)
		}
	}
}
