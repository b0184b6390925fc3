package world

import (
	"crypto/rand"
	"encoding/binary"
	"io"

	"github.com/lockstep-log/lockstep/sim"
)

// entropy replaces crypto/rand.Reader during a run, because raft draws its
// election timeouts from there and offers no other way to control them. The
// variable is global, so only one simulation can run in a process.
type entropy struct {
	key   uint64
	drawn uint64
	keyed bool
}

// install replaces crypto/rand.Reader and returns a function that restores it.
func (e *entropy) install() (restore func()) {
	before := rand.Reader
	if _, busy := before.(*entropy); busy {
		panic("world: a simulation runs already in this process")
	}
	rand.Reader = e
	return func() { rand.Reader = before }
}

// setKey is called before a simulated process handles an event. The random numbers that the process
// then reads depend only on the two parameters.
func (e *entropy) setKey(key, turn uint64) {
	e.key, e.drawn, e.keyed = sim.Mix(key, turn), 0, true
}

// clearKey is called after a process has handled an event. Until the next call of setKey, Read
// panics, because only simulated processes may draw random numbers.
func (e *entropy) clearKey() { e.keyed = false }

// Read fills p with random bytes and never fails.
func (e *entropy) Read(p []byte) (int, error) {
	if !e.keyed {
		panic("world: randomness drawn outside of the event loop of a process")
	}
	n := len(p)
	for len(p) > 0 {
		var word [8]byte
		binary.LittleEndian.PutUint64(word[:], sim.Mix(e.key, e.drawn))
		e.drawn++
		p = p[copy(p, word[:]):]
	}
	return n, nil
}

var _ io.Reader = (*entropy)(nil)

// WithEntropy calls f, which may run code of the guest outside of an event loop. The random numbers that f reads from
// crypto/rand depend only on the two numbers.
func (w *World) WithEntropy(key, turn uint64, f func()) {
	defer func(before entropy) { w.entropy = before }(w.entropy)
	w.entropy.setKey(key, turn)
	f()
}
