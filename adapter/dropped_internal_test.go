package adapter

import (
	"bufio"
	"fmt"
	"io"
	"log/slog"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lockstep-log/lockstep/internal/drops"
)

func TestDropsAreLoggedOnceAMinute(t *testing.T) {
	var out strings.Builder
	var logged dropLog
	var all drops.Counts
	for second := range int64(200) {
		if second < 10 {
			all.Add(drops.FrameDamaged, 3)
		}
		logged.update(slog.New(slog.NewTextHandler(&out, nil)), all, time.Unix(second, 0))
	}
	got := out.String()
	if strings.Count(got, "WARN") != 2 || !strings.Contains(got, "reason=damaged count=1 lastPeer=3") || !strings.Contains(got, "count=9") {
		t.Error(got)
	}
}

func TestAHangingLoggerHoldsUpANodeOnlyOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, w := io.Pipe()
		log := impatient(slog.New(slog.NewTextHandler(w, nil))).With("node", 1)
		began := time.Now()
		before := droppedLines.Load()
		for i := range logLines + 5 {
			log.Info("line", "number", i)
		}
		waited := time.Since(began)
		if lost := droppedLines.Load() - before; waited != logPatience || lost != 5 {
			t.Errorf("waited for %v, and dropped %d lines", waited, lost)
		}
		lines := bufio.NewScanner(r)
		for i := range logLines {
			if !lines.Scan() || !strings.HasSuffix(lines.Text(), fmt.Sprint("node=1 number=", i)) {
				t.Fatalf("line %d is %q", i, lines.Text())
			}
		}
	})
}

// fatalWriter ends the goroutine of its caller, as t.Fatal does.
type fatalWriter struct{}

func (fatalWriter) Write([]byte) (int, error) {
	runtime.Goexit()
	return 0, nil
}

func TestALoggerThatEndsItsGoroutineCountsAsHanging(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log := impatient(slog.New(slog.NewTextHandler(fatalWriter{}, nil)))
		began := time.Now()
		log.Info("first")
		log.Info("second")
		if waited := time.Since(began); waited != logPatience {
			t.Errorf("waited for %v", waited)
		}
	})
}
