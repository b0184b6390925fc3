package deploy_test

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"
)

// workflow has the parts of a GitHub workflow that the test needs.
type workflow struct {
	Jobs map[string]struct{ Steps []workflowStep }
}

type workflowStep struct {
	Uses, Run string
	With      map[string]any
}

// runner runs the jobs of a workflow as local processes. Each job has a directory of its own, and the
// artifacts are directories that all jobs share.
type runner struct {
	t         *testing.T
	jobs      workflow
	artifacts string
	env       []string
	project   string // the user's repository, or "" for ours
}

// newRunner returns a runner for a workflow of deploy/sweep/github, whose jobs get the given variables.
func newRunner(t *testing.T, file string, env ...string) *runner {
	t.Helper()
	needs(t, "go", "curl")
	r := &runner{t: t, artifacts: t.TempDir(), env: append(os.Environ(), env...)}
	text, err := os.ReadFile(filepath.Join(root, "deploy/sweep/github", file))
	if err == nil {
		err = yaml.Unmarshal(text, &r.jobs)
	}
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// TestSweepInGitHubActions runs the scripts of the workflow, as in its second night. At first one
// shard does not run, and the report must name it. After this shard has run, the merged report must be
// the same as that of an undivided sweep.
func TestSweepInGitHubActions(t *testing.T) {
	r := newRunner(t, "sweep.yml", "NEW_SEEDS=24", "GITHUB_RUN_NUMBER=2", "SCENARIO=mixed", "SHARDS=3")
	code, out, dir := r.job("build", "")
	var shards []int
	list, _ := strings.CutPrefix(out, "list=")
	if err := json.Unmarshal([]byte(list), &shards); err != nil || code != 0 || len(shards) != 3 {
		t.Fatalf("the job build: code %d, %v: %s", code, err, out)
	}
	if version := run(t, filepath.Join(dir, "out", "sim"), "--version"); !strings.HasPrefix(version, "version: ") {
		t.Errorf("the program prints %q", version)
	}
	buildFlawed(t, filepath.Join(r.artifacts, "sim", "sim")) // from here on, some seeds fail

	for _, shard := range shards[:2] {
		if code, out, _ = r.job("shard", fmt.Sprint(shard)); code != 1 {
			t.Errorf("shard %d: code %d\n%s", shard, code, out)
		}
	}
	if code, out, _ = r.job("report", ""); code != 1 || !strings.Contains(out, "first 25..48 shard=2/3 (8 runs are missing)") {
		t.Errorf("without shard 2: code %d\n%s", code, out)
	}
	if code, out, _ = r.job("shard", "2"); code != 1 {
		t.Errorf("shard 2: code %d\n%s", code, out)
	}
	if code, out, _ = r.job("report", ""); code != 1 || !strings.Contains(out, "# Sweep of") {
		t.Errorf("the report: code %d\n%s", code, out)
	}
	equalsOneSweep(t, filepath.Join(r.artifacts, "sim", "sim"), "25..48", filepath.Join(r.artifacts, "sweep", "sweep.json"))
}

// TestSweepOfProgramsInGitHubActions runs the workflow for a user's repository with the archive of a release. Then it saves
// a failure, which the job verify must report until the bug is fixed.
func TestSweepOfProgramsInGitHubActions(t *testing.T) {
	r := newRunner(t, "programs.yml", "SIM_ARCHIVE=file://"+released(t, archivePattern), "CLUSTER=cluster.yaml",
		"INSTALL=ls conf", "NEW_SEEDS=12", "GITHUB_RUN_NUMBER=2", "SHARDS=2")
	r.project = newProject(t)
	expect := func(job string, wantCode int, text string) {
		t.Helper()
		if code, out, _ := r.job(job, ""); code != wantCode || !strings.Contains(out, text) {
			t.Fatalf("the job %s has the code %d, want %d and %q:\n%s", job, code, wantCode, text, out)
		}
	}
	expect("build", 0, "list=[0,1]")
	for _, shard := range []string{"0", "1"} {
		if code, out, _ := r.job("shard", shard); code > 1 || !strings.HasPrefix(out, "redis.conf") {
			t.Fatalf("shard %s: code %d\n%s", shard, code, out)
		}
	}
	expect("report", 1, loss)
	sim := filepath.Join(r.artifacts, "sim", "sim")
	report := filepath.Join(r.artifacts, "sweep", "sweep.json")
	cluster := filepath.Join(r.project, "cluster.yaml")
	equalsOneSweep(t, sim, "13..24", report, cluster)

	expect("verify", 0, "no saved failures")
	seed := fmt.Sprint(readReport(t, report).Failures[0].Seed)
	ends(t, inFolder(t, r.project, sim, "keep", "cluster.yaml", "--seed", seed, "--runs", "20"), 0, "cluster.failures")
	expect("build", 0, "list=[0,1]") // the other jobs see a change of the project only through its build
	expect("verify", 1, "still fails")
	run(t, "sed", "-i", "s/${appendfsync}/& --appendfsync always/", cluster)
	expect("build", 0, "list=[0,1]")
	expect("verify", 0, "passes")
}

// job runs a job. It returns the first exit code that is not 0, what the job has printed and written to
// GitHub's files, and its directory.
func (r *runner) job(name, shard string) (code int, out, dir string) {
	r.t.Helper()
	dir = r.t.TempDir()
	absolute, err := filepath.Abs(root)
	if err != nil {
		r.t.Fatal(err)
	}
	var printed strings.Builder
	written := filepath.Join(r.t.TempDir(), "written")
	write(r.t, written, "")
	for _, step := range r.jobs.Jobs[name].Steps {
		with := func(key string) string {
			text, _ := step.With[key].(string)
			return strings.ReplaceAll(text, "${{ matrix.shard }}", shard)
		}
		action, _, _ := strings.Cut(step.Uses, "@")
		switch action {
		case "actions/checkout":
			if r.project != "" {
				r.copy(r.project, filepath.Join(dir, with("path")))
			}
			// A real checkout contains the folder "sim". The job must not try to write the program
			// "sim" to the same path.
			if err := os.Mkdir(filepath.Join(dir, with("path"), "sim"), 0o755); err != nil {
				r.t.Fatal(err)
			}
		case "actions/setup-go":
		case "actions/upload-artifact":
			r.upload(filepath.Join(dir, with("path")), filepath.Join(r.artifacts, with("name")))
		case "actions/download-artifact":
			names, err := filepath.Glob(filepath.Join(r.artifacts, with("name")+with("pattern")))
			if err != nil {
				r.t.Fatal(err)
			}
			for _, artifact := range names {
				r.copy(artifact, filepath.Join(dir, with("path")))
			}
		case "":
			script := strings.Replace(step.Run, "deploy/build-program.sh ", absolute+"/deploy/build-program.sh "+dir+"/", 1)
			cmd := exec.CommandContext(r.t.Context(), "bash", "-e", "-c", script)
			cmd.Dir, cmd.Stdout, cmd.Stderr = dir, &printed, &printed
			cmd.Env = append(r.env, "SHARD="+shard, "GITHUB_OUTPUT="+written, "GITHUB_STEP_SUMMARY="+written)
			if err := cmd.Run(); err != nil && code == 0 {
				code = cmd.ProcessState.ExitCode()
			}
		default:
			r.t.Fatalf("the test does not know the action %s", step.Uses)
		}
	}
	text, err := os.ReadFile(written)
	if err != nil {
		r.t.Fatal(err)
	}
	if name == "build" {
		return code, string(text), dir
	}
	return code, printed.String() + string(text), dir
}

// upload replaces an artifact by a copy of the file or the directory at the path.
func (r *runner) upload(path, artifact string) {
	r.t.Helper()
	if err := os.RemoveAll(artifact); err != nil {
		r.t.Fatal(err)
	}
	info, err := os.Stat(path)
	if err != nil {
		return // as in GitHub, there is no artifact then
	}
	if !info.IsDir() {
		if err := os.MkdirAll(artifact, 0o700); err != nil {
			r.t.Fatal(err)
		}
		run(r.t, "cp", path, artifact)
		return
	}
	r.copy(path, artifact)
}

func (r *runner) copy(from, to string) {
	r.t.Helper()
	if err := os.MkdirAll(to, 0o700); err != nil {
		r.t.Fatal(err)
	}
	run(r.t, "cp", "-r", from+"/.", to)
}
