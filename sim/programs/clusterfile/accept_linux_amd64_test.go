package clusterfile

import (
	"os"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

const listener = `[perl, -MIO::Socket::INET, -e, '$s = IO::Socket::INET->new(LocalPort => 80, Listen => 9); ` +
	`while ($c = $s->accept) { print $c "ok\n"; close $c }']`

func TestARemarkNeedsTheKeyAccept(t *testing.T) {
	inCopyWithPerl(t)
	const ask = "read -t 1 < /dev/tcp/db/80"
	for _, c := range []struct {
		remark                      *runs.Remark
		server, kind, script, other string
	}{
		{remark: runs.OnlyRecovery, kind: "tests", script: "echo '# pass 1'"},
		{remark: runs.UncountedTests, kind: "always: '*', tests", script: "true"},
		{remark: runs.UncountedTests, kind: "always: '*', tests", script: `printf 'ok  \tshop\t0.1s\n'`},
		{remark: runs.SlowTests, kind: "always: '*', tests", script: "sleep 3; echo '# pass 1'"},
		{remark: runs.UnansweredLoad, kind: "load", script: "sleep 9999"},
		{remark: runs.UnsupportedCalls, kind: "run", script: "perl -e 'syscall 499'"},
		{remark: runs.ClosedPorts, kind: "run", script: "for i in 1 2; do : </dev/tcp/db/81; sleep 11; done"},
		{remark: runs.ClosedPorts, kind: "run", server: ", ports: [81]"},
		{remark: runs.FileWarnings, kind: "run", server: ", env: {PORT:80}"},
		{remark: runs.ServerExits, kind: "run", other: "  job: {run: 'mkdir /a && exit 1; sleep 9999'}\n"},
		{remark: runs.SkippedOperations, kind: "run", script: "echo skipped vacuum > /dev/lockstep"},
		{remark: runs.NoFaults, kind: "run", server: ", faults: [bad-read]"},
	} {
		t.Run(c.remark.Name, func(t *testing.T) {
			write(t, "suite/run", ask+"\n"+c.script+"\n")
			file := "faults: none\nduration: 1s\nsettle: 30s\nservers:\n  db: {run: " + listener + c.server + "}\n" +
				c.other + "clients:\n  c: {mount: {/suite: ./suite}, " + c.kind + ": bash /suite/run}\n" +
				"warmup: 1s\n"
			line := "accept: [" + c.remark.Name + "]"
			write(t, "c.yaml", file)
			if c.remark.Scope == runs.OneRun {
				sim(t, sweep.ExitNothingProven, "sim run c.yaml --seed 1 --trace t.bin", line, "NOTHING PROVEN seed=1")
				sim(t, sweep.ExitNothingProven, "sim replay c.yaml t.bin", "all equal", line)
			} else {
				sim(t, sweep.ExitPassed, "sim run c.yaml --seed 1")
			}
			const sweepAll = "sim sweep c.yaml --seeds 1..1 --workers 1 --report r.json"
			sim(t, sweep.ExitNothingProven, sweepAll, line, "NOTHING PROVEN seeds=1..1")
			write(t, "c.yaml", file+line)
			sim(t, sweep.ExitNothingProven, "sim report r.json", line)
			sim(t, sweep.ExitPassed, "sim merge c.yaml r.json")
			sim(t, sweep.ExitPassed, sweepAll+" --resume")
			sim(t, sweep.ExitPassed, "sim report r.json")
		})
	}
}

func TestALoadChecksRecovery(t *testing.T) {
	inCopyWithPerl(t)
	for _, c := range []struct {
		server, load string
		code         int
		want         string
	}{
		{"", "ask", sweep.ExitPassed, "PASS"},
		{"", "while :; do ask; sleep 1; done", sweep.ExitPassed, "PASS"},
		{"alarm 8; $SIG{ALRM} = sub { sleep 9999 };", "ask", sweep.ExitViolated, "after the faults"},
		{"alarm 8; $SIG{ALRM} = sub { sleep 9999 };", "ask; true", sweep.ExitViolated, "gets no answer"},
		{"alarm 8; $SIG{ALRM} = sub { sleep 9999 };", "read </dev/tcp/db/80", sweep.ExitViolated, "gets no answer"},
	} {
		write(t, "suite/run", "ask() { read -t 1 </dev/tcp/db/80; }; sleep 0.5\n"+c.load+"\n")
		write(t, "c.yaml", "faults: none\nduration: 8s\nsettle: 10s\n"+
			"servers: {db: {run: "+strings.Replace(listener, "$s =", c.server+"$s =", 1)+"}}\n"+
			"clients: {c: {mount: {/suite: ./suite}, load: bash /suite/run}}\n")
		sim(t, c.code, "sim run c.yaml --seed 1", c.want)
	}
}

func TestAnUnknownRemarkIsRefused(t *testing.T) {
	_, err := parse("c.yaml", []byte("servers: {db: {run: db}}\naccept: [server-exits, all]"))
	if err == nil || !strings.Contains(err.Error(), `c.yaml:2: there is no remark "all" to accept; write some of`) {
		t.Errorf("got %v", err)
	}
}

func TestTheManualListsEachRemark(t *testing.T) {
	page, err := os.ReadFile("../../../docs/simulate/checks.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, remark := range runs.Remarks {
		if !strings.Contains(string(page), "| `"+remark.Name+"` |") {
			t.Errorf("it lacks %s", remark.Name)
		}
	}
}
