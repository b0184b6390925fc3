package main

import (
	"os"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/internal/live"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// TestALostDiskCostsOnlyWhatHadNoOtherCopy loses the disk that has one of the two copies of a topic, and the only
// copy of another one.
func TestALostDiskCostsOnlyWhatHadNoOtherCopy(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	nodes := cluster(t, threeFirstNodes)
	lost := nodes[1]
	server := nodes[0].Config.Listen
	(&operator{t: t, nodes: nodes}).begin()
	for topic, place := range map[string]string{"two": "2,3", "one": "2"} {
		commandWorks(t, "", "topic", "create", topic, "--place", place, "--server", server)
		commandWorks(t, "old\n", "produce", topic, "--server", server)
	}
	recoverOne := []string{"partition", "recover", "one", "0", "--server", server}
	commandFails(t, "has a leader, node 2", append(recoverOne, "--accept-data-loss")...)

	lost.Kill()
	commandFails(t, "one/0 may", append(recoverOne, "--accept-data-loss")...)
	if err := os.RemoveAll(lost.Config.Data); err != nil {
		t.Fatal(err)
	}
	commandWorks(t, "", "format", "--replace", "--config", lost.File())
	startAgain(t, lost)
	awaitStatus(t, server, "a plan for one partition", func(s *adapter.Status) bool {
		return len(s.Recovery.Partitions) == 1 && s.Recovery.Partitions[0].Topic == "one"
	})
	out := commandWorks(t, "", "status", "--server", server)
	if !strings.Contains(out, `run "adapter partition recover one 0"`) {
		t.Errorf("the status has no advice:\n%s", out)
	}
	for range 2 { // the first attempt must change nothing
		out := commandFails(t, "repeat the command with --accept-data-loss", recoverOne...)
		if !strings.Contains(out, "All records may be lost") {
			t.Errorf("the command does not say what it loses:\n%s", out)
		}
	}
	commandWorks(t, "", append(recoverOne, "--accept-data-loss")...)
	s := awaitStatus(t, server, "whole", live.Whole)
	for _, p := range s.Partitions {
		if (p.Takeovers > 0) != (p.Topic == "one") {
			t.Errorf("%s/%d has had %d takeovers", p.Topic, p.Partition, p.Takeovers)
		}
	}
	for topic, want := range map[string]string{"two": "old\nnew\n", "one": "new\n"} {
		commandWorks(t, "new\n", "produce", topic, "--server", server)
		got := commandWorks(t, "", "consume", topic, "--from-beginning", "--to-end", "--server", server)
		if got != want {
			t.Errorf("topic %s has %q, want %q", topic, got, want)
		}
	}
}
