package main

import (
	"bufio"
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/internal/live"
)

// mixedFor is how long nodes of both versions run together after each step of an upgrade.
const mixedFor = 3 * time.Second

// TestEndToEndARollingUpgrade checks that a cluster of the previous release can be upgraded node by
// node under load, while the configuration of each node changes as well. In the meantime, topics
// are created, altered, extended and deleted with the commands of both versions. No acknowledged
// record may be lost or duplicated. At the end, the new, larger limit for batches must apply.
func TestEndToEndARollingUpgrade(t *testing.T) {
	onlyLive(t)
	binary := released(t, newestRelease)
	nodes := releasedCluster(t, binary, true)
	o := &operator{t: t, nodes: nodes}
	o.begin()
	history := filepath.Join(t.TempDir(), "history.jsonl")
	lines := startLines(t, exec.Command(binary, "produce", "text", "--history", history, "--server", nodes[0].Config.Listen))
	numbers := newNumbers(t, nodes[1].Config.Listen)
	for i, n := range nodes {
		stop(t, n)
		n.Program = program(t)
		configure(t, n, "maxBatchBytes: 32768", "maxBatchBytes: 131072\n  tick: 60ms")
		startAgain(t, n)
		awaitStatus(t, nodes[(i+1)%len(nodes)].Config.Listen, "whole", live.Whole)
		sent := lines.sent.Load()
		mixed := time.Now()
		changeTopics(o, binary, i)
		if err := o.command("topic create keyed-%d --set cleanup.policy=compact", i); err != nil {
			t.Error(err)
		}
		for time.Since(mixed) < mixedFor || lines.sent.Load() < sent+1000 {
			select {
			case err := <-lines.ended:
				t.Fatalf("produce ended early: %v, %v: %s", err, lines.cmd.Wait(), lines.errs.String())
			case <-time.After(10 * time.Millisecond):
			}
		}
		t.Logf("end-to-end: node %d is upgraded; %d lines so far", n.Config.Node, lines.sent.Load())
	}
	lines.end()
	t.Logf("end-to-end: %d lines and %d numbers while the nodes were upgraded", lines.sent.Load(), numbers.end())
	t.Logf("end-to-end: sim check: %s", simCheck(t, history))
	o.largeBatch(100 << 10)
}

// configure replaces a part of the node's configuration file.
func configure(t *testing.T, n *live.Node, part, by string) {
	t.Helper()
	b, err := os.ReadFile(n.File())
	if err == nil && !bytes.Contains(b, []byte(part)) {
		t.Fatalf("%s does not have %q:\n%s", n.File(), part, b)
	}
	if err == nil {
		err = os.WriteFile(n.File(), bytes.Replace(b, []byte(part), []byte(by), 1), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// largeBatch writes a line of the given size to a new topic.
func (o *operator) largeBatch(size int) {
	o.t.Helper()
	if err := o.command("topic create large --replicas 3 --set max.message.bytes=%d", size+(1<<10)); err != nil {
		o.t.Fatal(err)
	}
	line := strings.Repeat("x", size) + "\n"
	if code, _, errs := execute(line, "produce", "large", "--batch-bytes", fmt.Sprint(size+(1<<10)), "--server", o.nodes[0].Config.Listen); code != 0 {
		o.t.Errorf("a line of %d bytes: exit code %d: %s", size, code, errs)
	}
}

// changeTopics changes topics with the commands of the current and of the released version.
func changeTopics(o *operator, binary string, step int) {
	o.t.Helper()
	current := func(line string, args ...any) {
		o.t.Helper()
		if err := o.command(line, args...); err != nil {
			o.t.Fatal(err)
		}
	}
	current("topic create today-%d --partitions 3 --replicas 3", step)
	releasedCommand(o.t, o.nodes[step], binary, fmt.Sprintf("topic create released-%d --partitions 3 --replicas 3 --set retention.ms=7d", step))
	releasedCommand(o.t, o.nodes[step], binary, fmt.Sprintf("topic alter today-%d --set max.message.bytes=16KiB", step))
	current("topic alter released-%d --set retention.ms=1d", step)
	current("topic add-partitions released-%d 4", step)
	for _, topic := range []string{"today", "released"} {
		topic = fmt.Sprintf("%s-%d", topic, step)
		if code, _, errs := execute("a\nb\nc\n", "produce", topic, "--server", o.nodes[2].Config.Listen); code != 0 {
			o.t.Fatalf("produce %s: exit code %d: %s", topic, code, errs)
		}
		code, out, errs := execute("", "consume", topic, "--from-beginning", "--to-end", "--server", o.nodes[0].Config.Listen)
		if code != 0 || strings.Count(out, "\n") != 3 {
			o.t.Fatalf("consume %s: exit code %d: %q %s", topic, code, out, errs)
		}
	}
	if step > 0 {
		current("topic delete released-%d", step-1)
	}
}

// lineSource feeds numbered lines to a produce command until the method `end` is called.
type lineSource struct {
	t     *testing.T
	cmd   *exec.Cmd
	errs  bytes.Buffer
	sent  atomic.Int64
	stop  chan struct{}
	ended chan error
}

func startLines(t *testing.T, cmd *exec.Cmd) *lineSource {
	t.Helper()
	s := &lineSource{t: t, cmd: cmd, stop: make(chan struct{}), ended: make(chan error, 1)}
	cmd.Stderr = &s.errs
	in, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Process.Kill() })
	go func() {
		pace := time.NewTicker(5 * time.Millisecond)
		defer pace.Stop()
		out := bufio.NewWriter(in)
		for {
			select {
			case <-pace.C:
				for range 10 {
					fmt.Fprintln(out, textLine(int(s.sent.Add(1))))
				}
				if err := out.Flush(); err != nil {
					s.ended <- err
					return
				}
			case <-s.stop:
				s.ended <- in.Close()
				return
			}
		}
	}()
	return s
}

// end ends the input, and waits until all lines are acknowledged and the history is written.
func (s *lineSource) end() {
	s.t.Helper()
	close(s.stop)
	fed, err := <-s.ended, s.cmd.Wait()
	if fed != nil || err != nil || !strings.Contains(s.errs.String(), fmt.Sprintf("records acknowledged: %d,", s.sent.Load())) {
		s.t.Fatalf("produce: %v, %v: %s", fed, err, s.errs.String())
	}
}
