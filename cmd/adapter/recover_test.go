package main

import (
	"errors"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/internal/live"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// commandFails runs a command that must exit with code 2 and print a text. It returns the
// command's standard output.
func commandFails(t *testing.T, want string, args ...string) string {
	t.Helper()
	code, out, errs := execute("", args...)
	if code != 2 || !strings.Contains(out+errs, want) {
		t.Fatalf("adapter %s: exit code %d; want exit code 2 and %q:\n%s%s", strings.Join(args, " "), code, want, out, errs)
	}
	return out
}

func commandWorks(t *testing.T, stdin string, args ...string) string {
	t.Helper()
	code, out, errs := execute(stdin, args...)
	if code != 0 {
		t.Fatalf("adapter %s: exit code %d:\n%s%s", strings.Join(args, " "), code, out, errs)
	}
	return out
}

// threeFirstNodes makes a cluster a managed one.
func threeFirstNodes(c *adapter.Config) {
	c.Topics = nil
	c.FirstNodes = []uint64{1, 2, 3}
}

// TestTheLastOfThreeNodesIsRecovered checks "adapter recover" after two of three nodes were
// permanently lost. The remaining node must continue alone once the user has accepted the
// possible loss. A lost node that returns must stop, and a new node must be able to take over
// replicas.
func TestTheLastOfThreeNodesIsRecovered(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	nodes := cluster(t, threeFirstNodes)
	last, server := nodes[0], nodes[0].Config.Listen
	o := &operator{t: t, nodes: nodes}
	o.begin()
	lines := ""
	for i := range 1000 {
		lines += textLine(i) + "\n"
	}
	commandWorks(t, lines, "produce", "text", "--server", server)
	awaitStatus(t, server, "whole", live.Whole)

	commandFails(t, "answers, so it is not lost", "recover", "--config", last.File(), "--accept-data-loss")
	nodes[1].Kill()
	nodes[2].Kill()
	commandFails(t, "in use by another process", "recover", "--config", last.File(), "--accept-data-loss")
	last.Kill()
	// Without confirmation the command must change nothing, so the second run must have the same
	// result.
	for range 2 {
		out := commandFails(t, "repeat the command with --accept-data-loss", "recover", "--config", last.File())
		if !strings.Contains(out, "0 to 999") || !strings.Contains(out, "would be given up: 2 ("+nodes[1].Config.Listen+"), 3 ("+nodes[2].Config.Listen+")") {
			t.Errorf("the output lacks what the node has or which nodes would be given up:\n%s", out)
		}
	}
	commandWorks(t, "", "recover", "--config", last.File(), "--accept-data-loss")
	commandFails(t, "works without the others", "recover", "--config", last.File())
	commandWorks(t, "", "recover", "--config", last.File(), "--accept-data-loss") // as for a restored directory
	startAgain(t, last)
	awaitLeader(t, server, nil)
	if got := commandWorks(t, "", "consume", "text", "--from-beginning", "--to-end", "--server", server); got != lines {
		t.Errorf("%d bytes are left of %d", len(got), len(lines))
	}
	if out := commandWorks(t, "", "status", "--server", server); !strings.Contains(out, "recovered from a single remaining copy, so records may be missing: text/0") {
		t.Errorf("status does not report the recovery:\n%s", out)
	}

	startAgain(t, nodes[1])
	if exit, ok := errors.AsType[*exec.ExitError](nodes[1].Process().Wait()); !ok || exit.ExitCode() != 2 {
		t.Errorf("a node that was given up ended with %v", exit)
	}
	joined := &live.Node{Dir: last.Dir, Program: last.Program, Config: adapter.Config{Node: 4, Listen: livetest.Address(t)}}
	commandWorks(t, "", "node", "add", joined.Config.Listen, "--write", joined.File(), "--server", server)
	commandWorks(t, "", "format", "--config", joined.File())
	startAgain(t, joined)
	awaitStatus(t, server, "joined by a node", func(*adapter.Status) bool {
		return strings.Count(commandWorks(t, "", "node", "list", "--server", server), " active ") == 2
	})
	commandWorks(t, "", "partition", "reassign", "text", "--to", "4", "--server", server)
	if got := commandWorks(t, "", "consume", "text", "--from-beginning", "--to-end", "--server", joined.Config.Listen); got != lines {
		t.Errorf("%d bytes are on the new node, of %d", len(got), len(lines))
	}
}

// TestReleasedDataIsRecovered checks that "adapter recover" also works with a data directory of
// each release since the third, in both kinds of cluster.
func TestReleasedDataIsRecovered(t *testing.T) {
	onlyLive(t)
	for _, release := range releasesFrom(thirdRelease) {
		t.Run(release, func(t *testing.T) { recoverReleasedData(t, released(t, release)) })
	}
}

func recoverReleasedData(t *testing.T, binary string) {
	for kind, managed := range map[string]bool{"static": false, "managed": true} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			nodes := releasedCluster(t, binary, managed)
			last := nodes[2]
			if managed {
				releasedCommand(t, last, binary, "topic create text --partitions 2 --replicas 3 --set min.insync.replicas=3")
			}
			awaitLeader(t, last.Config.Listen, nil)
			lines := ""
			for i := range 5000 {
				lines += textLine(i) + "\n"
			}
			commandWorks(t, lines, "produce", "text", "--partition", "1", "--server", last.Config.Listen)
			awaitStatus(t, last.Config.Listen, "in sync", func(s *adapter.Status) bool {
				return !slices.ContainsFunc(s.Partitions, func(p adapter.PartitionStatus) bool { return len(p.ISR) != len(p.Replicas) })
			})
			for _, n := range nodes {
				n.Kill()
			}
			commandWorks(t, "", "recover", "--config", last.File(), "--accept-data-loss")
			last.Program = program(t)
			startAgain(t, last)
			awaitStatus(t, last.Config.Listen, "led", func(s *adapter.Status) bool {
				return slices.ContainsFunc(s.Partitions, func(p adapter.PartitionStatus) bool { return p.Topic == "text" && p.Partition == 1 && p.Leader == 3 })
			})
			if got := commandWorks(t, "", "consume", "text", "--partition", "1", "--from-beginning", "--to-end", "--server", last.Config.Listen); got != lines {
				t.Errorf("%d bytes are left of %d", len(got), len(lines))
			}
			// In a managed cluster, the partition has only one replica now, which is enough. In a static cluster,
			// the topic still requires two in-sync replicas, so a second node has to return.
			if !managed {
				if err := os.RemoveAll(nodes[0].Config.Data); err != nil {
					t.Fatal(err)
				}
				commandWorks(t, "", "format", "--replace", "--config", nodes[0].File())
				nodes[0].Program = program(t)
				startAgain(t, nodes[0])
			}
			commandWorks(t, "more\n", "produce", "text", "--partition", "1", "--server", last.Config.Listen)
		})
	}
}
