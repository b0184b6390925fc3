package clusterfile

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

// forgetful is a server that promises a number before it has synced it, and finds that out after a restart.
const forgetful = `servers:
  db:
    user: somebody
    prepare: mkdir /data && echo 0 > /data/stored && echo 0 > /data/promised
    run: sh /app/serve.sh
    ready: test -e /tmp/up
    mount: {/app: ./app}
faults: [crash, power-loss]
sectors: atomic
duration: 2s
`

const serve = `n=$(tail -n 1 /data/promised)
[ "$(tail -n 1 /data/stored)" -ge $n ] || { echo "$n is lost"; kill -ABRT $$; }
touch /tmp/up
while sleep 0.2; do
  n=$((n + 1))
  echo $n >> /data/stored
  echo $n >> /data/promised
  sync /data/promised
done
`

// TestAShellScriptGoesFromASweepToAnExplanation is part of a plain go test, because it compiles nothing.
func TestAShellScriptGoesFromASweepToAnExplanation(t *testing.T) {
	inTestData(t)
	write(t, "c.yaml", forgetful)
	write(t, "app/serve.sh", serve)
	sim(t, sweep.ExitViolated, "sim sweep c.yaml --seeds 1..6 --workers 1 --max-failures 1 --shrink 0%",
		"sim: preparing db", "SIGABRT")
	failed, _ := filepath.Glob("out/artefacts/*/schedule.json")
	sim(t, sweep.ExitPassed, "sim shrink c.yaml "+failed[0]+" --workers 1 --runs 25 -o small.json")
	if faults := saved(t, "small.json").Faults; len(faults) != 1 || faults[0].Kind != schedule.PowerLoss {
		t.Errorf("the shrunk schedule has %+v", faults)
	}
	if out := sim(t, sweep.ExitViolated, "sim explain c.yaml small.json --pivot=false", "is lost",
		"of /data/stored"); strings.Contains(out, "preparing") {
		t.Error("the disk is prepared again")
	}

	write(t, "app/serve.sh", strings.Replace(serve, "/data/stored\n", "/data/stored; sync /data/stored\n", 1))
	if out := sim(t, sweep.ExitPassed, "sim run c.yaml --schedule small.json"); strings.Contains(out, "preparing") {
		t.Error("the disk is prepared again after a change of a file that prepare does not read")
	}
}

func TestCommandsThatCannotRunAreNamed(t *testing.T) {
	inCopy(t)
	for keys, want := range map[string]string{
		"run: postgress":                           "db: postgress cannot be started: there is no such program in PATH",
		"run: sleep 9, ready: /etc/hosts":          "db: ready: /etc/hosts cannot be started: permission denied",
		"run: sleep 9, prepare: 'echo no; exit 3'": "prepare: db exits with code 3: no",
	} {
		write(t, "c.yaml", "servers: {db: {"+keys+"}}\n")
		sim(t, sweep.ExitBadInput, "sim run c.yaml --seed 1", want)
	}
}

func TestAProgramWithCgoIsTraced(t *testing.T) {
	if _, err := exec.LookPath("cc"); err != nil {
		t.Skip("there is no C compiler")
	}
	inCopy(t)
	write(t, "c/main.go", "package main\n\n// int six(void) { return 6; }\nimport \"C\"\n\nimport \"os\"\n\nfunc main() { os.Exit(int(C.six())) }\n")
	write(t, "c.yaml", least+"    args: serve\nclients: {c: {build: ./c}}\nfaults: none\nduration: 1s\n")
	sim(t, sweep.ExitViolated, "sim run c.yaml --seed 1", "./c uses cgo, so it is built as usual",
		"c exits with code 6")
}

func TestLaterGroupsWaitForAServerThatRunsOnce(t *testing.T) {
	inCopy(t)
	const file = `servers:
  migrate: {prepare: echo migrated > /text, run: "sleep 1; read text < /text; echo $text; exit 0", once: true}
  db: {run: "echo serves; exec sleep 99", count: 2, aliases: [db, db.example.com]}
clients:
  c: {run: "getent ahostsv4 db.example.com | head -1; getent hosts db-2; exit 3"}
faults: [crash]
duration: 1s
`
	write(t, "c.yaml", file)
	out := sim(t, sweep.ExitViolated, "sim run c.yaml --seed 3 --verbose", "crash of db",
		"10.0.0.2        STREAM db.example.com", "10.0.0.3        db-2")
	if strings.Count(out, "migrate: migrated") != 1 || strings.Index(out, "migrated") > strings.Index(out, "serves") || strings.Contains(out, "crash of migrate") {
		t.Errorf("the migration does not run once, first and undisturbed:\n%s", out)
	}
	write(t, "c.yaml", strings.Replace(file, "exit 3", "exit 0", 1)+"settle: 10s\n")
	if out := sim(t, sweep.ExitNothingProven, "sim run c.yaml --seed 1"); strings.Contains(out,
		"does not keep running") {
		t.Error(out)
	}
	write(t, "c.yaml", strings.Replace(file, "exit 0", "exit 1", 1))
	sim(t, sweep.ExitViolated, "sim run c.yaml --seed 1", "migrate is never ready: it exits with code 1: migrated")
}
