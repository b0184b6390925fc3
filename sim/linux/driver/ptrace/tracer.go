//go:build linux && amd64

package ptrace

import (
	"fmt"
	"math/rand/v2"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/sim/linux"
)

// Tracer has what the programs of one run share. Linux lets only one thread trace them, so the goroutine that uses it
// must be locked to its thread until all of them are killed.
type Tracer struct {
	// SlowClock lets each reading of the clock take between a millisecond and seconds, so that every calibration ends. It
	// is for a program that runs alone.
	SlowClock bool

	stub   int // the descriptor of the stub's executable
	fd     int // of the shared page
	mapped []byte
	shared *shared
}

// NewTracer returns a Tracer, which the caller must close.
func NewTracer() (*Tracer, error) {
	if err := checkHost(); err != nil {
		return nil, err
	}
	stub, err := stubFile()
	if err != nil {
		return nil, err
	}
	t := &Tracer{stub: stub}
	if t.fd, err = unix.MemfdCreate("lockstep", unix.MFD_CLOEXEC); err != nil {
		return nil, err
	}
	if err = unix.Ftruncate(t.fd, sharedBytes); err == nil {
		t.mapped, err = unix.Mmap(t.fd, 0, sharedBytes, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
	}
	if err != nil {
		t.Close()
		return nil, fmt.Errorf("the memory that programs share with the simulator cannot be made: %w", err)
	}
	t.shared = (*shared)(unsafe.Pointer(&t.mapped[0]))
	t.shared.exchange.setWishes()
	return t, nil
}

// Close frees the Tracer.
func (t *Tracer) Close() {
	_ = unix.Close(t.fd) // no data can be lost
	if t.mapped != nil {
		_ = unix.Munmap(t.mapped) // fails only for a wrong address
	}
}

// driver runs the processes of one machine, which has one processor.
type driver struct {
	*Tracer

	byID    map[int]*thread // the real threads
	random  *rand.Rand
	now     time.Duration // until when the processor is busy
	turns   int
	slow    slowPlaces
	delayed func(place string)
}

// Driver returns the driver for one start of a machine. It calls delayed when a slow place has delayed a thread.
func (t *Tracer) Driver(seed uint64, delayed func(place string)) linux.Driver {
	return &driver{Tracer: t, byID: map[int]*thread{}, random: rand.New(rand.NewPCG(seed, 0)), delayed: delayed}
}
