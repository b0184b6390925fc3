package cli_test

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/internal/shorttest"
	"github.com/lockstep-log/lockstep/sim/cli"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

func TestMergeOfShards(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	dir := t.TempDir()
	for _, shard := range []string{"0", "1"} {
		want := cli.Violated
		if shard == "1" {
			want = cli.Passed // this shard contains only odd seeds, and these pass
		}
		if r := runProgram(t, "flawed", dir, "sweep", "--seeds", "1..12", "--shard", shard+"/2", "--report", shard+".json"); r.code != want {
			t.Fatalf("shard %s: code %d: %s", shard, r.code, r.errors)
		}
	}
	runProgram(t, "flawed", dir, "sweep", "--seeds", "1..12", "--report", "whole.json")
	r := runProgram(t, "flawed", dir, "merge", "1.json", "0.json", "-o", "merged.json")
	if r.code != cli.Violated || !strings.Contains(r.out, "FAIL seeds=1..12 failed=6 of 12, first seed=2 ") {
		t.Errorf("code %d: %q %s", r.code, lastLines(r.out, 2), r.errors)
	}
	merged, err := sweep.ParseReport(read(t, filepath.Join(dir, "merged.json")))
	if err != nil {
		t.Fatal(err)
	}
	whole, err := sweep.ParseReport(read(t, filepath.Join(dir, "whole.json")))
	if err != nil || merged.Hashes != whole.Hashes || merged.Ops != whole.Ops || merged.Seeds != 12 || !merged.Complete {
		t.Errorf("%v: merged %v %+v, in one %v %+v", err, merged.Hashes, merged.Ops, whole.Hashes, whole.Ops)
	}
	if r = runProgram(t, "flawed", dir, "merge", "1.json"); r.code != sweep.ExitInterrupted {
		t.Errorf("without the shard that fails: code %d: %s", r.code, r.errors)
	}
	r = runProgram(t, "flawed", dir, "merge", "1.json", "whole.json")
	if r.code != sweep.ExitBadInput || r.out != "" || strings.Count(r.errors, "\n") != 1 ||
		!strings.Contains(r.errors, "seed 1 is in two of them") {
		t.Errorf("overlapping: code %d: %s%s", r.code, r.out, r.errors)
	}
}

func TestMergeWithoutAllShards(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	dir := t.TempDir()
	sweepShard := func(shard string) {
		t.Helper()
		if r := runProgram(t, "flawed", dir, "sweep", "--seeds", "1..12", "--shard", shard+"/4", "--report",
			"shard-"+shard+".json"); r.code == sweep.ExitBadInput {
			t.Fatalf("shard %s: %s", shard, r.errors)
		}
	}
	r := runProgram(t, "flawed", dir, "merge", "shard-*.json", "--shards", "4")
	if r.code != sweep.ExitBadInput || !strings.Contains(r.errors, "none of the 4 shards has a report") {
		t.Errorf("no reports: code %d: %s", r.code, r.errors)
	}
	sweepShard("1")
	merge := []string{"merge", "shard-*.json", "--shards", "4", "-o", "merged.json", "--markdown", "merged.md"}
	r = runProgram(t, "flawed", dir, merge...)
	if r.code != sweep.ExitInterrupted ||
		!strings.Contains(r.errors, "3 of 4 parts are not complete, first 1..12 shard=0/4 (3 runs are missing)") ||
		!strings.Contains(r.out, "STOPPED") {
		t.Errorf("one report: code %d: %s%s", r.code, r.out, r.errors)
	}
	if page := string(read(t, filepath.Join(dir, "merged.md"))); !strings.Contains(page, "shard=3/4 (3 runs are missing)") {
		t.Errorf("the page does not name the missing shard:\n%s", page)
	}
	r = runProgram(t, "flawed", dir, "report", "merged.json")
	if r.code != sweep.ExitInterrupted || !strings.Contains(r.out, "STOPPED") {
		t.Errorf("report: code %d: %s", r.code, r.out)
	}
	sweepShard("0") // all seeds of shard 0 fail
	if r = runProgram(t, "flawed", dir, merge...); r.code != cli.Violated || !strings.Contains(r.errors, "2 of 4 parts") {
		t.Errorf("a failed shard and two missing ones: code %d: %s", r.code, r.errors)
	}
	var out, errs bytes.Buffer
	waiting := exec.CommandContext(t.Context(), binary, append(merge, "--wait", "1h")...)
	waiting.Dir, waiting.Env, waiting.Stdout, waiting.Stderr = dir, append(os.Environ(), programVariable+"=flawed"), &out, &errs
	if err := waiting.Start(); err != nil {
		t.Fatal(err)
	}
	sweepShard("2")
	sweepShard("3")
	_ = waiting.Wait() // the exit code is checked below
	if r = (result{waiting.ProcessState.ExitCode(), out.String(), errs.String()}); r.code != cli.Violated || r.errors != "" || !strings.Contains(r.out, "FAIL seeds=1..12 failed=6 of 12") {
		t.Errorf("after waiting: code %d: %s%s", r.code, r.out, r.errors)
	}
}
