package deploy_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// root is the directory of the repository.
const root = "../.."

// needs skips a test unless LOCKSTEP_DEPLOY is set and the commands are installed.
func needs(t *testing.T, commands ...string) {
	t.Helper()
	if os.Getenv("LOCKSTEP_DEPLOY") == "" {
		t.Skip("set LOCKSTEP_DEPLOY=1 to run it; it changes this machine")
	}
	for _, c := range commands {
		if _, err := exec.LookPath(c); err != nil {
			t.Skipf("%s is not installed", c)
		}
	}
}

// run runs a command in the directory of the repository. The command must succeed. The result is what
// the command has written to its standard output.
func run(t *testing.T, command ...string) string {
	t.Helper()
	return runWith(t, "", command...)
}

// runWith runs a command in the directory of the repository, with a text as its standard input. The
// command must succeed.
func runWith(t *testing.T, input string, command ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), command[0], command[1:]...)
	var errs strings.Builder
	cmd.Dir, cmd.Stdin, cmd.Stderr = root, strings.NewReader(input), &errs
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s%s", strings.Join(command, " "), err, out, errs.String())
	}
	return strings.TrimSpace(string(out))
}

// startUntilEnd starts a program that runs until the test ends.
func startUntilEnd(t *testing.T, command ...string) {
	t.Helper()
	log, err := os.Create(filepath.Join(t.TempDir(), command[0]+".log"))
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(command[0], command[1:]...)
	cmd.Stdout, cmd.Stderr = log, log
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Kill() // fails only if the process has ended
		_ = cmd.Wait()         // reports that the process was killed
		text, err := os.ReadFile(log.Name())
		if err == nil && t.Failed() {
			t.Logf("%s: %s", command[0], text[max(0, len(text)-2000):])
		}
	})
}

// inFolder returns a command that runs in a folder.
func inFolder(t *testing.T, dir string, command ...string) *exec.Cmd {
	cmd := exec.CommandContext(t.Context(), command[0], command[1:]...)
	cmd.Dir = dir
	return cmd
}
