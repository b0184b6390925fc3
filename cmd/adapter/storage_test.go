package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/internal/live"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// TestRecordsAreDeletedAndFilesInspected checks the commands delete-records and inspect. It also
// checks the command format with --replace, which prepares a new disk after the old one was lost.
func TestRecordsAreDeletedAndFilesInspected(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	nodes := cluster(t, nil)
	server := nodes[0].Config.Listen
	awaitLeader(t, server, nil)
	if code, _, errs := execute("a\nb\nc\nd\n", "produce", "text", "--server", server); code != 0 {
		t.Fatal(errs)
	}
	for _, c := range []struct {
		args string
		code int
		want string
	}{
		{"text 0 2", 0, "text/0 starts at offset 2"},
		{"text 0 1", 0, "text/0 starts at offset 2"},
		{"text 0 5", 1, "OFFSET_OUT_OF_RANGE"},
		{"text 0 end", 0, "text/0 starts at offset 4"},
		{"text x 2", 2, "is not a valid number"},
		{"text 0 -2", 2, "unknown shorthand flag"},
	} {
		code, out, errs := execute("", append([]string{"delete-records", "--server", server}, strings.Fields(c.args)...)...)
		if code != c.code || !strings.Contains(out+errs, c.want) {
			t.Errorf("delete-records %s: exit %d, %q, %q; want %d and %q", c.args, code, out, errs, c.code, c.want)
		}
	}

	victim := nodes[1]
	if code, _, errs := execute("", "format", "--config", victim.File()); code != 2 {
		t.Errorf("format of a running node: exit %d, %s", code, errs)
	}
	stop(t, victim)
	files := []string{
		one(t, victim.Config.Data+"/journal/j-*"), one(t, victim.Config.Data+"/journal.witness"), one(t, victim.Config.Data+"/groups/1/checkpoint-*"),
	}
	for _, file := range files {
		if code, out, errs := execute("", "inspect", file); code != 0 || !strings.Contains(out, "intact") {
			t.Errorf("inspect %s: exit %d, %s%s", file, code, out, errs)
		}
	}
	flip(t, files[2])
	if code, _, errs := execute("", "inspect", filepath.Dir(victim.File())); code != 2 {
		t.Errorf("inspect of a directory: exit %d, %s", code, errs)
	}
	if code, _, errs := execute("", "inspect", victim.File()); code != 2 || !strings.Contains(errs, "not a file of a node") {
		t.Errorf("inspect of a configuration: exit %d, %s", code, errs)
	}

	if err := os.RemoveAll(victim.Config.Data); err != nil {
		t.Fatal(err)
	}
	if code, _, errs := execute("", "format", "--config", victim.File()); code != 2 || !strings.Contains(errs, "--replace") {
		t.Errorf("format of a lost disk as a new one: exit %d, %s", code, errs)
	}
	if code, _, errs := execute("", "format", "--replace", "--config", victim.File()); code != 0 {
		t.Fatal(errs)
	}
	startAgain(t, victim)
	s := awaitStatus(t, server, "whole", live.Whole)
	for _, r := range s.Partitions[0].Held {
		if r.Node == victim.Config.Node && r.Replica <= 3 {
			t.Errorf("the new disk's replica has the old id %d", r.Replica)
		}
	}
}
