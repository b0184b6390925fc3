//go:build linux && (amd64 || arm64)

package binaries

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

// chatty returns the tools for a server that logs much, and a schedule in which it fails.
func chatty(t *testing.T, args ...string) (*sweep.Registry, schedule.Schedule) {
	t.Helper()
	trial := &Trial{Cluster: *cluster(program(t, "./testdata/chatty", args...)), Duration: 5 * time.Second, Settle: time.Minute}
	s := trial.Schedule(1)
	s.Faults = []schedule.Fault{{Kind: schedule.PowerLoss, Mode: "all", Nodes: []uint64{1}, AtNs: int64(time.Second), ForNs: int64(time.Second)}}
	return trial.Registry(), s
}

func TestStoryOfAFailure(t *testing.T) {
	r, s := chatty(t)
	dir := t.TempDir()
	out, err := r.Record(s, dir)
	if err != nil {
		t.Fatal(err)
	}
	var b strings.Builder
	if err := sweep.Text(&b, s, out, false); err != nil {
		t.Fatal(err)
	}
	text := b.String()
	for _, want := range []string{
		`What stands out in the logs
 +\S+  server: info stored key=key-17 \(names key-17\)
 +\S+  server: warn the ledger is short </script>\\x1b\[2J bytes=4 \(only with faults\)
 +\S+  server: info rebuilding the index \(only with faults\)

`,
		`server creates /ledger\n`,
		`server loses unsynced bytes 4-9 of /ledger, written (at|from) 0\.0`,
		`server loses /index, created at 0\.0\S+: its directory was not synced`,
	} {
		if !regexp.MustCompile(want).MatchString(text) {
			t.Errorf("the text lacks %s:\n%s", want, text)
		}
	}
	if lines := strings.Count(text, "\n"); lines > 84 || strings.ContainsAny(text, "\x1b\a") {
		t.Errorf("the text has %d lines, or a control character", lines)
	}
	page, err := os.ReadFile(filepath.Join(dir, "page.html"))
	if err != nil {
		t.Fatal(err)
	}
	if html := string(page); !strings.Contains(html, "What stands out in the logs") || strings.Count(html, "</script>") != 2 {
		t.Error("the page lacks the decisive lines, or has one as HTML")
	}
}

func TestFirstDifference(t *testing.T) {
	r, s := chatty(t, "one")
	trace := filepath.Join(t.TempDir(), "trace.bin")
	first, err := r.Run(s, sweep.Recording{Trace: trace})
	if err != nil {
		t.Fatal(err)
	}
	r, _ = chatty(t, "two")
	differs, err := r.Repeat(s, trace, first)
	want := regexp.MustCompile(`The second time: at \S+, server logs a line of \d+ bytes \(digest \w+\): info starting args=\["two"\]\n`)
	if err != nil || !want.MatchString(differs) {
		t.Errorf("%v: %s", err, differs)
	}
}
