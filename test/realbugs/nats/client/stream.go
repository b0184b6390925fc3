package main

import (
	"bytes"
	"cmp"
	"fmt"
	"time"

	"github.com/nats-io/nats.go/jetstream"
)

// stream is what the client knows about a stream, or about the stream of a key-value bucket. A request without an
// answer may take effect at any later time.
type stream struct {
	name, prefix string // all subjects have the prefix
	bucket       string // empty for an ordinary stream
	handle       jetstream.Stream
	kv           jetstream.KeyValue
	consumer     jetstream.Consumer

	config  jetstream.StreamConfig // the last that was asked for
	least   jetstream.StreamConfig // the lowest limits and the fewest replicas that were ever asked for
	updated bool                   // a change of the configuration was asked for
	doubt   bool                   // a request to create the stream has had no answer, and may still do so
	doomed  bool                   // its deletion was asked for, so nothing is promised about its messages
	gone    bool                   // and was confirmed

	messages  map[string]*message // by id
	slots     map[uint64]*slot    // by sequence number
	acked     []uint64            // the numbers that were acknowledged to a publisher
	highest   uint64              // of these
	unplaced  []*write            // these may have a number that the client does not know
	purges    []*purge
	revisions []revision
	batches   [][]*message

	idle     []*idleConsumer
	mirror   string // its name, once its creation is confirmed
	mirrored bool   // its creation was asked for
}

type message struct {
	id, subject string
	size        int
	began       time.Time
	sent        int // how often it was sent and not refused
}

// slot is a sequence number under which a message was acknowledged or read.
type slot struct {
	*message
	acked     time.Time
	removable bool      // a deletion was asked for, or an acknowledgement that removes the message was sent
	deleted   bool      // a deletion was confirmed
	delivered bool      // to the consumer
	consumed  time.Time // when the consumer's acknowledgement was confirmed
}

type write struct {
	subject string
	size    int
	ended   time.Time // zero without an answer
}

type purge struct {
	subject      string // empty for all
	below, keep  uint64 // 0 if not given
	began, ended time.Time
}

// revision is an update of a key that was stored at a sequence number on condition that another was the key's last.
type revision struct{ expected, stored uint64 }

func newStream(name string) *stream {
	return &stream{name: name, prefix: name + ".", messages: map[string]*message{}, slots: map[uint64]*slot{}}
}

// data returns the id, repeated so that any part that is wrong shows.
func (m *message) data() []byte {
	return bytes.Repeat([]byte(m.id+" "), 1+m.size/(len(m.id)+1))
}

func idOf(data []byte) string {
	id, _, _ := bytes.Cut(data[:min(len(data), 40)], []byte(" "))
	return string(id)
}

// allow notes a configuration that may be in force from now on.
func (s *stream) allow(c jetstream.StreamConfig) {
	lower := func(a, b int64) int64 { return cmp.Or(min(a, b), a, b) } // 0 is no limit
	s.config = c
	s.least.MaxMsgs = lower(s.least.MaxMsgs, c.MaxMsgs)
	s.least.MaxBytes = lower(s.least.MaxBytes, c.MaxBytes)
	s.least.MaxMsgsPerSubject = lower(s.least.MaxMsgsPerSubject, c.MaxMsgsPerSubject)
	s.least.Replicas = int(lower(int64(s.least.Replicas), int64(c.Replicas)))
}

// check is promise.check for a stream that is meant to last.
func (s *stream) check(p *promise, holds bool, format string, args ...any) {
	if !holds && !s.doomed {
		p.check(false, "%s: %s", s.name, fmt.Sprintf(format, args...))
	}
}

// acknowledged notes the sequence number that a publisher was told. floor was the highest one when it sent the message.
func (s *stream) acknowledged(m *message, sequence, floor uint64) {
	s.check(freshSequence, sequence > floor, "%s got number %d, after %d had been acknowledged", m.id, sequence, floor)
	at := s.slots[sequence]
	if at != nil && at.message != m {
		s.check(freshSequence, false, "%s got number %d, which %s has had", m.id, sequence, at.id)
		at = nil
	}
	if at == nil {
		at = &slot{message: m}
		s.slots[sequence] = at
	}
	at.acked, s.acked, s.highest = time.Now(), append(s.acked, sequence), max(s.highest, sequence)
}

// read checks a message that a reader has got. It returns nil if the message is wrong, or marks a key as deleted.
func (s *stream) read(reader string, sequence uint64, subject string, data []byte) *slot {
	if s.bucket != "" && len(data) == 0 {
		if at := s.slots[sequence]; at != nil {
			s.check(oneMessage, false, "%s has a deletion as number %d, which was %s", reader, sequence, at.id)
		}
		return nil
	}
	m := s.messages[idOf(data)]
	if m == nil || m.sent == 0 || m.subject != subject || !bytes.Equal(data, m.data()) {
		s.check(wasPublished, false, "%s has number %d with subject %q and %d bytes, %.40q", reader, sequence, subject, len(data), data)
		return nil
	}
	if s.slots[sequence] == nil {
		s.slots[sequence] = &slot{message: m}
	}
	at := s.slots[sequence]
	if at.message != m {
		s.check(oneMessage, false, "%s has %s as number %d, which was %s", reader, m.id, sequence, at.id)
		return nil
	}
	return at
}

// lastOf returns the highest number that is known for a subject, or 0.
func (s *stream) lastOf(subject string) (last uint64) {
	for sequence, at := range s.slots {
		if at.subject == subject {
			last = max(last, sequence)
		}
	}
	return last
}

// mayVanish reports whether a message can go without a further request. Clocks may be wrong, so half of its age will do.
func (s *stream) mayVanish(at *slot) bool {
	return at.removable && s.config.Retention != jetstream.LimitsPolicy ||
		s.config.MaxAge > 0 && time.Since(at.began) > s.config.MaxAge/2-2*time.Second
}

// mayBeGone reports whether anything that the client has done can explain that a message is missing.
func (s *stream) mayBeGone(sequence uint64) bool {
	at := s.slots[sequence]
	for _, p := range s.purges {
		if p.matches(at, sequence) && (p.ended.IsZero() || at.began.Before(p.ended)) {
			return true
		}
	}
	return at.removable || s.mayVanish(at) || s.mayBeDisplaced(sequence)
}

// mayBeDisplaced reports whether a message and those that may follow it exceed a limit.
func (s *stream) mayBeDisplaced(sequence uint64) bool {
	const overhead = 256 // more than the subject, the headers and the record's frame need
	at := s.slots[sequence]
	var all, alike, size int64
	add := func(subject string, bytes int) {
		all, size = all+1, size+int64(bytes)+overhead
		if subject == at.subject {
			alike++
		}
	}
	for other, later := range s.slots {
		if other >= sequence {
			add(later.subject, later.size)
		}
	}
	for _, w := range s.unplaced {
		if w.ended.IsZero() || at.began.Before(w.ended) {
			add(w.subject, w.size)
		}
	}
	exceeds := func(n, limit int64) bool { return limit > 0 && n > limit }
	return exceeds(all, s.least.MaxMsgs) || exceeds(alike, s.least.MaxMsgsPerSubject) || exceeds(size, s.least.MaxBytes)
}

// removal returns the confirmed request that has removed a message, or "".
func (s *stream) removal(sequence uint64) string {
	at := s.slots[sequence]
	if at.deleted {
		return "deleted"
	}
	for _, p := range s.purges {
		if p.matches(at, sequence) && p.keep == 0 && !p.ended.IsZero() && !at.acked.IsZero() && at.acked.Before(p.began) {
			return "purged"
		}
	}
	return ""
}

func (p *purge) matches(at *slot, sequence uint64) bool {
	return (p.subject == "" || p.subject == at.subject) && (p.below == 0 || sequence < p.below)
}
