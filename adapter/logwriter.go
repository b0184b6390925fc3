package adapter

import (
	"fmt"
	"io"
	"os/signal"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

// The reader of a node's log must not be able to stop the node. If the reader exits, the pipe
// is closed and writes to it fail; if it stops reading, the pipe fills up and writes block.
// Therefore a node writes its log to a logWriter, which never blocks and never fails.

const (
	// logLines is the maximum number of lines that wait for a slow reader. Beyond it, new lines
	// are dropped.
	logLines = 4096
	// logEnd is the maximum time for which Close waits until the last lines are written.
	logEnd = time.Second
)

// droppedLines counts the log lines that this process has dropped. Its nodes may share a log.
var droppedLines atomic.Uint64

// logWriter writes lines in the background.
type logWriter struct {
	lines chan []byte
	done  chan struct{}

	mu      sync.Mutex
	closed  bool
	dropped int
}

// newLogWriter returns a logWriter that writes to the given writer. It also ignores SIGPIPE:
// otherwise a Go process ends when it writes to standard output or standard error after the reader
// has exited.
func newLogWriter(to io.Writer) *logWriter {
	signal.Ignore(syscall.SIGPIPE)
	w := &logWriter{lines: make(chan []byte, logLines), done: make(chan struct{})}
	go w.run(to)
	return w
}

// Write implements io.Writer for one line. It always succeeds.
func (w *logWriter) Write(line []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.closed {
		return len(line), nil
	}
	select {
	case w.lines <- append([]byte(nil), line...):
	default:
		w.dropped++
		droppedLines.Add(1)
	}
	return len(line), nil
}

func (w *logWriter) run(to io.Writer) {
	defer close(w.done)
	for line := range w.lines {
		_, _ = to.Write(line) // an error cannot be reported anywhere
		w.mu.Lock()
		dropped := w.dropped
		w.dropped = 0
		w.mu.Unlock()
		if dropped > 0 {
			_, _ = fmt.Fprintf(to, "time=%s level=WARN msg=\"log lines were dropped because they were not read in time\" lines=%d\n",
				time.Now().UTC().Format(time.RFC3339Nano), dropped)
		}
	}
}

// Close waits until the remaining lines are written, but at most for the time logEnd.
func (w *logWriter) Close() {
	w.mu.Lock()
	if !w.closed {
		w.closed = true
		close(w.lines)
	}
	w.mu.Unlock()
	select {
	case <-w.done:
	case <-time.After(logEnd):
	}
}
