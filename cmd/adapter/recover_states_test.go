package main

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep"
	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

type tally struct{ Sum int }

func (s *tally) Apply(n int) (int, error) { s.Sum += n; return s.Sum, nil }

// TestCommandsOnTheDirectoryOfAProgram takes a program of package lockstep through the loss of one of two nodes.
func TestCommandsOnTheDirectoryOfAProgram(t *testing.T) {
	shorttest.Skip(t)
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	port, configs := livetest.Port(t, 2), lockstep.Local(t.TempDir(), 2)
	addresses := []string{fmt.Sprint("127.0.0.1:", port), fmt.Sprint("127.0.0.1:", port+1)}
	start := func(i int) *lockstep.Node[*tally, int, int] {
		configs[i].Nodes, configs[i].Admin = addresses, ""
		n, err := lockstep.Start(ctx, configs[i], func() *tally { return new(tally) })
		must(err)
		t.Cleanup(func() { _ = n.Stop(context.Background()) })
		return n
	}
	first, second, dir := start(0), start(1), configs[0].Dir
	_, err := first.ProposeOnce(ctx, "", "a", 42)
	must(err)
	commandFails(t, "the states of a program", "topic", "add-partitions", "state", "4", "--server", addresses[0])
	commandFails(t, "the states of a program", "topic", "delete", "state", "--server", addresses[0])

	var saved bytes.Buffer
	must(second.Backup(ctx, &saved))
	file := filepath.Join(t.TempDir(), "backup")
	must(os.WriteFile(file, saved.Bytes(), 0o600))
	mustMatch(t, "inspect", commandWorks(t, "", "inspect", file), "backup of cluster 1 from .* partitions: 1")
	must(os.Truncate(file, int64(saved.Len()-1)))
	if code, _, errs := execute("", "inspect", file); code != 1 || !strings.Contains(errs, "ends too early") {
		t.Errorf("a backup that is cut off: exit code %d, %s", code, errs)
	}

	commandFails(t, "in use by another process", "recover", "--dir", dir)
	must(first.Stop(ctx))
	mustMatch(t, "inspect", commandWorks(t, "", "inspect", "-q", dir), `journal.witness\nintact`)
	for _, command := range []string{"format", "serve", "recover"} {
		commandFails(t, "adapter recover --dir D", command, "--config", dir)
		commandFails(t, "adapter recover --dir D", command, "--config", filepath.Join(dir, "data.lockstep.yaml"))
	}
	commandFails(t, "is not the directory of a node", "recover", "--dir", t.TempDir())
	must(os.Remove(filepath.Join(dir, "data.lockstep.yaml"))) // as in the release 741a8ce1
	commandFails(t, "node 2 answers", "recover", "--dir", dir, "--accept-data-loss")
	must(second.Stop(ctx))
	shown := commandFails(t, "--accept-data-loss", "recover", "--dir", filepath.Join(dir, "data"))
	mustMatch(t, "recover", shown, `STATE +TERM +LAST ENTRY +NOTE\n0 +[1-9]\d* +[1-9]`, "would be given up: 2")
	commandWorks(t, "", "recover", "--dir", dir, "--accept-data-loss")
	if sum, err := start(0).ProposeOnce(ctx, "", "b", 1); sum != 43 || err != nil {
		t.Errorf("after the recovery, the sum is %d, %v", sum, err)
	}
}
