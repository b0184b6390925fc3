package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"time"

	"github.com/lockstep-log/lockstep/internal/input"
)

// configLookEvery is the time between two looks at a configuration file that is not there yet.
const configLookEvery = 100 * time.Millisecond

// awaitConfig waits until a file has the same content at two looks, because it may be half written at the first.
// It returns false if ctx ends first. If the file exists but cannot be read, loadConfig says why.
func awaitConfig(ctx context.Context, file string, log io.Writer) bool {
	var before []byte
	for first := true; ; first = false {
		now, err := input.Configuration.Read(file)
		if err != nil && !errors.Is(err, fs.ErrNotExist) || len(now) > 0 && bytes.Equal(now, before) {
			return true
		}
		if before = now; first && len(now) == 0 {
			fmt.Fprintf(log, "waiting for the configuration %s\n", file)
		}
		select {
		case <-time.After(configLookEvery):
		case <-ctx.Done():
			return false
		}
	}
}
