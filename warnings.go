package lockstep

import (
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
