package producer

import (
	"cmp"
	"fmt"
	"slices"
)

// Settings limit a table. They are part of the log's replicated state, and only commands change
// them.
type Settings struct {
	// MaxProducers is the largest number of remembered producers, from 1 to MostProducers. If there
	// are more, the producer that appended least recently is forgotten.
	MaxProducers int64
	// ExpiryMs is how long a producer is remembered after its last batch, in milliseconds. The time
	// is the leader's (Table.Tell). The largest value is 2^53. 0 means that producers do not expire.
	ExpiryMs int64
}

const (
	// MostProducers is the largest value of MaxProducers. The encoding of a table with so many
	// producers has up to 25 MiB. It is a part of a snapshot's manifest, whose size is limited
	// (ship.MaxManifestBytes).
	MostProducers = 1 << 18

	longestExpiry = 1 << 53 // JSON numbers are exact up to this value
)

// Validate returns ErrSettings if a value is out of range.
func (s Settings) Validate() error {
	switch {
	case s.MaxProducers < 1 || s.MaxProducers > MostProducers:
		return fmt.Errorf("%w: producers %d, must be 1 to %d", ErrSettings, s.MaxProducers, MostProducers)
	case s.ExpiryMs < 0 || s.ExpiryMs > longestExpiry:
		return fmt.Errorf("%w: expiry %d ms, must be 0 to %d", ErrSettings, s.ExpiryMs, int64(longestExpiry))
	}
	return nil
}

// Table has the state of all producers of a partition. Only the event loop may use it.
type Table struct {
	settings Settings
	timeMs   int64           // log time: the largest timestamp of all batches so far
	places   map[int64]int32 // for each producer id, its index in entries
	entries  []entry         // producers and free entries, in any order
	order    order
	told     uint64 // number of calls of Tell

	displaced uint64 // see Displaced; it is not replicated

	transactions transactions
}

// entry has one producer, or is free.
type entry struct {
	id     int64
	timeMs int64 // value of Table.timeMs when the producer last appended
	dateMs int64 // the leader's time in the first call of Tell after that; 0 until then
	window window

	newer, older int32 // neighbours in the list of producers, as indexes; nowhere (-1) if there is none
}

// New returns an empty table. It panics if the settings are invalid.
func New(s Settings) *Table {
	if err := s.Validate(); err != nil {
		panic("producer: " + err.Error())
	}
	return &Table{settings: s, order: empty}
}

// Decision says whether a batch must be appended or is a duplicate.
type Decision struct {
	// Duplicate means that the log already has the batch, at the offsets Base to Last. Otherwise
	// the batch must be appended, and Base and Last are not set.
	Duplicate  bool
	Base, Last int64
}

// Check decides what to do with a batch. If the batch must be refused, the error is a *Refusal.
func (t *Table) Check(b Batch) (Decision, error) {
	if b.ProducerID == None && !b.Transactional {
		return Decision{}, nil
	}
	if !b.valid() {
		return Decision{}, &Refusal{Why: ErrInvalidBatch, Batch: b, Epoch: -1}
	}
	open := t.transactions.byID[b.ProducerID]
	if why := t.transactions.refuse(b, open); why != nil {
		return Decision{}, &Refusal{Why: why, Batch: b, Epoch: -1}
	}
	var w *window
	switch at, known := t.places[b.ProducerID]; {
	case known:
		w = &t.entries[at].window
	case open != nil:
		w = &open.window
	case b.Permit.Fresh && b.FirstSequence != 0:
		return Decision{}, &Refusal{Why: ErrOutOfOrderSequence, Batch: b, Epoch: b.Epoch}
	default:
		return Decision{}, nil
	}
	next := NextSequence(w.newest().last, 1)
	switch {
	case b.Epoch < w.epoch:
		return Decision{}, &Refusal{Why: ErrInvalidProducerEpoch, Batch: b, Epoch: w.epoch, Next: next}
	case b.Epoch > w.epoch:
		next = 0
	default:
		if s := w.find(b.FirstSequence, b.LastSequence()); s != nil {
			return Decision{Duplicate: true, Base: s.base, Last: s.lastOffset()}, nil
		}
	}
	if b.FirstSequence != next {
		return Decision{}, &Refusal{Why: ErrOutOfOrderSequence, Batch: b, Epoch: w.epoch, Next: next}
	}
	return Decision{}, nil
}

// Appended must be called after the log has appended a batch that Check has accepted. base is the
// base offset of the batch, and must be larger than that of any earlier batch. maxTimestampMs is
// the largest timestamp in the batch.
func (t *Table) Appended(b Batch, base, maxTimestampMs int64) {
	t.timeMs = max(t.timeMs, maxTimestampMs)
	if b.ProducerID != None {
		t.note(b, base)
	}
	t.evict()
}

// note adds a batch to the remembered batches of its producer, and makes this producer the newest
// in the table.
func (t *Table) note(b Batch, base int64) {
	at, known := t.places[b.ProducerID]
	if known {
		if last := t.entries[at].window.newest().lastOffset(); base <= last {
			panic(fmt.Sprintf("producer: a batch at offset %d after one that ends at %d", base, last))
		}
		t.order.remove(t.entries, at)
	} else {
		at = t.place(b.ProducerID)
	}
	e := &t.entries[at]
	open := t.transactions.byID[b.ProducerID]
	if open != nil {
		e.window = open.window
	}
	e.timeMs, e.dateMs = t.timeMs, 0
	e.window.push(b.Epoch, sequences{first: b.FirstSequence, last: b.LastSequence(), base: base})
	t.order.add(t.entries, at)
	switch {
	case open != nil:
		open.window = e.window
	case b.Transactional:
		t.transactions.add(&transaction{id: b.ProducerID, first: base, permit: b.Permit, window: e.window})
	}
}

// place gives a new producer an entry, and returns the index of the entry. If the table is full, it
// first forgets the producer that appended least recently.
func (t *Table) place(id int64) int32 {
	if int64(len(t.places)) >= t.settings.MaxProducers {
		t.displaced++
		t.forget(t.order.oldest)
	}
	if t.places == nil {
		t.places = map[int64]int32{}
	}
	at := t.order.free
	if at == nowhere {
		at = int32(len(t.entries))
		t.entries = append(t.entries, entry{})
	} else {
		t.order.free = t.entries[at].older
	}
	t.entries[at] = entry{id: id}
	t.places[id] = at
	return at
}

// SetSettings changes the settings, and forgets producers that the new settings no longer allow. It
// panics if the settings are invalid.
func (t *Table) SetSettings(s Settings) {
	if err := s.Validate(); err != nil {
		panic("producer: " + err.Error())
	}
	t.settings = s
	t.evict()
}

// Settings returns the current settings.
func (t *Table) Settings() Settings { return t.settings }

// Len returns the number of producers.
func (t *Table) Len() int { return len(t.places) }

// Displaced returns how many producers were forgotten because there were too many, since New or Decode.
func (t *Table) Displaced() uint64 { return t.displaced }

// TimeMs returns log time, which is the largest timestamp of any batch so far, or 0 if all
// timestamps were negative.
func (t *Table) TimeMs() int64 { return t.timeMs }

// End returns the offset after the newest batch of any producer in the table. The log cannot end
// before this offset.
func (t *Table) End() (offset int64) {
	if t.order.newest != nowhere {
		offset = t.entries[t.order.newest].window.newest().lastOffset() + 1
	}
	for _, o := range t.transactions.open {
		offset = max(offset, o.window.newest().lastOffset()+1)
	}
	return offset
}

// State describes a producer for tools that show the table.
type State struct {
	ProducerID   int64
	Epoch        int16
	LastSequence int32
	LastOffset   int64
	LastTimeMs   int64 // value of Table.TimeMs when the producer last appended
	Batches      int   // number of remembered batches
}

// States returns all producers, ordered by id.
func (t *Table) States() []State {
	states := make([]State, 0, len(t.places))
	for _, at := range t.sorted() {
		e := &t.entries[at]
		last := e.window.newest()
		states = append(states, State{
			ProducerID: e.id, Epoch: e.window.epoch,
			LastSequence: last.last, LastOffset: last.lastOffset(), LastTimeMs: e.timeMs, Batches: int(e.window.count),
		})
	}
	return states
}

// sorted returns the index in t.entries of each producer, ordered by producer id.
func (t *Table) sorted() []int32 {
	places := make([]int32, 0, len(t.places))
	for at := t.order.oldest; at != nowhere; at = t.entries[at].newer {
		places = append(places, at)
	}
	slices.SortFunc(places, func(a, b int32) int { return cmp.Compare(t.entries[a].id, t.entries[b].id) })
	return places
}
