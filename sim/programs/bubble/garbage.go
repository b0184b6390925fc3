package bubble

import (
	"runtime"
	"runtime/debug"
	"runtime/metrics"
)

// Garbage collects the garbage of programs. A collection that runs beside a program changes the order of its
// goroutines, so there may only be one while all programs wait.
type Garbage struct {
	calls  int
	limit  uint64
	sample [1]metrics.Sample
}

const (
	leastHeap  = 8 << 20 // as much as the caches of a processor hold; with 64 MiB, runs take an eighth longer
	callsEvery = 256     // calls of Collect for each look at the heap
)

// NewGarbage ends automatic collections.
func NewGarbage() *Garbage {
	debug.SetGCPercent(-1)
	g := &Garbage{limit: leastHeap}
	g.sample[0].Name = "/memory/classes/heap/objects:bytes"
	return g
}

// Collect must be called often, while all programs wait. It collects the garbage if there is much.
func (g *Garbage) Collect() {
	if g.calls++; g.calls%callsEvery != 0 {
		return
	}
	runtime.Gosched() // for goroutines outside of bubbles, such as one that reports endless loops
	if g.heap() < g.limit {
		return
	}
	runtime.GC()
	g.limit = max(leastHeap, 3*g.heap())
}

func (g *Garbage) heap() uint64 {
	metrics.Read(g.sample[:])
	return g.sample[0].Value.Uint64()
}
