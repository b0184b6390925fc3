package main

import (
	"fmt"
	"io"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/internal/processes"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// endless is a standard input that always has another line.
type endless struct{}

func (endless) Read(p []byte) (int, error) {
	return copy(p, strings.Repeat("another line\n", len(p)/13+1)), nil
}

// silence is a standard input that blocks forever.
type silence struct{ io.Reader }

func (silence) Read([]byte) (int, error) { select {} }

// patient is how long a command may take to end after its start, or after its interrupt. A command
// with a timeout of 2 seconds needs longer if the machine is busy with other tests. A command that
// ignores its timeout takes a minute or more.
const patient = 20 * time.Second

// These are the names of the topics. When all nodes except node 1 are killed, withoutLeader loses its
// leader. The others keep theirs, because their replicas are on node 1. The commands use the first two
// topics, and may delete withLeader. The test itself uses the topic untouched to check that node 1 still
// works.
const withLeader, withoutLeader, untouched = "one", "all", "untouched"

// questions returns all command lines that send requests to a cluster, with the standard input for
// each.
func questions(history string) map[string]io.Reader {
	return map[string]io.Reader{
		"produce " + withLeader:                           strings.NewReader("a line\n"),
		"produce " + withoutLeader:                        endless{},
		"produce --no-retry-unknown " + withoutLeader:     endless{},
		"produce --history " + history + " " + withLeader: strings.NewReader("a line\n"),
		"produce nothing":                                 silence{},
		"consume " + withoutLeader:                        nil,
		"consume --to-end --from-beginning --history " + history + "-c " + withLeader: nil,
		"consume --to-end --from-beginning " + withLeader:                             nil,
		"delete-records " + withoutLeader + " 0 end":                                  nil,
		"status":                       nil,
		"topic list":                   nil,
		"topic create more":            nil,
		"topic describe " + withLeader: nil,
		"topic alter " + withLeader + " --set retention.ms=7d": nil,
		"topic delete " + withLeader:                           nil,
		"topic add-partitions " + withLeader + " 2":            nil,
		"node list":            nil,
		"node add 127.0.0.1:1": nil,
		"node drain 2":         nil,
		"node decommission 2":  nil,
		"node remove 2":        nil,
		"partition list":       nil,
		"partition transfer " + withoutLeader + " 0 2": nil,
		"partition reassign " + withLeader + " --to 2": nil,
	}
}

// allEnd checks that every command ends, even if the server answers badly or not at all. Each
// command runs once until its timeout, and once until an interrupt.
func allEnd(t *testing.T, server string) {
	t.Helper()
	type result struct {
		what    string
		code    int
		elapsed time.Duration
		errs    string
	}
	results := make(chan result)
	count := 0
	start := func(line string, in io.Reader, timeout string, interrupt time.Duration) {
		c := begin(t, in, append(strings.Fields(line), "--timeout", timeout, "--server", server)...)
		count++
		go func() {
			started := time.Now()
			if interrupt > 0 {
				<-time.After(interrupt)
				c.interrupt()
			}
			e := result{what: fmt.Sprintf("adapter %s --timeout %s", line, timeout), code: -1}
			select {
			case e.code = <-c.code:
			case <-time.After(patient):
			}
			e.elapsed, e.errs = time.Since(started), c.errs.String()
			results <- e
		}()
	}
	for line, in := range questions(t.TempDir() + "/history") {
		start(line, in, "2s", 0)
	}
	for line, in := range questions(t.TempDir() + "/history") {
		start(line, in, "1h", time.Second)
	}
	for range count {
		e := <-results
		if e.code < 0 {
			t.Errorf("%s: it has not ended after %v; %s", e.what, patient, e.errs)
			continue
		}
		if strings.Contains(e.errs, "context ") || e.code != 0 && e.errs == "" {
			t.Errorf("%s: exit code %d without a comprehensible reason: %q", e.what, e.code, e.errs)
		}
		t.Logf("%s: exit code %d after %v: %s", e.what, e.code, e.elapsed.Round(100*time.Millisecond), strings.TrimSpace(e.errs))
	}
}

// TestEveryCommandEndsWhateverTheClusterDoes checks that every command ends at its timeout and
// at an interrupt, whatever state the cluster is in.
func TestEveryCommandEndsWhateverTheClusterDoes(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	nodes := managedCluster(t)
	awaitActive(t, nodes[0].Config.Listen, 3)
	for _, line := range []string{"topic create " + withLeader + " --place 1", "topic create " + untouched + " --place 1", "topic create " + withoutLeader} {
		if code, _, errs := execute("", append(strings.Fields(line), "--server", nodes[0].Config.Listen)...); code != 0 {
			t.Fatalf("%s: %s", line, errs)
		}
	}
	awaitLeader(t, nodes[0].Config.Listen, nil)
	// After 30 bytes, the client has a connection but no answer. After 200 bytes, it has a part of
	// an answer.
	t.Run("a node whose answers end after", func(t *testing.T) {
		for _, bytes := range []int{30, 200} {
			t.Run(fmt.Sprintf("%d bytes", bytes), func(t *testing.T) {
				t.Parallel()
				server := livetest.Address(t)
				relay{to: nodes[0].Config.Listen, half: bytes}.start(t, server)
				allEnd(t, server)
			})
		}
	})
	nodes[1].Kill()
	nodes[2].Kill()
	stop(t, nodes[0])
	startAgain(t, nodes[0])
	awaitStatus(t, nodes[0].Config.Listen, "node 1 leads its partition", func(s *adapter.Status) bool {
		return slices.ContainsFunc(s.Partitions, func(p adapter.PartitionStatus) bool { return p.Topic == untouched && p.Leader == 1 })
	})
	t.Run("a cluster without a controller", func(t *testing.T) {
		allEnd(t, nodes[0].Config.Listen)
		// The partition has a leader, so it accepts records, although there is no controller.
		if code, _, errs := execute("a line\n", "produce", untouched, "--timeout", "10s", "--server", nodes[0].Config.Listen); code != 0 {
			t.Errorf("produce to a partition that has a leader: exit code %d, %s", code, errs)
		}
	})
	t.Run("a node that is stopped", func(t *testing.T) {
		if err := processes.Pause(nodes[0].Process().Process); err != nil {
			t.Fatal(err)
		}
		allEnd(t, nodes[0].Config.Listen)
	})
}

// TestEveryCommandEndsWithoutAnAnswer uses a server that accepts connections and never answers.
func TestEveryCommandEndsWithoutAnAnswer(t *testing.T) {
	t.Parallel()
	server := livetest.Address(t)
	relay{}.start(t, server)
	allEnd(t, server)
}

// TestAnInterruptReportsWhatWasWritten checks that an interrupted producer with endless input
// reports how many lines it has written. This must be the number of records in the topic.
func TestAnInterruptReportsWhatWasWritten(t *testing.T) {
	t.Parallel()
	server, do := oneNode(t)
	c := begin(t, endless{}, "produce", "demo", "--server", server)
	awaitStatus(t, server, "records are written", func(s *adapter.Status) bool { return s.Partitions[0].HighWatermark > 1000 })
	c.interrupt()
	if code := c.ends(t); code != 1 {
		t.Errorf("exit code %d", code)
	}
	errs := c.errs.String()
	acked, unknown := number(t, errs, `records acknowledged: (\d+)`), number(t, errs, `may or may not have been written: (\d+)`)
	there := strings.Count(do("", "consume demo --from-beginning --to-end"), "another line\n")
	if there < acked || there > acked+unknown {
		t.Errorf("%d lines are there; the command said: %s", there, errs)
	}
}

// TestSummaryWithoutARetry pauses a node, so that the outcome of a batch stays unknown. With
// --no-retry-unknown the batch is not sent again, and the summary must not count it as sent again.
func TestSummaryWithoutARetry(t *testing.T) {
	t.Parallel()
	port := strconv.Itoa(livetest.Port(t, 2))
	server := "127.0.0.1:" + port
	dev := startDev(t, server, "dev", "--dir", filepath.Join(t.TempDir(), "cluster"), "--nodes", "1", "--port", port, "--kafka-port", "0")
	in, lines := io.Pipe()
	c := begin(t, in, "produce", "demo", "--no-retry-unknown", "--attempt-timeout", "1s", "--server", server)
	fmt.Fprintln(lines, "first")
	awaitStatus(t, server, "the first line is written", func(s *adapter.Status) bool { return s.Partitions[0].HighWatermark == 1 })
	if err := processes.Pause(dev.cmd.Process); err != nil {
		t.Fatal(err)
	}
	fmt.Fprintln(lines, "second")
	code, errs := c.ends(t), c.errs.String()
	if code != 1 || !strings.Contains(errs, "may have been written") || !strings.Contains(errs, "sent again after an unknown outcome: 0") {
		t.Errorf("exit code %d, %s", code, errs)
	}
}

// number returns the number that a pattern captures in a text, or 0 if there is no match.
func number(t *testing.T, text, pattern string) int {
	t.Helper()
	found := regexp.MustCompile(pattern).FindStringSubmatch(text)
	if found == nil {
		return 0
	}
	n, err := strconv.Atoi(found[1])
	if err != nil {
		t.Fatal(err)
	}
	return n
}

// awaitActive waits until a managed cluster has this number of active nodes.
func awaitActive(t *testing.T, server string, nodes int) {
	t.Helper()
	var out, errs string
	if !livetest.Eventually(func() bool {
		_, out, errs = execute("", "node", "list", "--server", server)
		return strings.Count(out, " active ") == nodes
	}) {
		t.Fatalf("not all nodes are active: %s%s", out, errs)
	}
}
