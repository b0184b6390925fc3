package cli_test

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/internal/shorttest"
	"github.com/lockstep-log/lockstep/sim/cli"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

// typed runs a command in a shell, like a user who has copied it from the output of the program
// "flawed". It returns the exit code.
func typed(t *testing.T, dir, command string) int {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "sh", "-c", command)
	cmd.Dir, cmd.Env = dir, append(os.Environ(), programVariable+"=flawed")
	out, err := cmd.CombinedOutput()
	if exit := (*exec.ExitError)(nil); err != nil && !errors.As(err, &exit) {
		t.Fatalf("%s: %v\n%s", command, err, out)
	}
	return cmd.ProcessState.ExitCode()
}

// TestPrintedCommandRepeatsTheFailure checks that the printed command names the saved schedule if
// there is one, because a later version may make another schedule from the seed.
func TestPrintedCommandRepeatsTheFailure(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	dir := t.TempDir()
	r := runProgram(t, "flawed", dir, "sweep", "--seeds", "2..2", "--artefacts", "it's kept", "--report", "r.json")
	command := lastLines(r.out, 1)[0]
	if r.code != cli.Violated || !strings.Contains(command, "run --schedule ") || typed(t, dir, command) != cli.Violated {
		t.Errorf("exit %d, and the command is %s", r.code, command)
	}
	if err := os.RemoveAll(filepath.Join(dir, "it's kept")); err != nil {
		t.Fatal(err)
	}
	r = runProgram(t, "flawed", dir, "report", "r.json") // the saved schedules are missing, as on another machine
	command = lastLines(r.out, 1)[0]
	if !strings.Contains(command, "run --seed 2 --scenario even ") || !strings.Contains(command, "# in this version") || typed(t, dir, command) != cli.Violated {
		t.Errorf("without the schedule the command is %s", command)
	}

	r = runProgram(t, "flawed", dir, "run", "--seed", "2", "--schedule-out", "a b.json")
	command = lastLines(r.out, 1)[0]
	if !strings.HasSuffix(command, "run --schedule 'a b.json'") || typed(t, dir, command) != cli.Violated {
		t.Errorf("of a run that kept its schedule: %s", command)
	}
}

func TestWarningOfFaultsThatNeverStrike(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := healthy(5)
	text := strings.Replace(string(s.JSON()), `"faults": []`, `"faults": [
		{"atNs": "5m", "forNs": "1s", "kind": "partition", "nodes": [1]},
		{"atNs": "1s", "forNs": "1s", "kind": "pause", "nodes": [2]},
		{"atNs": "2s", "kind": "pause", "nodes": [2]},
		{"atNs": "1s", "forNs": "1s", "kind": "crash", "nodes": [3], "on": "start"}]`, 1)
	write(t, dir, "s.json", []byte(text))
	r := run(t, dir, "run", "--schedule", "s.json")
	lines := lastLines(r.errors, 9)
	if r.code != cli.Passed || len(lines) != 3 ||
		!strings.HasPrefix(lines[0], "warning: s.json: faults[0], partition at 5m0s, was never injected: the phase with faults ends ") ||
		!strings.HasSuffix(lines[1], "faults[2], pause at 2s, had no effect: it has no forNs, so it ended at once") ||
		!strings.Contains(lines[2], `faults[3], crash at 1s, was never injected: what it waits for, "start", did not happen`) {
		t.Errorf("exit %d, %q\n%s", r.code, lines, r.out)
	}
}

func TestAScheduleWhoseFaultsAllMissProvesNothing(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := healthy(5)
	const late = `"faults": [{"atNs": "5m", "forNs": "1s", "kind": "partition", "nodes": [1]}]`
	write(t, dir, "s.json", []byte(strings.Replace(string(s.JSON()), `"faults": []`, late, 1)))
	r := run(t, dir, "run", "--schedule", "s.json")
	if r.code != sweep.ExitNothingProven || !strings.Contains(r.out, "no fault of the schedule had an effect") {
		t.Errorf("exit %d\n%s", r.code, r.out)
	}
}

func TestWarningOfAnUnknownScenario(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := healthy(5)
	s.Scenario = "mixde"
	write(t, dir, "s.json", s.JSON())
	r := run(t, dir, "run", "--schedule", "s.json")
	if r.code != sweep.ExitNothingProven ||
		!strings.HasPrefix(r.errors, `warning: s.json: there is no scenario "mixde"`) {
		t.Errorf("exit %d, %q", r.code, r.errors)
	}
}
