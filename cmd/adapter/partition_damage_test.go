package main

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// damageRecord changes a byte of a record in the segments of a stopped node.
func damageRecord(t *testing.T, data, value string) {
	t.Helper()
	names, _ := filepath.Glob(filepath.Join(data, "groups", "*", "*.log"))
	for _, name := range names {
		b, err := os.ReadFile(name)
		if at := bytes.Index(b, []byte(value)); err == nil && at >= 0 {
			b[at] ^= 1
			if err := os.WriteFile(name, b, 0o600); err != nil {
				t.Fatal(err)
			}
			return
		}
	}
	t.Fatalf("none of %v has the record", names)
}

// TestCommandsNameDamageThatNobodyCanRepair damages both copies of a record.
func TestCommandsNameDamageThatNobodyCanRepair(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	nodes := cluster(t, threeFirstNodes)
	server := nodes[2].Config.Listen
	(&operator{t: t, nodes: nodes}).begin()
	commandWorks(t, "", "topic", "create", "rotten", "--place", "1,2", "--server", server)
	commandWorks(t, "the damaged record\n", "produce", "rotten", "--server", server)
	for _, n := range nodes {
		stop(t, n)
	}
	for _, n := range nodes[:2] {
		damageRecord(t, n.Config.Data, "the damaged record")
	}
	out := commandFails(t, "--accept-broken-copies", "recover", "--config", nodes[0].File(), "--accept-data-loss")
	if !strings.Contains(out, "damaged records in the offsets 0 to 0") {
		t.Errorf("recover does not name the damage:\n%s", out)
	}
	for _, n := range nodes {
		startAgain(t, n)
	}
	says := func(args ...string) {
		t.Helper()
		var out, errs string
		if !livetest.Eventually(func() bool {
			_, out, errs = execute("", append(args, "--server", server)...)
			return strings.Contains(out+errs, "no node that answers can repair them")
		}) {
			t.Fatalf("%v does not say what the move waits for:\n%s%s", args, out, errs)
		}
	}
	says("partition", "reassign", "rotten", "--to", "1", "--timeout", "2s")
	says("status")
	commandWorks(t, "", "delete-records", "rotten", "0", "1", "--server", server)
	commandWorks(t, "", "partition", "reassign", "rotten", "--to", "1", "--timeout", "1m", "--server", server)
}
