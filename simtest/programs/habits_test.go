package programs_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/simtest/programs"
)

// The tests of this file do what correct tests and programs often do.

var toStdout = slog.New(slog.NewJSONHandler(os.Stdout, nil))

// TestPrintingToStdout prints where a worker process answers its sweep.
func TestPrintingToStdout(t *testing.T) {
	fmt.Println("the test begins")
	programs.Run(t, func(w *programs.World) {
		fmt.Println("the world is prepared")
		visit(w, func() {})
		later(w, func() { toStdout.Info("a line") })
	})
}

func TestChangingTheFolder(t *testing.T) {
	t.Chdir(filepath.Join("..", "..", "internal", "stack"))
	programs.Run(t, func(w *programs.World) {
		visit(w, func() {})
		w.Client("reader", func(*programs.Machine) error {
			_, err := os.Stat("frame.go")
			return err
		})
	})
}

// TestContextOfTheTest uses one context in several processes.
func TestContextOfTheTest(t *testing.T) {
	programs.Run(t, func(w *programs.World) {
		visit(w, func() {})
		for _, name := range []string{"a", "b"} {
			w.Client(name, func(*programs.Machine) error {
				ctx, cancel := context.WithTimeout(t.Context(), time.Second)
				defer cancel()
				<-ctx.Done()
				return nil
			})
		}
	})
}

func TestProgramsOpenTheirLogs(t *testing.T) {
	dir := t.TempDir()
	programs.Run(t, func(w *programs.World) {
		visit(w, func() {})
		w.Client("client", func(*programs.Machine) error {
			for name, flags := range map[string]int{"out.txt": os.O_WRONLY | os.O_APPEND, "client.log": os.O_RDWR | os.O_TRUNC} {
				f, err := os.OpenFile(filepath.Join(dir, name), os.O_CREATE|flags, 0o600)
				if err != nil {
					return err
				}
				log.New(f, "", 0).Print("a line")
				if b, err := os.ReadFile(f.Name()); string(b) != "a line\n" {
					return fmt.Errorf("%s has %q: %w", name, b, err)
				}
			}
			return nil
		})
	})
}

// TestManyLocksTakeLittleTime checks that slow places do not keep a program from ever getting to its work.
func TestManyLocksTakeLittleTime(t *testing.T) {
	programs.Run(t, func(w *programs.World) {
		visit(w, func() {})
		w.Client("loader", func(*programs.Machine) error {
			var mu sync.Mutex
			began, loaded := time.Now(), 0
			for loaded < 20_000 {
				mu.Lock()
				loaded++
				mu.Unlock()
			}
			if took := time.Since(began); took > time.Second {
				return fmt.Errorf("%d locks took %v", loaded, took)
			}
			return nil
		})
	})
}

// TestPointersIntoOneArrayAsKeys would hang if the time to hash a pointer grew with the number of the others.
func TestPointersIntoOneArrayAsKeys(t *testing.T) {
	programs.Run(t, func(w *programs.World) {
		visit(w, func() {})
		w.Client("client", func(*programs.Machine) error {
			slab, index := make([]int, 200_000), map[*int]int{}
			for i := range slab {
				index[&slab[i]] = i
			}
			if len(index) != len(slab) || index[&slab[77]] != 77 {
				return fmt.Errorf("the map has %d keys", len(index))
			}
			log.Print(order(index)[:20]) // the runs that are repeated compare it
			return nil
		})
	})
}

func TestSkipWhileTheWorldIsPrepared(t *testing.T) {
	reached := false
	t.Run("skipped", func(t *testing.T) {
		programs.Run(t, func(*programs.World) { t.Skip("no database") })
		reached = true
	})
	if reached {
		t.Error("the test was not skipped")
	}
}

// TestTable has a simulation in each subtest. It only runs for TestChoosingASimulation.
func TestTable(t *testing.T) {
	if os.Getenv(flaw) != "table" {
		t.Skip("this test has a mistake on purpose")
	}
	for _, name := range []string{"one row", "another (row)"} {
		t.Run(name, func(t *testing.T) {
			programs.Run(t, func(w *programs.World) {
				w.Client("client", func(*programs.Machine) error { return errors.New("the world of " + name) })
			})
		})
	}
}

func TestChoosingASimulation(t *testing.T) {
	if !programs.Simulated(t) {
		return
	}
	for call, want := range map[string]string{
		"TestTable/another_(row):1": "the world of another (row)",
		"TestTable:1":               "the test has no such simulation",
		"TestTable/no_row:1":        "the test has no such simulation",
		"TestTable/one_row:2":       "the test has no such simulation",
	} {
		out, err := rerun(t, []string{flaw + "=table", "SIM_CALL=" + call}, "-test.run=^TestTable$", "run", "--seed", "1")
		if err == nil || !strings.Contains(out, want) || strings.Contains(out, "the world of one row") {
			t.Errorf("%s: the message does not say %q: %v\n%s", call, want, err, out)
		}
	}
}
