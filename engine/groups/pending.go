package groups

import (
	"maps"
	"math"
	"slices"

	"github.com/lockstep-log/lockstep/engine/producer"
)

// Pending is an offset that a transaction has committed for a group. It becomes the group's offset if the
// marker of the transaction says so.
type Pending struct {
	Offset
	Transactional
}

// Transactional says to which transaction a commit belongs.
type Transactional struct {
	ProducerID int64
	Epoch      int16
	Permit     producer.Permit
}

// pending has the offsets of open transactions.
type pending struct {
	byGroup map[string][]Pending // in the order in which they were committed; no list is empty
	fence   producer.Fence
}

func (p *pending) used() bool { return len(p.byGroup) > 0 || !p.fence.Empty() }

func (p *pending) set(group string, all []Pending) {
	switch {
	case len(all) == 0:
		delete(p.byGroup, group)
	case p.byGroup == nil:
		p.byGroup = map[string][]Pending{group: all}
	default:
		p.byGroup[group] = all
	}
}

// drop removes what transactions have committed for a partition. It is called when the partition's offset is
// set or removed by a later request, which must win, as in Kafka.
func (p *pending) drop(group string, o *Offset) {
	if all := p.byGroup[group]; all != nil {
		p.set(group, slices.DeleteFunc(all, func(one Pending) bool { return one.compare(o.Topic, o.Partition) == 0 }))
	}
}

// Pending returns the offsets that open transactions have committed for a group. The caller must not change
// them.
func (s *State) Pending(group string) []Pending { return s.pending.byGroup[group] }

// AllPending returns the offsets of all open transactions.
func (s *State) AllPending() (all []Pending) {
	for _, group := range slices.Sorted(maps.Keys(s.pending.byGroup)) {
		all = append(all, s.pending.byGroup[group]...)
	}
	return all
}

// hold is a commit within a transaction. It changes nothing if its permit is not valid any more.
type hold struct {
	group   string
	by      Transactional
	offsets []Offset
}

func (c hold) apply(s *State) {
	if !s.pending.fence.Admits(c.by.Permit) {
		return
	}
	all := s.pending.byGroup[c.group]
	for _, o := range c.offsets {
		all = slices.DeleteFunc(all, func(one Pending) bool {
			return one.ProducerID == c.by.ProducerID && one.Epoch == c.by.Epoch && one.compare(o.Topic, o.Partition) == 0
		})
		all = append(all, Pending{o, c.by})
	}
	s.pending.set(c.group, all)
}

func (c hold) write(w *writer) {
	w.b = append(w.b, kindHold)
	w.text(c.group)
	w.transactional(c.by)
	w.offsets(c.offsets)
}

// held reports whether the command has taken effect.
func (c hold) held(s *State) bool {
	all := s.Pending(c.group)
	return !slices.ContainsFunc(c.offsets, func(o Offset) bool {
		return !slices.ContainsFunc(all, func(one Pending) bool {
			return one.Transactional == c.by && one.compare(o.Topic, o.Partition) == 0
		})
	})
}

// mark ends a transaction. Its offsets become those of their groups, or are dropped.
type mark struct{ marker producer.Marker }

// MarkerEntry returns the entry that ends a transaction in a partition with consumer groups.
func MarkerEntry(m producer.Marker) []byte {
	w := writer{b: []byte{commandVersion}}
	mark{m}.write(&w)
	return w.b
}

func (c mark) apply(s *State) {
	m := c.marker
	s.pending.fence.Raise(m)
	for group, all := range s.pending.byGroup { //lockstep:unordered the groups do not depend on each other
		var kept []Pending
		for _, one := range all {
			switch {
			case one.ProducerID != m.ProducerID || !m.Ends(one.Epoch, one.Permit):
				kept = append(kept, one)
			case m.Commit:
				// What other transactions have committed earlier must not replace this offset later.
				kept = slices.DeleteFunc(kept, func(earlier Pending) bool { return earlier.compare(one.Topic, one.Partition) == 0 })
				one.CommittedMs = m.TimeMs
				s.store(group, m.TimeMs, one.Offset)
			}
		}
		s.pending.set(group, kept)
	}
}

func (c mark) write(w *writer) {
	w.b = append(w.b, kindMark)
	w.text(string(c.marker.AppendTo(nil)))
}

func (r *reader) mark() mark {
	m, ok := producer.ParseMarker([]byte(r.text()))
	if !ok {
		r.Fail()
	}
	return mark{m}
}

func (w *writer) transactional(t Transactional) {
	w.number(t.ProducerID)
	w.number(int64(t.Epoch))
	w.text(string(t.Permit.AppendTo(nil)))
}

func (r *reader) transactional() Transactional {
	id, epoch := r.Varint(), int16(r.Varint())
	permit, ok := producer.ParsePermit([]byte(r.text()))
	if !ok {
		r.Fail()
	}
	return Transactional{id, epoch, permit}
}

func (w *writer) pending(p *pending) {
	w.text(string(p.fence.AppendTo(nil)))
	w.count(len(p.byGroup))
	for _, group := range slices.Sorted(maps.Keys(p.byGroup)) {
		w.text(group)
		w.count(len(p.byGroup[group]))
		for _, one := range p.byGroup[group] {
			w.transactional(one.Transactional)
			w.offsets([]Offset{one.Offset})
		}
	}
}

func (r *reader) pending() (p pending) {
	fence, rest, ok := producer.CutFence([]byte(r.Text(math.MaxInt)))
	if p.fence = fence; !ok || len(rest) > 0 {
		r.Fail()
	}
	for range r.count() {
		group, all := r.text(), []Pending(nil)
		for range r.count() {
			by := r.transactional()
			for _, o := range r.offsets() {
				all = append(all, Pending{o, by})
			}
		}
		p.set(group, all)
	}
	return p
}

// mayHold is like mayCommit, for a commit within a transaction. Producers before KIP-447 do not say for
// which member they commit, so such a commit is accepted even if the group has members.
func (c *Coordinator) mayHold(r *CommitRequest) Code {
	if r.Generation < 0 && r.Member == "" && r.Instance == "" {
		return OK
	}
	r.KnowsEpochs = true
	code := c.mayCommit(r)
	if code == RebalanceInProgress {
		return OK // the member knows the generation, and only waits for its assignment
	}
	return code
}

// holdOffsets replicates a commit within a transaction.
func (c *Coordinator) holdOffsets(command hold, done func(Code)) {
	c.replicate(command.group, command, func(code Code) {
		if code == OK && !command.held(c.host.State()) {
			code = CoordinatorLoadInProgress // the client tries again, with a new permit
		}
		done(code)
	})
	// Markers do not wait for the end of the turn. A later one would make the permit invalid.
	c.flush()
}

// Unstable reports whether an open transaction has committed an offset of the group for the partition.
func (c *Coordinator) Unstable(group, topic string, partition int32) bool {
	return slices.ContainsFunc(c.host.State().Pending(c.stored(group)), func(p Pending) bool { return p.compare(topic, partition) == 0 })
}
