package clusterfile

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

const otherPrograms = "the schedule was made with other programs, so the run may differ; "

func TestAScheduleNamesItsMountsAndPrograms(t *testing.T) {
	inCopy(t)
	const file = "servers: {db: {run: /bin/sleep 99}}\nclients: {c: {run: /bin/sh /app/c.sh, mount: {/app: ./app}}}\nfaults: none\nduration: 10ms\n"
	write(t, "c.yaml", file)
	write(t, "app/c.sh", "exit 3\n")
	sim(t, sweep.ExitViolated, "sim run c.yaml --seed 1 --schedule-out s.json --trace t.bin")
	silent := func(command string) {
		t.Helper()
		if out := sim(t, sweep.ExitViolated, command); strings.Contains(out, "warning") {
			t.Errorf("%s:\n%s", command, out)
		}
	}
	silent("sim run c.yaml --schedule s.json")

	write(t, "app/c.sh", "exit 4\n")
	const changed = otherPrograms + "changed: mount /app of c\n"
	sim(t, sweep.ExitViolated, "sim run c.yaml --schedule s.json --schedule-out again.json",
		"warning: s.json: "+changed, "exits with code 4")
	sim(t, sweep.ExitViolated, "sim explain c.yaml t.bin", "warning: t.bin: "+changed)
	silent("sim run c.yaml --schedule again.json")

	write(t, "c.yaml", strings.Replace(file, "/bin/sleep 99", "/usr/bin/env sleep 99", 1))
	sim(t, sweep.ExitViolated, "sim run c.yaml --schedule again.json",
		otherPrograms+"no longer used: /bin/sleep; new: /", "/usr/bin/env")

	released := saved(t, "s.json")
	released.Digests = nil
	write(t, "s.json", string(released.JSON()))
	silent("sim run c.yaml --schedule s.json")
}

func TestAScheduleNamesItsBuilds(t *testing.T) {
	inCopy(t)
	write(t, "c.yaml", "servers: {db: {build: ./c}}\nfaults: none\nduration: 10ms\n")
	write(t, "c/main.go", "package main\n\nfunc main() { panic(1) }\n")
	sim(t, sweep.ExitViolated, "sim sweep c.yaml --seeds 1..1 --workers 1")
	write(t, "c/main.go", "package main\n\nfunc main() { panic(2) }\n")
	sim(t, sweep.ExitPassed, "sim shrink c.yaml out/artefacts/whole-1/schedule.json --workers 1 --runs 3 -o small.json",
		otherPrograms+"changed: build of db\n")
	if out := sim(t, sweep.ExitViolated, "sim run c.yaml --schedule small.json --cover c.out"); strings.Contains(out,
		"warning") {
		t.Errorf("a build for coverage counts as another program:\n%s", out)
	}
}

func TestAScriptNeedsItsInterpreterAndTheLibrariesOfThat(t *testing.T) {
	script := t.TempDir() + "/script"
	if err := os.WriteFile(script, []byte("#!/usr/bin/env  sleep\r\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	all := withNeeded(script)
	for _, want := range []string{"/script", "/env", "/sleep", "/libc.so.6", "/ld-linux"} {
		if !slices.ContainsFunc(all, func(path string) bool { return strings.Contains(path, want) }) {
			t.Errorf("%s is missing in %q", want, all)
		}
	}
}
