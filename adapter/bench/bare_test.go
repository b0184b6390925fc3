package bench

import (
	"errors"
	"testing"

	"github.com/lockstep-log/lockstep/engine/env"
)

// fullFile is a file on a full disk: writes fail, and syncs succeed.
type fullFile struct{ env.File }

func (fullFile) WriteAt(_ []byte, _ int64, done func(error)) { done(env.ErrNoSpace) }

// TestBareReportsLostBatches checks that the method `forget` returns the error of a batch that could not
// be written to the log. Without it, the measurement would count work that was not done.
func TestBareReportsLostBatches(t *testing.T) {
	b, err := openBare(t.TempDir(), randomBatch(100), 1, 2)
	if err != nil {
		t.Fatal(err)
	}
	defer b.close()
	if err := errors.Join(b.produce(2, 1), b.forget()); err != nil {
		t.Fatal(err)
	}
	b.logs[1] = fullFile{b.logs[1]}
	if err := b.produce(2, 1); err != nil {
		t.Fatal(err)
	}
	if err := b.forget(); !errors.Is(err, env.ErrNoSpace) {
		t.Errorf("got %v, want %v", err, env.ErrNoSpace)
	}
}

// lateFile is a file that does not begin its writes until Size is called.
type lateFile struct {
	env.File
	writes []func()
}

func (f *lateFile) WriteAt(p []byte, off int64, done func(error)) {
	f.writes = append(f.writes, func() { f.File.WriteAt(p, off, done) })
}

func (f *lateFile) Size(done func(int64, error)) {
	for _, write := range f.writes {
		write()
	}
	f.writes = nil
	f.File.Size(done)
}

// TestBareCountsTheWritesToItsLog checks that the statistics include the writes to the log, which may
// still be under way when the method `produce` returns.
func TestBareCountsTheWritesToItsLog(t *testing.T) {
	b, err := openBare(t.TempDir(), randomBatch(100), 4, 2)
	if err != nil {
		t.Fatal(err)
	}
	defer b.close()
	b.logs[1] = &lateFile{File: b.logs[1]}
	before := b.stats()
	if err := b.produce(8, 4); err != nil {
		t.Fatal(err)
	}
	after := b.stats()
	if got, want := after.WriteBytes-before.WriteBytes, uint64(8*(b.room()+len(b.batch))); got != want || after.Syncs-before.Syncs != 2 {
		t.Errorf("%d bytes and %d syncs were counted, want %d and 2", got, after.Syncs-before.Syncs, want)
	}
}
