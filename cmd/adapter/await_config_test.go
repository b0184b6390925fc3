package main

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// whenWaiting is a log that calls a function when the command says that it waits.
type whenWaiting struct {
	strings.Builder
	do func()
}

func (w *whenWaiting) Write(b []byte) (int, error) {
	if strings.HasPrefix(string(b), "waiting for the configuration") {
		w.do()
	}
	return w.Builder.Write(b)
}

func TestServeWaitsForItsConfiguration(t *testing.T) {
	file := filepath.Join(t.TempDir(), "node.yaml")
	args := []string{"serve", "--wait-for-config", "--config", file}
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	log := &whenWaiting{do: interrupt}
	if code := run(ctx, args, nil, log, log); code != 0 {
		t.Errorf("after an interrupt: exit %d, %s", code, log)
	}
	log = &whenWaiting{do: func() {
		if err := os.WriteFile(file, []byte("colour: red\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}}
	if code := run(t.Context(), args, nil, log, log); code != 2 || !strings.Contains(log.String(), `unknown key "colour"`) {
		t.Errorf("after the file was written: exit %d, %s", code, log)
	}
}
