package memstate_test

import (
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/memstate"
	"github.com/lockstep-log/lockstep/engine/wal"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/eventloop"
)

// tb is the common part of *testing.T and *rapid.T.
type tb interface {
	Helper()
	Error(args ...any)
	Errorf(format string, args ...any)
	Fatal(args ...any)
	Fatalf(format string, args ...any)
}

// tally counts words. Its encoding can have any length.
type tally struct{ words map[string]uint64 }

func newTally() *tally { return &tally{words: map[string]uint64{}} }

var errUnwelcome = errors.New("an unwelcome word")

func (s *tally) Apply(e machine.Entry) machine.Result {
	if strings.HasPrefix(string(e.Data), "bad") {
		return machine.Result{Err: errUnwelcome}
	}
	s.words[string(e.Data)]++
	return machine.Result{Data: binary.AppendUvarint(nil, s.words[string(e.Data)])}
}

func (s *tally) Save(dst []byte) []byte {
	dst = append(dst, 1) // version
	for _, word := range slices.Sorted(maps.Keys(s.words)) {
		dst = binary.AppendUvarint(dst, uint64(len(word)))
		dst = append(dst, word...)
		dst = binary.AppendUvarint(dst, s.words[word])
	}
	return dst
}

func (s *tally) Load(b []byte) error {
	if len(s.words) > 0 {
		return errors.New("it is not fresh")
	}
	if len(b) == 0 || b[0] != 1 {
		return errors.New("unknown version")
	}
	for b = b[1:]; len(b) > 0; {
		n, read := binary.Uvarint(b)
		if read <= 0 || n > uint64(len(b)-read) {
			return errors.New("cut off")
		}
		word := string(b[read:][:n])
		b = b[read+int(n):]
		count, read := binary.Uvarint(b)
		if read <= 0 {
			return errors.New("cut off")
		}
		s.words[word], b = count, b[read:]
	}
	return nil
}

func (s *tally) Fingerprint() (sum uint64) {
	for word, n := range s.words {
		h := uint64(14695981039346656037)
		for _, c := range []byte(word) {
			h = (h ^ uint64(c)) * 1099511628211
		}
		sum += sim.Mix(h, n)
	}
	return sum
}

// The engine checks and repairs the files of a Machine through this interface, as it does for a
// log.
var _ engine.Keeper = (*memstate.Machine[*tally])(nil)

// history returns n committed entries, which every replica applies. Some belong to the engine and
// have no data.
func history(n int) []machine.Entry {
	h := make([]machine.Entry, n)
	for i := range h {
		h[i] = machine.Entry{Index: uint64(i + 1), Term: uint64(1 + i/7)}
		switch {
		case i%5 == 4: // an entry of the engine
		case i%11 == 0:
			h[i].Data = []byte("bad word")
		default:
			h[i].Data = []byte(strings.Repeat(fmt.Sprintf("word-%d ", i%17), 1+i%40))
		}
	}
	return h
}

// after(h) returns the state of a Machine that has applied the history h.
func after(h []machine.Entry) *tally {
	s := newTally()
	for _, e := range h {
		if len(e.Data) > 0 {
			s.Apply(e)
		}
	}
	return s
}

const dir = "groups/7"

// life is one process that runs a Machine. The simulated disk outlives the process, and the next
// process gets the same one.
type life struct {
	*eventloop.Loop
	t         tb
	scheduler *sim.Scheduler
	disk      *diskmodel.Disk
	tasks     *env.Tasks
	mount     env.Disk
	m         *memstate.Machine[*tally]
	failed    error
	repaired  []string
}

func newDisk(seed uint64) (*sim.Scheduler, *diskmodel.Disk) {
	k := sim.New(seed)
	return k, diskmodel.New(k, 1, diskmodel.DefaultConfig())
}

// boot starts a process on the disk.
func boot(t tb, k *sim.Scheduler, d *diskmodel.Disk) *life {
	loop := eventloop.New(k)
	l := &life{Loop: loop, t: t, scheduler: k, disk: d, tasks: &env.Tasks{}, mount: d.Mount(loop.Do)}
	l.m = memstate.New(env.Env{Disk: l.mount, Clock: l}, l.tasks, memstate.Config[*tally]{
		Dir: dir, New: newTally, Stream: streamTally, KeptBytes: 200,
		OnRepaired: func(r wal.Repaired) { l.repaired = append(l.repaired, r.File) },
	}, func(err error) { l.failed = err })
	return l
}

// fresh returns a process whose Machine was formatted and opened.
func fresh(t tb, seed uint64) *life {
	t.Helper()
	k, d := newDisk(seed)
	l := boot(t, k, d)
	l.format()
	l.open()
	return l
}

// until runs the scheduler until `cond` returns true.
func (l *life) until(cond func() bool) {
	l.t.Helper()
	if !l.Until(cond) {
		l.t.Fatalf("nothing left to happen (failed: %v)", l.failed)
	}
}

func (l *life) await(begin func(done func())) {
	l.t.Helper()
	called := false
	begin(func() { called = true })
	l.until(func() bool { return called })
}

// in(f) runs f as a task, waits until f has ended, and returns the error of f.
func (l *life) in(f func(t *env.Task) error) (err error) {
	l.t.Helper()
	l.await(func(done func()) {
		l.tasks.Go("test", func(t *env.Task) {
			err = f(t)
			done()
		})
	})
	return err
}

func (l *life) must(err error) {
	l.t.Helper()
	if err != nil {
		l.t.Fatal(err)
	}
}

func (l *life) tryFormat() (err error) {
	l.t.Helper()
	l.await(func(done func()) { l.m.Format([]byte("genesis"), func(e error) { err = e; done() }) })
	return err
}

func (l *life) format() {
	l.t.Helper()
	l.must(l.tryFormat())
}

func (l *life) tryOpen() (c machine.Checkpoint, err error) {
	l.t.Helper()
	l.await(func(done func()) {
		l.m.Open(func(got machine.Checkpoint, e error) { c, err = got, e; done() })
	})
	return c, err
}

func (l *life) open() machine.Checkpoint {
	l.t.Helper()
	c, err := l.tryOpen()
	l.must(err)
	return c
}

func (l *life) apply(h []machine.Entry, to int) {
	for _, e := range h[l.m.AppliedIndex():to] {
		l.m.Apply(e)
	}
}

func (l *life) tryCheckpoint(meta string) (c machine.Checkpoint, err error) {
	l.t.Helper()
	l.await(func(done func()) {
		l.m.Checkpoint([]byte(meta), func(got machine.Checkpoint, e error) { c, err = got, e; done() })
	})
	return c, err
}

func (l *life) checkpoint(meta string) machine.Checkpoint {
	l.t.Helper()
	c, err := l.tryCheckpoint(meta)
	l.must(err)
	return c
}

func (l *life) restore(man machine.Manifest, from machine.Source) (c machine.Checkpoint, err error) {
	l.t.Helper()
	l.await(func(done func()) {
		l.m.Restore(man, from, func(got machine.Checkpoint, e error) { c, err = got, e; done() })
	})
	return c, err
}

func (l *life) tryScrub() error {
	l.t.Helper()
	return l.in(func(t *env.Task) error { return l.m.Scrub(t, func(*env.Task, int64) {}) })
}

func (l *life) scrub() {
	l.t.Helper()
	l.must(l.tryScrub())
}

// crashModes are the ways to end a process: -1 ends only the process, and the others are kinds of
// power loss.
var crashModes = []int{-1, int(diskmodel.LoseAll), int(diskmodel.KeepPrefix), int(diskmodel.KeepSubset), int(diskmodel.TornSector)}

// end ends the process. Unless `mode` is -1, it also simulates a power loss of that kind.
func (l *life) end(mode int) {
	l.End()
	l.tasks.Stop()
	if mode < 0 {
		l.disk.Crash()
	} else {
		l.disk.PowerLoss(diskmodel.LossMode(mode))
	}
}

// reborn ends the process and starts another one on the same disk.
func (l *life) reborn(mode int) *life {
	l.end(mode)
	return boot(l.t, l.scheduler, l.disk)
}

// records returns the names of the checkpoint files, without temporary ones.
func (l *life) records() (names []string) {
	for _, f := range l.disk.Files() {
		if strings.HasPrefix(f, dir+"/checkpoint-") && !strings.HasSuffix(f, ".tmp") {
			names = append(names, f)
		}
	}
	return names
}

// equals fails the test unless the Machine has the state that results from the history h.
func (l *life) equals(h []machine.Entry) {
	l.t.Helper()
	want := after(h)
	if got := l.m.State(); l.m.AppliedIndex() != uint64(len(h)) || !maps.Equal(got.words, want.words) || l.m.Fingerprint() != want.Fingerprint() {
		l.t.Fatalf("at index %d: %v, want %v", l.m.AppliedIndex(), got.words, want.words)
	}
}

// tidy fails the test unless the disk has only the two files of a checkpoint.
func (l *life) tidy() {
	l.t.Helper()
	if got := l.disk.Files(); len(got) != 2 || len(l.records()) != 2 {
		l.t.Fatalf("left over: %v", got)
	}
}

// source is a machine.Source with files in memory.
type source struct {
	env.Clock
	files map[string][]byte
	err   error
}

func (s source) ReadAt(file string, off int64, n int, done func([]byte, error)) {
	s.Post(func() {
		b := s.files[file]
		switch {
		case s.err != nil:
			done(nil, s.err)
		case off+int64(n) > int64(len(b)):
			done(nil, env.ErrNotExist)
		default:
			done(slices.Clone(b[off:][:n]), nil)
		}
	})
}

// donor returns the snapshot of a Machine that has applied a history.
func donor(t tb, h []machine.Entry, meta string) (machine.Manifest, map[string][]byte) {
	t.Helper()
	l := fresh(t, 99)
	l.apply(h, len(h))
	l.checkpoint(meta)
	man, err := l.m.Snapshot()
	l.must(err)
	return man, l.fetchAll(man)
}

// fetchAll reads the files of a manifest from the Machine.
func (l *life) fetchAll(man machine.Manifest) map[string][]byte {
	l.t.Helper()
	files := map[string][]byte{}
	for _, f := range man.Files {
		l.await(func(done func()) {
			l.m.ReadAt(f.Name, 0, int(f.Bytes), func(p []byte, err error) {
				if err != nil {
					l.t.Fatal(err)
				}
				files[f.Name] = p
				done()
			})
		})
	}
	return files
}
