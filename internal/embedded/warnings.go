package embedded

import (
	"context"
	"log/slog"
	"sync"
)

// warnOfFields logs the given warnings about fields, and returns a function that logs further ones, each only once.
func warnOfFields(log *slog.Logger, first []string) func(text string) {
	var logged sync.Map
	warn := func(text string) {
		if _, again := logged.LoadOrStore(text, true); !again {
			log.Warn("a field is not kept as it is", "reason", text)
		}
	}
	for _, text := range first {
		warn(text)
	}
	return warn
}

// DefaultLog returns a logger that passes warnings and errors on to slog.Default.
func DefaultLog() *slog.Logger {
	return slog.New(warnings{slog.Default().Handler()})
}

// warnings passes on only warnings and errors.
type warnings struct{ slog.Handler }

func (w warnings) Enabled(ctx context.Context, l slog.Level) bool {
	return l >= slog.LevelWarn && w.Handler.Enabled(ctx, l)
}

func (w warnings) WithAttrs(a []slog.Attr) slog.Handler { return warnings{w.Handler.WithAttrs(a)} }
func (w warnings) WithGroup(name string) slog.Handler   { return warnings{w.Handler.WithGroup(name)} }
