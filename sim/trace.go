package sim

// Kind is the kind of a recorded event, such as a disk operation.
type Kind uint8

// The kinds of recorded events. The package that records an event defines what the event's fields
// A, B and C mean: see netmodel.Describe, diskmodel.Describe and sim/cluster.
const (
	KindNone    Kind = iota
	KindMessage      // a frame or a client's message was sent
	KindDisk         // a disk operation was carried out
	KindTrace        // a node reported an event to its env.Tracer
	KindClient       // a client's operation began or ended
	KindFault        // a fault began or ended
	kinds            // the number of kinds
)

// String returns the name of the kind.
func (k Kind) String() string {
	if k >= kinds {
		return "kind?"
	}
	return [...]string{"none", "message", "disk", "trace", "client", "fault"}[k]
}

// Event is one recorded step of a run. Two runs are equal if all their events
// are equal.
type Event struct {
	Seq     uint64 // counted from 1
	At      Time
	Kind    Kind
	A, B, C uint64
	Bytes   int    // number of bytes recorded with the event
	Sum     uint64 // digest of the recorded bytes, as returned by Sum
}

// trace is the running digest of everything recorded.
type trace struct {
	hash     uint64
	recorded uint64
	sink     func(Event)
}

const traceSalt = 0x7472616365 // "trace" in ASCII

// Record adds an event to the trace: its kind, the current time, three numbers,
// and the length and digest of p. It does not allocate and does not keep p.
func (k *Scheduler) Record(kind Kind, a, b, c uint64, p []byte) {
	k.RecordSum(kind, a, b, c, len(p), Sum(p))
}

// RecordSum is like Record, for callers that already have the Sum of the bytes.
func (k *Scheduler) RecordSum(kind Kind, a, b, c uint64, bytes int, sum uint64) {
	t := &k.trace
	t.recorded++
	h := fold(t.hash^uint64(kind), mixB) + mixA
	h = fold(h^uint64(k.now), mixC) + mixA
	h = fold(h^a, mixD) + mixA
	h = fold(h^b, mixE) + mixA
	h = fold(h^c, mixB) + mixA
	h = fold(h^uint64(bytes), mixC) + mixA
	t.hash = fold(h^sum, mixD) + mixA
	if t.sink != nil {
		t.sink(Event{t.recorded, k.now, kind, a, b, c, bytes, sum})
	}
}

// Hash returns the digest of all events recorded so far and their order.
func (k *Scheduler) Hash() uint64 { return finish(k.trace.hash) }

// Recorded returns the number of recorded events.
func (k *Scheduler) Recorded() uint64 { return k.trace.recorded }

// SetSink makes the scheduler call f for every event that is recorded from now on. If f is nil, no
// function is called. f must not change the simulation.
func (k *Scheduler) SetSink(f func(Event)) { k.trace.sink = f }
