package main

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"go.etcd.io/etcd/api/v3/mvccpb"
)

const (
	linearizable promise = "an operation sees every revision that was seen before it began"
	onlyWritten  promise = "a key has only values that were written to it"
	appliedOnce  promise = "a write has one revision, on every member and for ever"
	oneHistory   promise = "a revision has the same changes, on every member and for ever"
	readsCurrent promise = "a read shows each key as it was at the read's revision"
	countsRight  promise = "a key's version and creation follow from its changes"
)

// history is what members have said about etcd's revisions. Since etcd numbers its changes, all answers can be compared
// without a search for their order. Revisions stay unknown if their writes got no answer and nobody has seen them.
type history struct {
	mu        sync.Mutex
	writes    []*write
	revisions map[int64]*revision
	changes   map[string][]*change // of each key, by revision
	keys      []string             // those of changes, sorted
	later     []func()             // checks that are repeated at the end, when more is known

	latest                witness
	compacting, compacted int64             // the highest revisions of a requested and of an acknowledged compaction
	hashes                map[[2]int64]hash // by revision and compacted revision
}

// witness says who has named a revision, and when.
type witness struct {
	revision int64
	source   string
	member   string
	at       time.Duration
}

var began = time.Now()

func saw(m *member, source string, revision int64) witness {
	return witness{revision, source, m.name, time.Since(began)}
}

func (w witness) String() string {
	return fmt.Sprintf("revision %d (%s of %s at %.3fs)", w.revision, w.source, w.member, w.at.Seconds())
}

// write is a request that may put its value, which no other request has.
type write struct {
	value string
	keys  []string
	seen  witness
}

type revision struct {
	changes  []*change
	complete bool // it has no other changes
}

type change struct {
	witness
	key   string
	write int              // 0 for a deletion
	pair  *mvccpb.KeyValue // nil until a member has shown it
}

func (c *change) String() string {
	if c.write == 0 {
		return fmt.Sprintf("the deletion of %s in %v", c.key, c.witness)
	}
	return fmt.Sprintf("write %d to %s in %v", c.write, c.key, c.witness)
}

// span is one key, or the keys from key up to end.
type span struct{ key, end string }

var everything = span{"a", "z"}

func (s span) has(key string) bool { return key == s.key || s.key < key && key < s.end }

func newHistory() *history {
	return &history{
		writes: []*write{{}}, latest: witness{revision: 1, source: "the start", member: "the cluster"},
		revisions: map[int64]*revision{}, changes: map[string][]*change{}, hashes: map[[2]int64]hash{},
	}
}

// bounds is what is known at one moment about the revisions that exist.
type bounds struct {
	latest                witness
	compacting, compacted int64
}

func (h *history) bounds() bounds {
	h.mu.Lock()
	defer h.mu.Unlock()
	return bounds{h.latest, h.compacting, h.compacted}
}

// newValue returns the value for a request that may put it to the keys.
func (h *history) newValue(keys ...string) []byte {
	h.mu.Lock()
	defer h.mu.Unlock()
	value := fmt.Sprintf("%-*d", valueBytes(), len(h.writes))
	h.writes = append(h.writes, &write{value: value, keys: keys})
	return []byte(value)
}

// The methods below need the lock.

func (h *history) advance(w witness) {
	if w.revision > h.latest.revision {
		h.latest = w
	}
}

// putOf returns the change that has put a value.
func (h *history) putOf(w witness, key, value []byte) *change {
	number, _, _ := strings.Cut(string(value), " ")
	id, err := strconv.Atoi(number)
	valid := err == nil && id > 0 && id < len(h.writes) && h.writes[id].value == string(value) && slices.Contains(h.writes[id].keys, string(key))
	onlyWritten.check(valid, "%s is %.40q in %v", key, value, w)
	return &change{witness: w, key: string(key), write: id}
}

// putShown returns the change that has made a pair which a member shows.
func (h *history) putShown(w witness, pair *mvccpb.KeyValue) *change {
	w.revision = pair.ModRevision
	c := h.putOf(w, pair.Key, pair.Value)
	c.pair = pair
	return c
}

// learn compares a change with what is known, and adds it.
func (h *history) learn(c *change) {
	if w := h.writes[c.write]; c.write != 0 {
		w.seen = cmp.Or(w.seen, c.witness)
		appliedOnce.check(c.revision <= w.seen.revision, "%v had the lower %v", c, w.seen)
		appliedOnce.check(c.revision >= w.seen.revision, "%v had the higher %v", c, w.seen)
	}
	r := h.revisions[c.revision]
	if r == nil {
		r = &revision{}
		h.revisions[c.revision] = r
	}
	for _, other := range r.changes {
		if other.key != c.key {
			oneHistory.check(other.write == c.write || other.write == 0 || c.write == 0, "%v contradicts %v", c, other)
			continue
		}
		oneHistory.check(other.write == c.write, "%v contradicts %v", c, other)
		if a, b := other.pair, c.pair; a != nil && b != nil {
			same := a.Version == b.Version && a.CreateRevision == b.CreateRevision && a.Lease == b.Lease
			oneHistory.check(same, "%v is %v, but %v was %v", c, b, other, a)
		}
		other.pair = cmp.Or(other.pair, c.pair)
		return
	}
	if r.complete {
		oneHistory.check(false, "%v contradicts %v", c, r.changes)
	}
	r.changes = append(r.changes, c)
	if i, found := slices.BinarySearch(h.keys, c.key); !found {
		h.keys = slices.Insert(h.keys, i, c.key)
	}
	h.changes[c.key] = slices.Insert(h.changes[c.key], len(h.until(c.key, c.revision)), c)
}

// learnAll adds all changes of one revision.
func (h *history) learnAll(changes []*change) {
	for _, c := range changes {
		h.learn(c)
	}
	r := h.revisions[changes[0].revision]
	oneHistory.check(len(r.changes) == len(changes), "%v contradicts %v", changes, r.changes)
	r.complete = true
}

// until returns the known changes of a key up to and including a revision.
func (h *history) until(key string, revision int64) []*change {
	n, _ := slices.BinarySearchFunc(h.changes[key], revision+1, func(c *change, r int64) int { return cmp.Compare(c.revision, r) })
	return h.changes[key][:n]
}

// knows reports whether all changes from one revision up to and including another are known.
func (h *history) knows(first, last int64) bool {
	for i := first; i <= last; i++ {
		if r := h.revisions[i]; r == nil || !r.complete {
			return false
		}
	}
	return true
}

// read checks that a span had exactly these pairs at the witness's revision.
func (h *history) read(w witness, s span, pairs []*mvccpb.KeyValue) {
	shown := map[string]int64{}
	for _, pair := range pairs {
		c := h.putShown(w, pair)
		readsCurrent.check(s.has(c.key) && c.revision <= w.revision && shown[c.key] == 0, "%v of %v shows %v", w, s, c)
		h.learn(c)
		shown[c.key] = c.revision
	}
	h.nowAndLater(func() {
		for _, key := range h.keysOf(s) {
			changes := h.until(key, w.revision)
			if len(changes) == 0 {
				continue
			}
			last := changes[len(changes)-1]
			if shown[key] != 0 {
				readsCurrent.check(shown[key] == last.revision, "%v shows revision %d instead of %v", w, shown[key], last)
			} else {
				readsCurrent.check(last.write == 0 || !h.knows(last.revision+1, w.revision), "%v lacks %v", w, last)
			}
		}
	})
}

func (h *history) keysOf(s span) []string {
	first, _ := slices.BinarySearch(h.keys, s.key)
	end, _ := slices.BinarySearch(h.keys, max(s.end, s.key+"\x00"))
	return h.keys[first:end]
}

func (h *history) nowAndLater(check func()) {
	check()
	h.later = append(h.later, check)
}

// review repeats the checks of reads and watches, and checks the counters of keys. All calls must have ended.
func (h *history) review() {
	for _, check := range h.later {
		check()
	}
	for _, key := range h.keys {
		before := &change{witness: witness{revision: 1}, key: key}
		for _, c := range h.changes[key] {
			if c.pair != nil && (before.write == 0 || before.pair != nil) && h.knows(before.revision+1, c.revision-1) {
				version, created := int64(1), c.revision
				if before.write != 0 {
					version, created = before.pair.Version+1, before.pair.CreateRevision
				}
				countsRight.check(c.pair.Version == version && c.pair.CreateRevision == created,
					"%v has version %d, created in %d, after %v", c, c.pair.Version, c.pair.CreateRevision, before)
			}
			before = c
		}
	}
}
