package lockstep_test

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/lockstep-log/lockstep"
	"github.com/lockstep-log/lockstep/adapter/livetest"
)

// series is a state that replaces everything that can be replaced: its encoding, and how copies of a large
// state are saved. Its numbers are never changed, so two series may share them.
type series struct {
	numbers []uint64
	used    *uses
	frozen  bool
}

// uses counts the calls of a state's methods.
type uses struct{ marshal, unmarshal, snapshot, changed atomic.Int32 }

func (s *series) Apply(n uint64) (int, error) {
	if s.frozen {
		s.used.changed.Add(1)
	}
	s.numbers = append(s.numbers, n)
	return len(s.numbers), nil
}

func (s *series) Snapshot() *series {
	s.used.snapshot.Add(1)
	return &series{numbers: slices.Clip(s.numbers), used: s.used, frozen: true}
}

func (s *series) MarshalBinary() (b []byte, err error) {
	s.used.marshal.Add(1)
	for _, n := range s.numbers {
		b = binary.BigEndian.AppendUint64(b, n)
	}
	return b, nil
}

func (s *series) UnmarshalBinary(b []byte) error {
	s.used.unmarshal.Add(1)
	if len(b)%8 != 0 {
		return errors.New("half a number")
	}
	for ; len(b) > 0; b = b[8:] {
		s.numbers = append(s.numbers, binary.BigEndian.Uint64(b))
	}
	return nil
}

// TestOwnEncoding starts a node again, which reads the state that the last process has saved.
func TestOwnEncoding(t *testing.T) {
	ctx, used := limited(t), new(uses)
	cfg := local(t, 1)[0]
	cfg.Admin, cfg.Nodes = "", []string{livetest.Address(t)}
	for start := range 3 {
		n, err := lockstep.Start(ctx, cfg, func() *series { return &series{used: used} })
		if err != nil {
			t.Fatal(err)
		}
		for i := range 10 {
			if got, err := n.Propose(ctx, "", uint64(i)); err != nil || got != 10*start+i+1 {
				t.Fatalf("start %d: %d numbers, %v", start+1, got, err)
			}
		}
		if err := n.Read(ctx, "", func(s *series) error {
			if got := fmt.Sprint(s.numbers[:10]); got != "[0 1 2 3 4 5 6 7 8 9]" {
				return errors.New(got)
			}
			return nil
		}); err != nil {
			t.Error(err)
		}
		if err := n.Stop(context.Background()); err != nil {
			t.Error(err)
		}
	}
	if used.marshal.Load() == 0 || used.unmarshal.Load() < 2 || used.snapshot.Load() < 3 || used.changed.Load() > 0 {
		t.Errorf("%d times encoded, %d times decoded, %d snapshots, %d of them changed", used.marshal.Load(), used.unmarshal.Load(), used.snapshot.Load(), used.changed.Load())
	}
}

// unsaved is a state that cannot be saved after its first command.
type unsaved struct{ n int }

func (u *unsaved) Apply(int) (int, error) { u.n++; return u.n, nil }
func (u *unsaved) Snapshot() *unsaved     { return &unsaved{u.n} }
func (u *unsaved) UnmarshalBinary([]byte) error {
	return nil
}

func (u *unsaved) MarshalBinary() ([]byte, error) {
	if u.n > 0 {
		return nil, errors.New("no ink")
	}
	return nil, nil
}

// TestANodeThatEndsItself checks that everybody learns why a node has ended.
func TestANodeThatEndsItself(t *testing.T) {
	ctx := limited(t)
	var log messages
	cfg := local(t, 1)[0]
	cfg.Admin, cfg.Nodes, cfg.Tuning.CheckpointBytes = "", []string{livetest.Address(t)}, 1
	cfg.Log = slog.New(slog.NewTextHandler(&log, nil))
	n, err := lockstep.Start(ctx, cfg, func() *unsaved { return new(unsaved) })
	if err != nil {
		t.Fatal(err)
	}
	for err == nil {
		_, err = n.Propose(ctx, "", 1)
	}
	for _, what := range []string{fmt.Sprint(n.Wait()), log.String(), fmt.Sprint(n.Read(ctx, "", func(*unsaved) error { return nil }))} {
		if !strings.Contains(what, "no ink") {
			t.Errorf("no reason in %q", what)
		}
	}
}
