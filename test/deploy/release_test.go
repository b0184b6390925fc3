package deploy_test

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"testing"
)

// buildRelease runs scripts/release.sh once for all tests, and returns its folder. LOCKSTEP_RELEASE names the folder of
// a finished release to test instead.
var buildRelease = sync.OnceValues(func() (string, error) {
	if dir := os.Getenv("LOCKSTEP_RELEASE"); dir != "" {
		return filepath.Abs(dir)
	}
	dir, err := filepath.Abs(root + "/out/tested-release")
	if err := errors.Join(err, os.RemoveAll(dir)); err != nil {
		return "", err
	}
	if out, err := exec.Command(root+"/scripts/release.sh", dir, "linux/amd64").CombinedOutput(); err != nil {
		return "", fmt.Errorf("release.sh: %w\n%s", err, out)
	}
	return dir, nil
})

const archivePattern = "lockstep_*_linux_amd64.tar.gz"

// released returns the path of the release's file that matches a pattern.
func released(t *testing.T, pattern string) string {
	t.Helper()
	needs(t, "redis-server")
	if runtime.GOARCH != "amd64" {
		t.Skip("simulating Redis needs amd64")
	}
	dir, err := buildRelease()
	if err != nil {
		t.Fatal(err)
	}
	files, err := filepath.Glob(filepath.Join(dir, pattern))
	if err != nil || len(files) != 1 {
		t.Fatalf("%s matches %q: %v", pattern, files, err)
	}
	return files[0]
}

// unpacked returns a new folder with the contents of the release's archive.
func unpacked(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	run(t, "tar", "-xzf", released(t, archivePattern), "-C", dir, "--strip-components", "1")
	return dir
}

// asNobody runs a command in a folder from t.TempDir, without root, a network, or any program on the PATH.
func asNobody(t *testing.T, dir string, command ...string) *exec.Cmd {
	t.Helper()
	needs(t, "unshare", "setpriv")
	if os.Geteuid() != 0 {
		t.Skip("only root can change the user")
	}
	run(t, "chown", "-R", "65534", filepath.Dir(dir))
	cmd := exec.CommandContext(t.Context(), "unshare", "--net",
		"setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", "env", "-i", "PATH=/nowhere", "HOME="+dir)
	cmd.Args = append(cmd.Args, command...)
	cmd.Dir = dir
	return cmd
}

// ends runs a command, which must exit with the code and print the text.
func ends(t *testing.T, cmd *exec.Cmd, code int, text string) {
	t.Helper()
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState.ExitCode() != code || !strings.Contains(string(out), text) {
		t.Fatalf("%v ends with %v, want code %d and %q:\n%s", cmd.Args, err, code, text, out)
	}
}

func TestReleaseHasChecksums(t *testing.T) {
	check := exec.CommandContext(t.Context(), "sh", "-c", "sha256sum lockstep* | diff - SHA256SUMS && ls")
	check.Dir = filepath.Dir(released(t, "lockstep_*_amd64.deb"))
	ends(t, check, 0, ".tar.gz")
}

func TestArchiveNeedsNeitherGoNorRoot(t *testing.T) {
	dir := unpacked(t)
	ends(t, asNobody(t, dir, "./adapter", "--version"), 0, "linux/amd64")
	ends(t, asNobody(t, dir, "./sim", "run", "--seed", "42"), 0, "PASS seed=42")
	ends(t, asNobody(t, newProject(t), findLoss(dir+"/sim")...), 1, loss)

	// The other workloads start, too, and refuse a flag.
	for _, name := range []string{"kafka", "mysql", "postgres"} {
		write(t, filepath.Join(dir, "flag.yaml"), "servers: {db: {run: sleep 1000}}\nclients: {check: {workload: "+name+", servers: db, args: -nothing}}\n")
		ends(t, asNobody(t, dir, "./sim", "run", "flag.yaml", "--seed", "1", "--verbose"), 1, "not defined: -nothing")
	}
}

// TestArchiveRunsTheExampleWithPytest follows the example's README.
func TestArchiveRunsTheExampleWithPytest(t *testing.T) {
	dir := unpacked(t)
	needs(t, "/usr/bin/pytest-3")
	shell := func(script string) *exec.Cmd {
		return asNobody(t, dir, "/bin/sh", "-ec", "PATH=$PWD; cd examples/compose; "+script)
	}
	const sweep = "sim sweep cluster.yaml --workers 1 --shrink 0% --max-failures 1 --seeds 1..20"
	ends(t, shell("sim init --tests e2e --installed --force; "+sweep), 1, "test_shop")
	ends(t, shell("FIXED=1 sim run cluster.yaml --seed 1"), 0, "PASS seed=1")
}

func TestPackageOfTheSimulator(t *testing.T) {
	needs(t, "dpkg", "lintian")
	if _, err := os.Stat("/usr/bin/sim"); err == nil {
		t.Skip("the package is already installed on this machine")
	}
	sweep := asNobody(t, newProject(t), findLoss("/usr/bin/sim")...)
	file := released(t, "lockstep-sim_*_amd64.deb")
	run(t, "lintian", "--allow-root", "--fail-on", "error", file)
	const wait = "-oDPkg::Lock::Timeout=300" // another step of CI may be installing something
	run(t, "apt-get", wait, "install", "-y", "--no-install-recommends", file)
	t.Cleanup(func() { ends(t, exec.Command("apt-get", wait, "purge", "-y", "lockstep-sim"), 0, "lockstep-sim") })
	ends(t, sweep, 1, loss)
}

// TestInstallFromAClone installs the committed sim as the README says, and uses it after the clone is gone.
func TestInstallFromAClone(t *testing.T) {
	needs(t, "git", "redis-server")
	clone := t.TempDir()
	bin := t.TempDir()
	t.Setenv("GOBIN", bin)
	t.Setenv("SIM_CACHE", t.TempDir())
	run(t, "git", "clone", "--quiet", "--depth", "1", "file://"+run(t, "git", "rev-parse", "--show-toplevel"), clone)
	run(t, "go", "-C", clone, "install", "./cmd/sim")
	if err := os.RemoveAll(clone); err != nil {
		t.Fatal(err)
	}
	ends(t, inFolder(t, newProject(t), findLoss(bin+"/sim")...), 1, loss)
}
