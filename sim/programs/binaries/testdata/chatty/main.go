// Command chatty logs much, and forgets to sync a file. Its argument, if any, is logged first.
package main

import (
	"fmt"
	"log/slog"
	"os"
	"time"
)

func main() {
	log := slog.New(slog.NewJSONHandler(os.Stderr, nil))
	log.Info("starting", "args", os.Args[1:])
	data, err := os.ReadFile("/ledger")
	switch {
	case err != nil:
		write()
		log.Info("stored", "key", "key-17")
	case len(data) < 10:
		log.Warn("the ledger is short </script>\x1b[2J", "bytes", len(data))
		log.Info("rebuilding the index")
		time.AfterFunc(2*time.Second, func() { panic("key-17 is gone \a") })
	}
	for i := 0; ; i++ {
		log.Info("tick", "n", i)
		log.Error(fmt.Sprint("no metrics for request ", 1000+i))
		time.Sleep(10 * time.Millisecond)
	}
}

func write() {
	f, _ := os.Create("/ledger")
	_, _ = f.WriteString("head")
	_ = f.Sync()
	root, _ := os.Open("/")
	_ = root.Sync()
	_, _ = f.WriteString("key-")
	_, _ = f.WriteString("17")
	_ = os.WriteFile("/index", nil, 0o644)
}
