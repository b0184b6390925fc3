package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/creack/pty"

	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// gate is a writer that collects the bytes written to it. While `hold` is locked, writes block,
// like writes to a pipe that nobody reads.
type gate struct {
	mu   sync.Mutex
	text bytes.Buffer
	hold sync.Mutex // while it is locked, writes block
}

func (g *gate) Write(p []byte) (int, error) {
	g.hold.Lock()
	defer g.hold.Unlock()
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.text.Write(p)
}

func (g *gate) String() string {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.text.String()
}

// await waits until the text contains the string `want`.
func (g *gate) await(t *testing.T, want string) {
	t.Helper()
	if !livetest.Eventually(func() bool { return strings.Contains(g.String(), want) }) {
		text := g.String()
		t.Fatalf("%q was not written; the text ends with %q", want, text[max(0, len(text)-2000):])
	}
}

// runningCommand is a command that runs in a goroutine of this process.
type runningCommand struct {
	out, errs gate
	interrupt context.CancelFunc
	code      chan int
}

func begin(t *testing.T, in io.Reader, args ...string) *runningCommand {
	t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	c := &runningCommand{interrupt: cancel, code: make(chan int, 1)}
	go func() { c.code <- run(ctx, args, in, &c.out, &c.errs) }()
	t.Cleanup(cancel)
	return c
}

// ends waits until the command ends, and returns its exit code.
func (c *runningCommand) ends(t *testing.T) int {
	t.Helper()
	select {
	case code := <-c.code:
		return code
	case <-time.After(time.Minute):
		t.Fatalf("the command has not ended; it printed %q and %q", c.out.String(), c.errs.String())
		return 0
	}
}

// oneNode starts a cluster of one node. The returned function `do` runs a command on the cluster
// and returns the command's output. The test fails if the command fails.
func oneNode(t *testing.T) (server string, do func(stdin, line string) string) {
	t.Helper()
	port := strconv.Itoa(livetest.Port(t, 2))
	server = "127.0.0.1:" + port
	startDev(t, server, "dev", "--dir", filepath.Join(t.TempDir(), "cluster"), "--nodes", "1", "--port", port, "--kafka-port", "0")
	return server, func(stdin, line string) string {
		t.Helper()
		code, out, errs := execute(stdin, append(strings.Fields(line), "--server", server)...)
		if code != 0 {
			t.Fatalf("adapter %s: exit code %d: %s", line, code, errs)
		}
		return out
	}
}

// TestAConsumerFollowsItsTopic checks that a consumer continues after changes of its topic: partitions
// are added, records are deleted before they were read, and the topic is deleted and created again.
func TestAConsumerFollowsItsTopic(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	server, do := oneNode(t)
	do("", "topic create t")
	do("first\n", "produce t")
	c := begin(t, nil, "consume", "t", "--from-beginning", "--offsets", "--server", server)
	c.out.await(t, "0:0\tfirst\n")

	do("", "topic add-partitions t 3")
	do("new one\n", "produce t --partition 1")
	do("new two\n", "produce t --partition 2")
	c.out.await(t, "1:0\tnew one\n")
	c.out.await(t, "2:0\tnew two\n")
	if errs := c.errs.String(); errs != "" {
		t.Errorf("standard error is not a terminal, but contains %q", errs)
	}

	// The consumer cannot print while the lock is held. Meanwhile, more records are written than fit
	// into one answer, and all are deleted. So the consumer cannot read some of them.
	c.out.hold.Lock()
	do(strings.Repeat(strings.Repeat("x", 999)+"\n", 4000), "produce t --partition 0")
	do("", "delete-records t 0 -1")
	do("after\n", "produce t --partition 0")
	c.out.hold.Unlock()
	c.out.await(t, "0:4001\tafter\n")
	c.errs.await(t, " records were deleted before they could be read, offsets ")
	c.errs.await(t, " to 4000; continuing at offset 4001\n")

	do("", "topic delete t")
	do("", "topic create t")
	do("again\n", "produce t")
	c.out.await(t, "0:0\tagain\n")
	c.errs.await(t, "created again")
	c.interrupt()
	if code := c.ends(t); code != 1 || !strings.Contains(c.errs.String(), "records were deleted or lost while") {
		t.Errorf("after skipped records and an interrupt: exit code %d, %s", code, c.errs.String())
	}
}

// TestAConsumerStartsAtATime checks that a consumer with --from-time prints only the records since
// that time. One of the partitions has no such records.
func TestAConsumerStartsAtATime(t *testing.T) {
	t.Parallel()
	server, do := oneNode(t)
	do("", "topic create t -p 2")
	do("before\n", "produce t --partition 0")
	do("other\n", "produce t --partition 1")
	<-time.After(10 * time.Millisecond)
	between := time.Now().UTC().Format(time.RFC3339Nano)
	<-time.After(10 * time.Millisecond)
	do("after\n", "produce t --partition 0")
	for from, want := range map[string]string{between: "after\n", "1h": "after\nbefore\nother\n", "0s": ""} {
		lines := strings.SplitAfter(do("", "consume t --to-end --from-time "+from), "\n")
		slices.Sort(lines)
		if got := strings.Join(lines, ""); got != want {
			t.Errorf("from %s: %q, want %q", from, got, want)
		}
	}
	for _, wrong := range []string{"yesterday", "-1h", ""} {
		if code, _, errs := execute("", "consume", "t", "--server", server, "--from-time", wrong); code == 0 || !strings.Contains(errs, "is no time") {
			t.Errorf("%q: exit code %d, %s", wrong, code, errs)
		}
	}
	if code, _, errs := execute("", "consume", "t", "--server", server, "--from-time", "1h", "--from-beginning"); code == 0 || !strings.Contains(errs, "only one of them") {
		t.Errorf("with --from-beginning: %s", errs)
	}
}

// TestAConsumerReadsOnlyTheGivenPartition checks that a consumer with --partition prints no records
// of other partitions, even if partitions are added.
func TestAConsumerReadsOnlyTheGivenPartition(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	server, do := oneNode(t)
	do("", "topic create t -p 2")
	do("zero\n", "produce t --partition 0")
	do("one\n", "produce t --partition 1")
	if out := do("", "consume t --partition 1 --from-beginning --to-end"); out != "one\n" {
		t.Errorf("partition 1 contains %q", out)
	}
	if out := do("", "consume t --to-end"); out != "" {
		t.Errorf("a consumer that starts at the end and stops there printed %q", out)
	}
	c := begin(t, nil, "consume", "t", "--partition", "1", "--from-beginning", "--server", server)
	c.out.await(t, "one\n")
	do("", "topic add-partitions t 3")
	do("two\n", "produce t --partition 2")
	// During this pause, the consumer finds the new partition, which it must ignore.
	<-time.After(refreshEvery + time.Second)
	do("more\n", "produce t --partition 1")
	c.out.await(t, "more\n")
	if out := c.out.String(); out != "one\nmore\n" {
		t.Errorf("the consumer of partition 1 printed %q", out)
	}
}

// TestAConsumerRecordsAHistory checks that "sim check" accepts the history of a consumer that begins in
// the middle of the log and is interrupted. If one record in the history is changed, the check must
// fail.
func TestAConsumerRecordsAHistory(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	server, do := oneNode(t)
	do("", "topic create t -p 2")
	do("old\n", "produce t --partition 0")
	name := filepath.Join(t.TempDir(), "h.jsonl")
	c := begin(t, nil, "consume", "t", "--history", name, "--timeout", "20s", "--server", server)
	// The consumer only prints records that are written after it has started. The test does not know
	// when that is, so it writes records until one is printed.
	for i := range 100 {
		do(fmt.Sprintf("new %d\n", i), "produce t --partition 0")
		if strings.Contains(c.out.String(), "new") {
			break
		}
	}
	do("other\n", "produce t --partition 1")
	c.out.await(t, "other\n")
	c.interrupt()
	if code := c.ends(t); code != 0 {
		t.Fatalf("exit code %d, %s", code, c.errs.String())
	}
	code, out := runSim(t, "check", name)
	if code != 0 || !proven(out, "aborted-read") || !proven(out, "poll-skip") {
		t.Errorf("sim check: exit code %d\n%s", code, out)
	}
	h, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	if bytes.Contains(h, []byte("old")) {
		t.Error("the history has a record from before the consumer started")
	}
	// The record is in the history twice: in the answer to a fetch, and in the log that was read
	// back. Change only the first one, which is the answer.
	wrong := bytes.Replace(h, []byte(`"value":"other"`), []byte(`"value":"wrong"`), 1)
	if err := os.WriteFile(name, wrong, 0o600); err != nil {
		t.Fatal(err)
	}
	if code, out := runSim(t, "check", name); code != 1 || !strings.Contains(out, "aborted-read") || !strings.Contains(out, `returned "wrong" at offset 0`) {
		t.Errorf("sim check of a wrong answer: exit code %d\n%s", code, out)
	}

	name = filepath.Join(t.TempDir(), "deleted.jsonl")
	c = begin(t, nil, "consume", "t", "--from-beginning", "--history", name, "--timeout", "20s", "--server", server)
	c.out.await(t, "other\n")
	do("", "topic delete t")
	if code := c.ends(t); code != 1 || !strings.Contains(c.errs.String(), "no history: the topic was deleted") {
		t.Errorf("after the topic was deleted: exit code %d, %s", code, c.errs.String())
	}
	if _, err := os.Stat(name); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("an empty history file is left: %v", err)
	}
}

// TestAConsumerShowsItsProgressOnATerminal checks that a consumer shows a progress line if standard
// error is a terminal.
func TestAConsumerShowsItsProgressOnATerminal(t *testing.T) {
	t.Parallel()
	server, do := oneNode(t)
	do("1\n2\n3\n", "produce demo")
	screen, terminal, err := pty.Open()
	if err != nil {
		t.Skipf("no pseudo-terminal is available: %v", err)
	}
	defer terminal.Close()
	var shown gate
	go func() { _, _ = io.Copy(&shown, screen) }() // Copy ends when the terminal is closed
	defer screen.Close()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	ended := make(chan int, 1)
	go func() {
		ended <- run(ctx, []string{"consume", "demo", "--from-beginning", "--server", server}, nil, io.Discard, terminal)
	}()
	shown.await(t, "3 records, ")
	shown.await(t, "/s, 0 behind")
	cancel()
	if code := <-ended; code != 0 {
		t.Errorf("after an interrupt: exit code %d, %q", code, shown.String())
	}
}
