package transactions

import (
	"crypto/sha256"
	"encoding/binary"
	"math"
	"slices"

	"github.com/lockstep-log/lockstep/engine/internal/ordered"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/varints"
)

// MostIDs limits the transactional ids of one coordinator. Every replica refuses further ones.
const MostIDs = 1 << 16

// State has the transactional ids of one coordinator. The zero value is ready to use.
type State struct {
	ids    map[string]*Transaction
	active []*Transaction // those that are ongoing, or whose markers are missing
	names  ordered.Set
	// finished has the other ids, by Transaction.SinceMs. On the leader, it lacks those that it has proposed to forget.
	finished ordered.Queue
	sum      uint64 // of the checksums of all ids
}

// Len returns the number of transactional ids.
func (s *State) Len() int { return len(s.ids) }

// Unfinished returns the number of transactions that are ongoing, or whose markers are missing.
func (s *State) Unfinished() int { return len(s.active) }

// Find returns the state of a transactional id, or nil. The caller must not change it.
func (s *State) Find(id string) *Transaction { return s.ids[id] }

// IDs returns all transactional ids in ascending order. The caller must not change them.
func (s *State) IDs() []string { return s.names.All() }

// staying returns the number of ids without those that the leader has proposed to forget.
func (s *State) staying() int { return len(s.active) + s.finished.Len() }

// file puts an id that may have changed into s.finished, or takes it out.
func (s *State) file(t *Transaction) {
	if t.Phase.active() {
		s.finished.Remove(t.ID)
	} else {
		s.finished.Set(t.ID, t.SinceMs)
	}
}

// Apply executes an entry for which IsCommand is true. DecodeAnswer reads the result.
func (s *State) Apply(e machine.Entry) machine.Result {
	c, err := DecodeCommand(e.Data)
	if err != nil {
		return machine.Result{Err: err}
	}
	s.sum -= s.ids[c.ID].checksum()
	answer := Refused(s.execute(&c, e.Index))
	s.sum += s.ids[c.ID].checksum()
	if t := s.ids[c.ID]; answer.Code == OK && t != nil {
		answer.Producer, answer.Fresh = t.Producer, !t.Used
	}
	return machine.Result{Data: answer.encode()}
}

func (s *State) execute(c *Command, index uint64) (code Code) {
	t := s.ids[c.ID]
	if t == nil {
		return s.create(c, index)
	}
	was, since := t.Phase, t.Since
	switch c.Kind {
	case Init:
		code = t.init(c, index)
	case Add, Verify:
		code = t.add(c, index)
	case End:
		code = t.end(c, index)
	case advance:
		code = t.advance(c, index)
	case expire:
		if c.Since == t.Since && !was.active() {
			delete(s.ids, c.ID)
			s.names.Remove(c.ID)
			s.finished.Remove(c.ID)
		}
	}
	if t.Since != since {
		s.file(t)
	}
	switch now := t.Phase.active(); {
	case now && !was.active():
		s.active = append(s.active, t)
	case !now && was.active():
		s.active = slices.DeleteFunc(s.active, func(other *Transaction) bool { return other == t })
	}
	return code
}

// create executes a command for a transactional id that is not known.
func (s *State) create(c *Command, index uint64) Code {
	switch {
	case c.Kind != Init:
		return InvalidProducerIDMapping
	case len(s.ids) >= MostIDs:
		return PolicyViolation
	case c.Spare < 0: // the id has expired since the command was proposed
		return ConcurrentTransactions
	}
	t := &Transaction{ID: c.ID, Last: Nobody, Ran: Nobody, TimeoutMs: c.TimeoutMs}
	t.Producer = Producer{ID: c.Spare, Epoch: c.FirstEpoch}
	t.enter(Empty, c, index)
	s.put(t)
	return OK
}

func (s *State) put(t *Transaction) {
	if s.ids == nil {
		s.ids = map[string]*Transaction{}
	}
	s.names.Add(t.ID)
	s.file(t)
	if s.ids[t.ID] = t; t.Phase.active() {
		s.active = append(s.active, t)
	}
}

// Save appends the encoded state.
func (s *State) Save(b []byte) []byte {
	const usualBytes = 80 // of an id with its state
	b = binary.AppendUvarint(slices.Grow(b, usualBytes*len(s.ids)), uint64(len(s.ids)))
	for _, id := range s.IDs() {
		b = s.ids[id].appendTo(b)
	}
	return b
}

func (t *Transaction) appendTo(b []byte) []byte {
	b = append(appendText(b, t.ID), byte(t.Phase))
	b = appendProducer(appendProducer(appendProducer(b, t.Producer), t.Last), t.Ran)
	b = appendNumbers(b, int64(t.TimeoutMs), int64(t.Since), t.SinceMs, t.StartMs)
	return appendPartitions(appendFlag(b, t.Used), t.Partitions)
}

// Fingerprint returns a checksum of what Save writes. It takes constant time, because live replicas compare it
// every few seconds, on the event loop.
func (s *State) Fingerprint() uint64 { return s.sum }

// checksum returns 0 if t is nil.
func (t *Transaction) checksum() uint64 {
	if t == nil {
		return 0
	}
	var usual [128]byte
	sum := sha256.Sum256(t.appendTo(usual[:0])) // with a linear checksum, the changes of two ids could cancel out
	return binary.LittleEndian.Uint64(sum[:])
}

// Load fills an empty state with what Save has written.
func (s *State) Load(b []byte) error {
	r := reader{varints.Reader{B: b}}
	for range r.Count(MostIDs) {
		t := &Transaction{ID: r.Text(math.MaxInt), Phase: Phase(r.Byte())}
		t.Producer, t.Last, t.Ran = r.producer(), r.producer(), r.producer()
		t.TimeoutMs, t.Since, t.SinceMs, t.StartMs = r.Int32(), uint64(r.Varint()), r.Varint(), r.Varint()
		t.Used, t.Partitions = r.Flag(), r.partitions()
		if r.Bad || t.Phase > CompleteAbort || s.ids[t.ID] != nil {
			return ErrMalformed
		}
		s.put(t)
		s.sum += t.checksum()
	}
	if r.Bad || len(r.B) > 0 {
		return ErrMalformed
	}
	return nil
}
