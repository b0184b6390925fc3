package adapter

import (
	"context"
	"log/slog"
	"sync"
	"time"
)

// logPatience is how long a node waits for a program's logger.
const logPatience = 250 * time.Millisecond

// impatientHandler keeps a program's logger from stopping the event loop, and with it the probes and metrics: the
// logger may write to a disk that hangs. Once a record has taken logPatience, nobody waits until the logger has
// caught up.
type impatientHandler struct {
	slog.Handler
	backlog *logBacklog
}

type logBacklog struct {
	mu      sync.Mutex
	waiting []func() // the first one is running
	late    bool
}

func impatient(log *slog.Logger) *slog.Logger {
	return slog.New(impatientHandler{Handler: log.Handler(), backlog: new(logBacklog)})
}

// Handle implements slog.Handler.
func (h impatientHandler) Handle(ctx context.Context, r slog.Record) error {
	r = r.Clone()
	written := make(chan struct{})
	b := h.backlog
	if !b.add(func() {
		_ = h.Handler.Handle(ctx, r) // an error cannot be reported anywhere
		close(written)
	}) {
		return nil
	}
	select {
	case <-written:
	case <-time.After(logPatience):
		b.mu.Lock()
		defer b.mu.Unlock()
		b.late = len(b.waiting) > 0
	}
	return nil
}

// WithAttrs implements slog.Handler.
func (h impatientHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return impatientHandler{Handler: h.Handler.WithAttrs(attrs), backlog: h.backlog}
}

// WithGroup implements slog.Handler.
func (h impatientHandler) WithGroup(name string) slog.Handler {
	return impatientHandler{Handler: h.Handler.WithGroup(name), backlog: h.backlog}
}

// add queues or drops a record, and reports whether the caller should wait for it.
func (b *logBacklog) add(write func()) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(b.waiting) >= logLines {
		droppedLines.Add(1)
		return false
	}
	b.waiting = append(b.waiting, write)
	if len(b.waiting) == 1 {
		go b.run()
	}
	return !b.late
}

// run writes the queued records.
func (b *logBacklog) run() {
	b.mu.Lock()
	for len(b.waiting) > 0 {
		write := b.waiting[0]
		b.mu.Unlock()
		write()
		b.mu.Lock()
		b.waiting = b.waiting[1:]
	}
	b.late = false
	b.mu.Unlock() // not deferred, because the logger may panic or call t.Fatal while the mutex is not locked
}
