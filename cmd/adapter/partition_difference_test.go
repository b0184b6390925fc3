package main

import (
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/internal/live"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// forgetRecords lets nodes 2 and 3 forget two records that node 1 has, and write another one in their place. Node 2 is
// set back to a copy of its directory for that. In the end, nodes 1 and 3 run, and node 2 has a new disk.
func forgetRecords(t *testing.T, nodes live.Cluster) {
	t.Helper()
	one, two, three := nodes[0], nodes[1], nodes[2]
	commandWorks(t, "first\n", "produce", "text", "--server", one.Config.Listen)
	awaitStatus(t, one.Config.Listen, "whole", live.Whole)
	three.Kill()
	two.Kill()
	backup := t.TempDir()
	if err := os.CopyFS(backup, os.DirFS(two.Config.Data)); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"journal.peers-0", "journal.peers-1"} { // by which a copy would notice that it is one
		if err := os.Remove(filepath.Join(backup, name)); err != nil {
			t.Fatal(err)
		}
	}
	startAgain(t, two)
	commandWorks(t, "lost\nlost too\n", "produce", "text", "--server", one.Config.Listen)
	awaitStatus(t, one.Config.Listen, "applied on node 1", func(s *adapter.Status) bool {
		return slices.ContainsFunc(s.Partitions, func(p adapter.PartitionStatus) bool {
			return p.Topic == "text" && len(p.Held) > 0 && p.Held[0].HighWatermark == 3
		})
	})
	stop(t, one)
	two.Kill()
	if err := errors.Join(os.RemoveAll(two.Config.Data), os.Rename(backup, two.Config.Data)); err != nil {
		t.Fatal(err)
	}
	startAgain(t, two)
	startAgain(t, three)
	awaitLeader(t, three.Config.Listen, nil)
	commandWorks(t, "other\n", "produce", "text", "--server", three.Config.Listen)
	two.Kill()
	if err := os.RemoveAll(two.Config.Data); err != nil {
		t.Fatal(err)
	}
	commandWorks(t, "", "format", "--replace", "--config", two.File())
	startAgain(t, one)
}

func adminPage(t *testing.T, n *live.Node, path string) string {
	t.Helper()
	r, err := http.Get("http://" + n.Config.Admin + path)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Body.Close()
	b, err := io.ReadAll(r.Body)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

func mustMatch(t *testing.T, what, text string, patterns ...string) {
	t.Helper()
	for _, pattern := range patterns {
		if !regexp.MustCompile(pattern).MatchString(text) {
			t.Errorf("%s lacks %s:\n%s", what, pattern, text)
		}
	}
}

func TestAnOperatorChoosesOneOfDifferingReplicas(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	nodes := cluster(t, func(c *adapter.Config) { c.Admin = livetest.Address(t) })
	server := nodes[0].Config.Listen
	partition := func(args ...string) []string {
		return slices.Concat([]string{"partition"}, args, []string{"--server", server})
	}
	awaitStatus(t, server, "whole", live.Whole)
	commandFails(t, "no replica of text/0 has stopped", partition("choose", "text", "0", "1")...)
	commandFails(t, "there is no partition text/7", partition("compare", "text", "7")...)
	forgetRecords(t, nodes)
	if !livetest.Eventually(func() bool {
		_, out, _ := execute("", "status", "--server", server)
		return strings.Count(out, " differs ") == 2
	}) {
		t.Fatalf("the replicas do not stop:\n%s", nodes.Output())
	}

	code, out, errs := execute("", "status", "--server", server)
	if code != 1 || errs != "adapter: the replicas of 1 partition differ\n" {
		t.Errorf("status ends with %d: %s", code, errs)
	}
	mustMatch(t, "the status", out, `text +0 +none +\d+ +1,2,3 +2 `, `the replicas of text/0 differ: .*"adapter partition compare text 0"`)
	mustMatch(t, "the metrics", adminPage(t, nodes[0], "/metrics"), `lockstep_partition_replicas_differ{partition="0",topic="text"} 1`)
	mustMatch(t, "the console", adminPage(t, nodes[0], "/overview"), `the replicas of text/0 differ`, `recovery.md#replicas-differ`)
	mustMatch(t, "the log", nodes.Output(), `ERROR.* the replicas differ|ERROR.*"the replicas differ`)
	mustMatch(t, "the comparison", commandWorks(t, "", partition("compare", "text", "0")...),
		`text/0 part at offset 1\.`, `\n1 +0 +3 +- +1 +\d+ +20\S+ +- +"lost"\n`, `\n3 +0 +\d +- +1 +\d+ +20\S+ +- +"other"\n`, `Not compared.*node 2`)
	if got := commandWorks(t, "", partition("compare", "text", "0", "--records", "1")...); got != "lost\nlost too\n" {
		t.Errorf("node 1 has %q", got)
	}
	var r adapter.StoredRecord
	err := json.NewDecoder(strings.NewReader(commandWorks(t, "", partition("compare", "text", "0", "--records", "3", "--json")...))).Decode(&r)
	if err != nil || r.Offset != 1 || string(r.Value) != "other" {
		t.Errorf("node 3 has %+v: %v", r, err)
	}

	commandFails(t, "node 2 has no stopped replica", partition("choose", "text", "0", "2")...)
	commandFails(t, "answers on node 2, and only one replica may ever be chosen", partition("choose", "text", "0", "1")...)
	nodes[2].Kill()
	mustMatch(t, "the answer", commandWorks(t, "", partition("choose", "text", "0", "1", "--force")...), "text/0 continues with the replica on node 1")
	startAgain(t, nodes[1])
	startAgain(t, nodes[2])
	awaitStatus(t, server, "whole", live.Whole)
	commandWorks(t, "", "status", "--server", server)
	nodes[0].Kill()
	server = nodes[2].Config.Listen
	commandWorks(t, "more\n", "produce", "text", "--server", server)
	if got := commandWorks(t, "", "consume", "text", "--from-beginning", "--to-end", "--server", server); got != "first\nlost\nlost too\nmore\n" {
		t.Errorf("the partition has %q", got)
	}
}
