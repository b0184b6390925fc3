package programs_test

import (
	"context"
	crand "crypto/rand"
	"errors"
	"fmt"
	"io"
	"log"
	"log/slog"
	"math/rand/v2"
	"net"
	"os"
	"os/signal"
	"path/filepath"
	"regexp"
	"runtime"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/simtest/programs"
)

// TestExitEndsOneProcess checks that an exit calls no deferred function, ends all goroutines of its process, and that
// the machine starts again.
func TestExitEndsOneProcess(t *testing.T) {
	programs.Run(t, func(w *programs.World) {
		visit(w, func() {})
		w.Faults("partition")
		starts := 0
		w.Machine("other", func(m *programs.Machine) error {
			if starts++; starts > 1 {
				<-m.Context().Done()
				return nil
			}
			go func() {
				defer t.Error("a deferred function was called")
				log.Fatal("the first start fails")
			}()
			time.Sleep(time.Millisecond)
			t.Error("a goroutine has outlived its process")
			return nil
		})
		w.Client("client", func(*programs.Machine) error {
			os.Exit(0)
			return errors.New("the exit has returned")
		})
		w.Finally("the machine has started again", func(*programs.Machine) error {
			if starts != 2 {
				return fmt.Errorf("%d starts", starts)
			}
			return nil
		})
	})
}

// TestSignalsStayInTheirProcess checks that a program which waits for a signal ends when it is asked to, and that a
// signal to the own process reaches no other.
func TestSignalsStayInTheirProcess(t *testing.T) {
	programs.Run(t, func(w *programs.World) {
		visit(w, func() {})
		for name, sig := range map[string]os.Signal{"interrupted": os.Interrupt, "terminated": syscall.SIGTERM} {
			w.Client(name, func(m *programs.Machine) error {
				ctx, stop := signal.NotifyContext(context.Background(), sig)
				defer stop()
				<-ctx.Done()
				if m.Context().Err() == nil {
					return errors.New("the signal of another process has arrived")
				}
				return nil
			})
		}
		w.Client("itself", func(*programs.Machine) error {
			c := make(chan os.Signal, 1)
			signal.Notify(c, syscall.SIGTERM)
			time.Sleep(time.Second)
			self, err := os.FindProcess(os.Getpid())
			if err == nil {
				err = self.Signal(syscall.SIGTERM)
			}
			if len(c) != 1 {
				return fmt.Errorf("the signal has not arrived: %w", err)
			}
			return nil
		})
	})
}

func TestReadingLoggingAndWhatIsAllowed(t *testing.T) {
	dir := t.TempDir()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	logs, err := os.Create(filepath.Join(dir, "log"))
	if err != nil {
		t.Fatal(err)
	}
	defer logs.Close()
	programs.Run(t, func(w *programs.World) {
		visit(w, func() {})
		w.AllowReal(filepath.Join(dir, "allowed"), "127.0.0.1")
		w.Client("client", func(*programs.Machine) error {
			slog.New(slog.NewTextHandler(logs, nil)).Info("a line")
			if b, err := os.ReadFile(logs.Name()); err != nil || len(b) == 0 {
				return fmt.Errorf("the log has %q: %w", b, err)
			}
			c, err := net.Dial("tcp", l.Addr().String())
			if err != nil {
				return err
			}
			return errors.Join(c.Close(), os.WriteFile(os.DevNull, []byte("nothing"), 0o600),
				os.Mkdir(filepath.Join(dir, "allowed"), 0o700), os.WriteFile(filepath.Join(dir, "allowed", "file"), []byte("a"), 0o600))
		})
	})
}

var drawnInInit = fmt.Sprint(rand.Uint64(), crand.Text())

// TestChance logs all that could differ between processes. It only runs for TestChanceRepeats.
func TestChance(t *testing.T) {
	if os.Getenv(flaw) != "chance" {
		t.Skip("this test needs a command of the simulator")
	}
	drawnInTest := fmt.Sprint(rand.Uint64(), crand.Text())
	programs.Run(t, func(w *programs.World) {
		visit(w, func() {})
		prepared := fmt.Sprint(rand.Uint64(), crand.Text())
		type subscriber struct {
			io.Closer
			number int
		}
		type pair struct {
			name string
			s    *subscriber
		}
		w.Client("hub", func(m *programs.Machine) error {
			log.Print("drawn: ", drawnInInit, drawnInTest, prepared)
			pointers, interfaces, structs, channels := map[*subscriber]int{}, map[io.Closer]int{}, map[pair]int{}, map[chan int]int{}
			var concurrent sync.Map
			ctx, cancel := context.WithCancel(m.Context())
			calls := make(chan int, 300)
			for i := range 300 {
				s := &subscriber{number: i}
				pointers[s], interfaces[s], structs[pair{"a", s}], channels[make(chan int)] = i, i, i, i
				concurrent.Store(s, i)
				context.AfterFunc(ctx, func() { calls <- i })
				if i%3 == 0 {
					delete(pointers, s)
					pointers[&subscriber{}] = -i
				}
				if i%100 == 0 {
					runtime.GC()
				}
			}
			cancel()
			time.Sleep(time.Second)
			var cancelled []int
			for len(calls) > 0 {
				cancelled = append(cancelled, <-calls)
			}
			for s := range interfaces {
				if s := s.(*subscriber); structs[pair{"a", s}] != s.number || s.number%3 != 0 && pointers[s] != s.number {
					return fmt.Errorf("subscriber %d is lost", s.number)
				}
			}
			var all []int
			for _, i := range concurrent.Range {
				all = append(all, i.(int))
			}
			log.Print("drawn: ", order(pointers), order(interfaces), order(structs), order(channels), all, cancelled)
			return nil
		})
	})
}

func order[K comparable](m map[K]int) (values []int) {
	for _, v := range m {
		values = append(values, v)
	}
	return values
}

// TestChanceRepeats checks that random numbers from before a run, and the order of maps with pointers in their keys, are
// the same in processes that have done different things before.
func TestChanceRepeats(t *testing.T) {
	if !programs.Simulated(t) {
		return
	}
	hashes := map[string]bool{}
	for _, args := range [][]string{
		{"run", "--seed", "1", "--repeat", "4"},
		{"-test.v", "run", "--seed", "1", "--html", filepath.Join(t.TempDir(), "page.html")},
	} {
		out, err := rerun(t, []string{flaw + "=chance"}, append([]string{"-test.run=^TestChance$"}, args...)...)
		hash := regexp.MustCompile(`hash=\w+`).FindString(out)
		if hashes[hash] = true; err != nil || hash == "" || len(hashes) > 1 {
			t.Errorf("%v: the hashes are %v: %v\n%s", args, hashes, err, out)
		}
	}
}
