package main

import (
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/engine/env/envtest"
	"github.com/lockstep-log/lockstep/internal/live"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// farNode starts a cluster of one node that is only reachable through a relay: the node reports
// the relay's address as its own.
func farNode(t *testing.T, link relay) (server string) {
	t.Helper()
	server = livetest.Address(t)
	link.to = livetest.Address(t)
	c, err := live.New(t.TempDir(), program(t), 1)
	if err != nil {
		t.Fatal(err)
	}
	c[0].Config.Listen, c[0].Config.Nodes = link.to, []adapter.NodeConfig{{ID: 1, Address: server}}
	link.start(t, server)
	t.Cleanup(c.Kill)
	if err := c.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	awaitActive(t, server, 1)
	return server
}

// does runs the commands in order. Each command must succeed, and its output must contain the
// expected text.
func does(t *testing.T, server string, commands []step) {
	t.Helper()
	for _, c := range commands {
		started := time.Now()
		code, out, errs := execute(c.stdin, append(strings.Fields(c.line), "--server", server)...)
		for (strings.Contains(errs, "no node answers") || strings.Contains(errs, "REQUEST_TIMED_OUT")) && time.Since(started) < 2*time.Minute {
			// On a busy machine, connecting and short answers alone can take longer than a short timeout.
			code, out, errs = execute(c.stdin, append(strings.Fields(c.line), "--server", server)...)
		}
		if code != 0 || !strings.Contains(out+errs, c.want) {
			t.Errorf("adapter %s: exit code %d, %.200q, %.1000s", c.line, code, out, errs)
		}
		t.Logf("adapter %s: %v, %s", c.line, time.Since(started).Round(100*time.Millisecond), errs)
	}
}

// step is a command, its input, and a part of its expected output.
type step struct{ stdin, line, want string }

// TestAClusterIsUsedFromFarAway checks that all commands work with default settings over a link
// with a round trip of 200 ms. In long test runs, the round trip takes 800 ms, as over a satellite.
func TestAClusterIsUsedFromFarAway(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	text := strings.Repeat(strings.Repeat("x", 999)+"\n", 2_000)
	does(t, farNode(t, relay{delay: time.Duration(envtest.Cases(100, 400)) * time.Millisecond}), []step{
		{"", "status", "serves"},
		{"", "topic create t", "topic t has 1 partition"},
		{text, "produce t", "records acknowledged: 2000,"},
		{"one\n", "produce --no-retry-unknown t", "records acknowledged: 1, batches: 1, batches sent again after an unknown outcome: 0"},
		{"", "consume t --from-beginning --to-end", text + "one\n"},
		{"", "delete-records t 0 10", "t/0 starts at offset 10"},
		{"", "topic list", "t "},
		{"", "partition list", "t "},
	})
}

// TestRecordsComeOverASlowLink checks that a consumer can read large answers over a slow link. If one
// answer contained all records, transferring it would take longer than the timeout of the request.
func TestRecordsComeOverASlowLink(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	text := strings.Repeat(strings.Repeat("x", 999)+"\n", 280)
	does(t, farNode(t, relay{delay: 50 * time.Millisecond, rate: 120_000}), []step{
		{"", "topic create t --timeout 10m", "topic t has 1 partition"},
		{text, "produce t --batch-bytes 16384", "records acknowledged: 280,"},
		{"", "consume t --from-beginning --to-end --timeout 2s", text},
		{"", "consume t --from-beginning --to-end", text},
	})
}
