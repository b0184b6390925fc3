package main

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/internal/live"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// The text for an unreplicated partition is sent in alonePieces pieces, each of aloneLines lines.
// During each piece, the node is killed once.
const (
	alonePieces = 4
	aloneLines  = 40 * batchLines
)

// TestAnUnreplicatedPartitionLosesNothing checks that the node of an unreplicated partition can be
// killed, stopped and started while a text is written to the partition. Every acknowledged line
// must survive. Records that were deleted by a client or by retention must stay deleted.
func TestAnUnreplicatedPartitionLosesNothing(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	nodes := cluster(t, func(c *adapter.Config) {
		c.Topics = []adapter.TopicConfig{
			{Name: "text", Replicas: 1, MinISR: 1, Unreplicated: true},
			{Name: "short", Replicas: 1, MinISR: 1, Unreplicated: true, RetentionBytes: 64 << 10},
		}
		c.Tuning.SegmentBytes, c.Tuning.ZeroBytes, c.Tuning.MaxBatchBytes = 64<<10, 16<<10, 32<<10
		c.Tuning.RetentionEvery = adapter.Duration(200 * time.Millisecond)
	})
	x := newText(t, "unreplicated partition, its node killed", nodes, alonePieces*aloneLines)
	home := nodes[awaitLeader(t, nodes[0].Config.Listen, nil)-1]
	for piece := range alonePieces {
		back := make(chan error)
		x.produce(piece * aloneLines)
		go func() {
			home.Kill()
			back <- home.Start(t.Context())
		}()
		// The node dies and returns while these lines are sent.
		x.send(piece*aloneLines+batchLines, (piece+1)*aloneLines)
		if err := <-back; err != nil {
			t.Fatal(err)
		}
	}
	stop(t, home)
	inspectAlone(t, home)
	startAgain(t, home)
	awaitLeader(t, home.Config.Listen, nil)
	x.judge()
	deleteAlone(t, home)
	retainAlone(t, home)
}

// inspectAlone checks that every file of the partition is intact, and that exactly one of them says
// up to which offset the log is durable.
func inspectAlone(t *testing.T, n *live.Node) {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(n.Config.Data, "groups", "1", "*"))
	if err != nil || len(files) < 4 {
		t.Fatalf("%q, %v", files, err)
	}
	ends := 0
	for _, file := range files {
		code, out, errs := execute("", "inspect", file)
		if code != 0 || !strings.Contains(out, "intact") {
			t.Errorf("inspect %s: exit %d, %s%s", file, code, out, errs)
		}
		if strings.Contains(out, "durable end") {
			ends++
		}
	}
	if ends != 1 {
		t.Errorf("%d of the files %q contain the durable end, want 1", ends, files)
	}
}

// deleteAlone deletes the oldest records of the topic "text" and kills the node. The records must
// stay deleted.
func deleteAlone(t *testing.T, n *live.Node) {
	t.Helper()
	if code, out, errs := execute("", "delete-records", "text", "0", "77", "--server", n.Config.Listen); code != 0 || !strings.Contains(out, "text/0 starts at offset 77") {
		t.Fatalf("delete-records: exit %d, %s%s", code, out, errs)
	}
	n.Kill()
	startAgain(t, n)
	awaitLeader(t, n.Config.Listen, nil)
	code, out, errs := execute("", "consume", "text", "--server", n.Config.Listen, "--from-beginning", "--to-end", "--offsets")
	if code != 0 || !strings.HasPrefix(out, "0:77\t") && !strings.HasPrefix(out, "77\t") {
		t.Errorf("consume after a kill: exit %d, %.60q %s", code, out, errs)
	}
}

// retainAlone writes more to a partition than its retention allows, so that records are deleted. It
// then kills the node. The deleted records must stay deleted.
func retainAlone(t *testing.T, n *live.Node) {
	t.Helper()
	line := strings.Repeat("x", 1000)
	var lines strings.Builder
	for range 400 {
		lines.WriteString(line + "\n")
	}
	if code, _, errs := execute(lines.String(), "produce", "short", "--server", n.Config.Listen, "--batch-bytes", "16384"); code != 0 {
		t.Fatal(errs)
	}
	start := func(s *adapter.Status) int64 {
		for _, p := range s.Partitions {
			if p.Topic == "short" {
				return p.LogStart
			}
		}
		return -1
	}
	s := awaitStatus(t, n.Config.Listen, "trimmed", func(s *adapter.Status) bool { return start(s) >= 200 })
	before := start(&s)
	n.Kill()
	startAgain(t, n)
	awaitLeader(t, n.Config.Listen, nil)
	s = awaitStatus(t, n.Config.Listen, "back", func(s *adapter.Status) bool { return start(s) >= 0 })
	if after := start(&s); after < before {
		t.Errorf("the log started at offset %d, and at %d after a kill", before, after)
	}
}
