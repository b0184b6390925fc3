package checker

import (
	"fmt"
	"slices"
)

// Rehearsed is what a recovery has found of a replica on a copy of its node's journal.
type Rehearsed struct {
	Group, Replica uint64
	Fenced         string // why the replica must not serve, or ""
	Term, Vote     uint64
	Commit         uint64
	First          uint64 // index of the first of Entries
	Entries        []RehearsedEntry
}

// RehearsedEntry is an entry of a recovered log.
type RehearsedEntry struct {
	Term uint64
	Sum  uint32 // as in EventEntry
}

// Standing says what the events so far allow a recovery to find of a replica.
type Standing uint8

// The standings of a replica.
const (
	Unjudged Standing = iota // it is unknown, or has been replaced or removed
	Serving                  // it takes part in its group, so it must be able to go on
	Resting                  // it is down or fenced, and may only return with all that it has promised
	GivenUp                  // it has asked to be replaced, so it must not return
)

// Promises is what a replica has promised, according to the events so far.
type Promises struct{ of *replica }

// PromisesOf returns the promises of a replica on a node.
func (m *Monitor) PromisesOf(node, group, id uint64) Promises {
	for _, r := range slices.Backward(m.node(node).replicas) {
		if r.group.ID == group && r.id == id {
			return Promises{r}
		}
	}
	return Promises{}
}

// Standing returns the standing of the replica.
func (p Promises) Standing() Standing {
	switch r := p.of; {
	case r == nil || r.group.over:
		return Unjudged
	case r.silence == askedFor:
		return GivenUp
	case !r.whole || !r.lives || r.silence > fencedNow:
		return Unjudged
	case r.down || r.silence == fencedNow:
		return Resting
	}
	return Serving
}

// BrokenBy describes the first promise that the replica would break if it went on with what a recovery has found, or
// returns "". The replica must be Serving or Resting. The call changes nothing.
func (p Promises) BrokenBy(found *Rehearsed) string {
	r, n := p.of, len(found.Entries)
	switch term := max(r.persistedTerm, r.promisedTerm, r.voteTerm); {
	case found.Term < term:
		return fmt.Sprintf("has term %d although it had promised term %d", found.Term, term)
	case found.Term == r.voteTerm && found.Vote != r.votePeer:
		return fmt.Sprintf("has %s in term %d although it had voted for replica %d", voteName(found.Vote), found.Term, r.votePeer)
	case found.Term == r.persistedTerm && r.persistedFor != 0 && found.Vote != r.persistedFor:
		return fmt.Sprintf("has %s in term %d although it had persisted one for replica %d", voteName(found.Vote), found.Term, r.persistedFor)
	case n > 0 && found.Entries[n-1].Term > found.Term:
		return fmt.Sprintf("has an entry of term %d, but is in term %d", found.Entries[n-1].Term, found.Term)
	}
	for i, e := range found.Entries {
		index := found.First + uint64(i)
		if want := r.group.commits.get(index).term; index <= found.Commit && want != 0 && e.Term != want {
			return fmt.Sprintf("takes entry %d of term %d for committed, but the committed one has term %d", index, e.Term, want)
		}
		if s := r.log.at(index); s != nil && s.term == e.Term && s.sum != e.Sum {
			return fmt.Sprintf("has other bytes in entry %d of term %d than it had appended", index, e.Term)
		}
	}
	return r.missingEntries(found)
}

// missingEntries describes entries that neither a recovered log nor the replica's checkpoint has, or returns "".
func (r *replica) missingEntries(found *Rehearsed) string {
	l, begin := &r.log, found.First-1
	end := begin + uint64(len(found.Entries))
	switch {
	case begin > r.installed && slices.Contains(r.staged, begin):
		return "" // the installation of a snapshot is durable, and not reported yet
	case begin > r.checkpoint:
		return fmt.Sprintf("has a log that starts at %d, but its checkpoint covers no more than %d", found.First, r.checkpoint)
	case end < r.installed:
		return fmt.Sprintf("has a log that ends at %d although it had installed a snapshot at %d", end, r.installed)
	case !l.placed || l.vague:
		return ""
	}
	states := l.states()
	if slices.ContainsFunc(states, func(s state) bool { return s.continues(l.first, found) }) {
		return ""
	}
	return fmt.Sprintf("has a log that ends at %d and lacks entries, although it had promised those up to %d", end, l.durableEnd(&states[0]))
}

// continues reports whether a recovered log has the entries that s cannot lose. The first entry of s has the given index.
func (s *state) continues(first uint64, found *Rehearsed) bool {
	if found.First+uint64(len(found.Entries)) <= s.low {
		return false
	}
	for index := max(first, found.First); index <= s.low; index++ {
		if term := s.at(int(index - first)).term; term != 0 && term != found.Entries[index-found.First].Term {
			return false
		}
	}
	return true
}
