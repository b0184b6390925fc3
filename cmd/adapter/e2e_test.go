package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/internal/live"
	"github.com/lockstep-log/lockstep/internal/shorttest"
	"github.com/lockstep-log/lockstep/sim/cli"
	"github.com/lockstep-log/lockstep/sim/explore"
)

// The tests send a text of numbered lines to a cluster, one batch of lines at a time. The text is
// short unless LOCKSTEP_E2E=1 is set.
const (
	shortText  = 5_000
	wholeText  = 100_000 // number of lines with LOCKSTEP_E2E=1
	batchLines = 100
)

func textLine(i int) string {
	return fmt.Sprintf("%06d The quick brown fox jumps over the lazy dog.", i)
}

func status(server string) (adapter.Status, error) {
	code, out, errs := execute("", "status", "--json", "--server", server)
	if code != 0 {
		return adapter.Status{}, errors.New(errs)
	}
	var s adapter.Status
	err := json.Unmarshal([]byte(out), &s)
	return s, err
}

// startAgain starts a node that has ended.
func startAgain(t *testing.T, n *live.Node) {
	t.Helper()
	if err := n.Start(context.Background()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(n.Kill)
}

// stop stops a node cleanly.
func stop(t *testing.T, n *live.Node) {
	t.Helper()
	if err := n.Stop(context.Background()); err != nil {
		t.Fatal(err)
	}
}

// cluster formats and starts three nodes with a topic "text", each in its own process. The function
// `tune`, which may be nil, changes their configuration.
func cluster(t *testing.T, tune func(*adapter.Config)) live.Cluster {
	t.Helper()
	return startNodes(t, "", func(c *adapter.Config) {
		c.Topics = []adapter.TopicConfig{{Name: "text"}}
		c.Tuning = adapter.TuningConfig{JournalFileBytes: 8 << 20, SegmentBytes: 1 << 20, CheckpointBytes: 1 << 20}
		if tune != nil {
			tune(c)
		}
	})
}

// startNodes formats and starts three nodes, each in its own process. `binary` is the path of the
// adapter command, or "" for the one that is being tested. The function `configure` completes the
// configuration of each node.
func startNodes(t *testing.T, binary string, configure func(*adapter.Config)) live.Cluster {
	t.Helper()
	c, err := live.New(t.TempDir(), cmp.Or(binary, program(t)), 3)
	if err != nil {
		t.Fatal(err)
	}
	c.Static()
	for _, n := range c {
		n.Config.Kafka = "" // the first release does not know this key
		configure(&n.Config)
	}
	t.Cleanup(c.Kill)
	if err := c.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	return c
}

// text is a client that sends numbered lines, and remembers what it needs to check the log.
type text struct {
	t        *testing.T
	lines    int
	recorder *recorder
	// unknown contains the batches for which an attempt had an unknown outcome, by the number of
	// their first line.
	unknown map[int]bool
}

// produce sends the batch that starts with the line number `first`, and returns the node that
// acknowledged it.
func (x *text) produce(first int) (node env.NodeID) {
	var batch [][]byte
	for i := range batchLines {
		batch = append(batch, []byte(textLine(first+i)))
	}
	r, err := x.recorder.produce(x.t.Context(), "text", 0, batch, time.Minute)
	if err != nil || r.Err != engine.None {
		x.t.Fatalf("lines from %d on: %v after %d attempts; %v", first, r.Err, r.Attempts, err)
	}
	x.unknown[first] = r.UnknownAttempts > 0
	return r.Node
}

// TestEndToEndTheLeaderIsKilledInTheMiddleOfAText checks that a cluster accepts records again after
// its leader was killed, and that no acknowledged line is lost. The killed node is restarted while
// lines are still being sent. The test logs its results with the prefix "end-to-end:", and CI prints
// them.
func TestEndToEndTheLeaderIsKilledInTheMiddleOfAText(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	x := &text{t: t, lines: shortText, unknown: map[int]bool{}}
	if os.Getenv("LOCKSTEP_E2E") != "" {
		x.lines = wholeText
	}
	nodes := cluster(t, nil)
	awaitLeader(t, nodes[0].Config.Listen, nil)
	cfg := clientConfig(time.Second)
	cfg.RetryUnknown = true
	conn, err := adapter.Connect(t.Context(), []string{nodes[0].Config.Listen}, cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(conn.Close)
	x.recorder = newRecorder(conn, checker.Meta{Source: "live cluster, leader killed", Complete: true})
	t.Logf("end-to-end: %v from the kill of the leader to the next acknowledgement", x.sendAll(nodes))
	log, err := x.recorder.readBack(t.Context(), "text", 0, time.Minute)
	if err != nil {
		t.Fatal(err)
	}
	twice, err := x.countTwice(log.Records)
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("end-to-end: %d lines, %d of them duplicated, all after an unknown outcome", x.lines, twice)
	name := filepath.Join(t.TempDir(), "history.jsonl")
	f, err := createHistory(name)
	if err != nil {
		t.Fatal(err)
	}
	if err := x.recorder.save(f); err != nil {
		t.Fatal(err)
	}
	t.Logf("end-to-end: sim check: %s", simCheck(t, name))
}

// sendAll sends the text. After a third of the lines, it kills the leader while a batch is in
// flight. After half of the lines, it starts the killed node again. It returns the time from the
// kill to the next acknowledgement.
func (x *text) sendAll(nodes live.Cluster) (pause time.Duration) {
	killAt, restartAt := x.lines/3, x.lines/2
	dead := make(chan struct{})
	var leader, victim *live.Node
	for first := 0; first < x.lines; first += batchLines {
		switch {
		case first <= killAt && killAt < first+batchLines:
			victim = leader
			killed := time.Now()
			go func() { victim.Kill(); close(dead) }()
			if x.produce(first) == env.NodeID(victim.Config.Node) { // the node acknowledged the batch before it died
				<-dead
				first += batchLines
				x.produce(first)
			}
			pause = time.Since(killed)
			<-dead
		case first <= restartAt && restartAt < first+batchLines:
			startAgain(x.t, victim)
			x.produce(first)
		default:
			leader = nodes[x.produce(first)-1]
		}
	}
	return pause
}

// countTwice checks that the log contains the whole text in order, and counts the duplicated
// lines. A line may only be duplicated if an attempt to send it had an unknown outcome.
func (x *text) countTwice(log []checker.LogRecord) (twice int, err error) {
	next := 0
	for _, r := range log {
		var i int
		if _, err := fmt.Sscanf(r.Value, "%d", &i); err != nil || r.Value != textLine(i) {
			return 0, fmt.Errorf("offset %d contains %q", r.Offset, r.Value)
		}
		switch {
		case i == next:
			next++
		case i < next && x.unknown[i-i%batchLines]:
			twice++
		default:
			return 0, fmt.Errorf("offset %d contains line %d instead of line %d, and no attempt to send it had an unknown outcome", r.Offset, i, next)
		}
	}
	if next != x.lines {
		return 0, fmt.Errorf("the log ends before line %d of %d", next, x.lines)
	}
	return twice, nil
}

// TestCountTwiceFindsLostAndRepeatedLines checks that countTwice refuses logs with lost,
// reordered or duplicated lines.
func TestCountTwiceFindsLostAndRepeatedLines(t *testing.T) {
	x := &text{lines: 3 * batchLines, unknown: map[int]bool{batchLines: true}}
	log := func(order ...int) (out []checker.LogRecord) {
		for _, first := range order {
			for i := range batchLines {
				out = append(out, checker.LogRecord{Offset: int64(len(out)), Value: textLine(first*batchLines + i)})
			}
		}
		return out
	}
	cut := log(0, 1, 2)
	cut[7].Value = "000007 The quick brown"
	for name, c := range map[string]struct {
		log   []checker.LogRecord
		twice int
		fine  bool
	}{
		"whole":                          {log(0, 1, 2), 0, true},
		"twice after an unknown attempt": {log(0, 1, 1, 2), batchLines, true},
		"twice without one":              {log(0, 0, 1, 2), 0, false},
		"lost in the middle":             {log(0, 2), 0, false},
		"lost at the end":                {log(0, 1), 0, false},
		"swapped":                        {log(1, 0, 2), 0, false},
		"cut short":                      {cut, 0, false},
	} {
		if twice, err := x.countTwice(c.log); twice != c.twice || (err == nil) != c.fine {
			t.Errorf("%s: %d lines twice, %v", name, twice, err)
		}
	}
}

// simCheck runs "sim check" on a history, and returns the last line of its output.
func simCheck(t *testing.T, name string) string {
	t.Helper()
	code, out := runSim(t, "check", name)
	if code != 0 || !strings.Contains(out, "PASS history=") {
		t.Errorf("sim check: exit code %d\n%s", code, out)
	}
	for _, oracle := range []string{"lost-write", "linearizability"} {
		if !proven(out, oracle) {
			t.Errorf("sim check did not prove %s:\n%s", oracle, out)
		}
	}
	lines := strings.Split(strings.TrimSpace(out), "\n")
	return lines[len(lines)-1]
}

// proven reports whether the output of "sim check" shows the result "ok" for an oracle.
func proven(table, oracle string) bool {
	for line := range strings.Lines(table) {
		if f := strings.Fields(line); len(f) > 1 && f[0] == oracle && f[1] == "ok" {
			return true
		}
	}
	return false
}

// runSim runs a command of cmd/sim in this process.
func runSim(t *testing.T, args ...string) (code int, out string) {
	t.Helper()
	var b bytes.Buffer
	code = cli.Run(t.Context(), explore.Standard(), args, strings.NewReader(""), &b, &b)
	return code, b.String()
}
