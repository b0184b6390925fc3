package replicated

import (
	"container/list"
	"crypto/sha512"
	"time"
)

// The limits of what a partition remembers. They do not depend on the configuration, because all replicas must forget
// the same ids.
const (
	// RememberedIDs is how many ids are kept however old they are. More are kept while they are young (ageing.go).
	RememberedIDs = 1 << 16
	// RememberedBytes limits the large results. Before the switch to stamps, it limits all ids and results together.
	RememberedBytes = 16 << 20
	// smallResultBytes is the size up to which a result is kept for as long as its id.
	smallResultBytes = 256
)

// once remembers the commands with an id, so that a repeated command gets the first result.
//
// It begins with the rules of release 74781e88, and switches to those for stamps (stamp.go) at the first entry that
// has one. The first timed command lets it keep ids for a time (ageing.go). Under all rules, the ids that it has are
// the newest ones, and each has a log entry of its own.
type once struct {
	byKey map[string]*used
	order list.List // of *used, the oldest first
	large list.List // the same for those with a large result; empty before the switch
	bytes int       // what counts towards RememberedBytes

	stamped   bool   // the switch has happened
	lossy     bool   // an id may have been forgotten
	forgotten uint64 // used.index of the id that was forgotten last

	timed bool   // the switch to timed commands has happened; it implies stamped
	ticks uint64 // the clock of the state
	marks uint64 // sum of used.mark over all ids

	unused   bool          // the state is only loaded to be read, so load leaves out the ids
	tickedAt time.Duration // when this replica has applied the last tick, or first found it loaded; not replicated
	loadedAt time.Duration // stands in for a missing used.at; not replicated
}

// used is what a partition remembers of an id.
type used struct {
	key     string // see KeyOf; before the switch, the id itself
	result  []byte
	command uint64        // checksum of the command, or 0 if it is not known; not replicated before the switch
	content uint64        // see Kind.Content; 0 if the command was not timed
	tick    uint64        // once.ticks at the last entry with the id
	index   uint64        // of the last entry with the id; 0 if that was before the switch
	at      time.Duration // when this replica has applied that entry; 0 if it has loaded the id; not replicated

	inOrder, inLarge *list.Element
}

// mark is what an id adds to the digest of its state.
func (u *used) mark() uint64 { return (u.command | 1) * (u.index<<20 + u.tick + 1) }

// digest sums up the ids without their results. It is 0 before the switch to timed commands, as in release 0.8.0.
func (o *once) digest() uint64 {
	if !o.timed {
		return 0
	}
	return o.marks + o.ticks + uint64(o.order.Len())<<32
}

// KeyOf returns at most 64 bytes that identify an id, so that long ids need no more memory than short ones.
func KeyOf(id string) string {
	if len(id) < sha512.Size {
		return id
	}
	sum := sha512.Sum512([]byte(id))
	return string(sum[:])
}

// find returns what is remembered of an id, or nil.
func (o *once) find(id []byte) *used {
	if o.stamped && len(id) >= sha512.Size {
		return o.byKey[KeyOf(string(id))]
	}
	return o.byKey[string(id)]
}

// all yields the ids, the oldest first.
func (o *once) all(yield func(*used) bool) {
	for e := o.order.Front(); e != nil; e = e.Next() {
		if !yield(e.Value.(*used)) {
			return
		}
	}
}

// remember adds an id, and makes room for it.
func (o *once) remember(u *used) {
	if o.byKey == nil {
		o.byKey = map[string]*used{}
	}
	o.byKey[u.key], u.inOrder = u, o.order.PushBack(u)
	o.marks += u.mark()
	switch {
	case !o.stamped:
		o.bytes += len(u.key) + len(u.result)
	case len(u.result) > smallResultBytes:
		o.bytes += len(u.result)
		u.inLarge = o.large.PushBack(u)
	}
	o.forgetOld()
	for !o.stamped && o.bytes > RememberedBytes && o.order.Len() > 1 {
		o.forgetOldest()
	}
	for o.bytes > RememberedBytes && o.large.Len() > 1 {
		o.dropResult(o.large.Front().Value.(*used))
	}
}

func (o *once) forgetOldest() {
	u := o.order.Remove(o.order.Front()).(*used)
	delete(o.byKey, u.key)
	o.marks -= u.mark()
	o.lossy, o.forgotten = true, u.index
	switch {
	case !o.stamped:
		o.bytes -= len(u.key) + len(u.result)
	case u.inLarge != nil:
		o.dropResult(u)
	}
}

// dropResult frees a large result, and keeps its id.
func (o *once) dropResult(u *used) {
	o.bytes -= len(u.result)
	o.large.Remove(u.inLarge)
	u.result, u.inLarge = []byte{resultDropped}, nil
}

// renew makes an id the newest one. If the answer to this use is lost, too, the next repetition finds the id, or
// learns that something newer than its stamp was forgotten.
func (o *once) renew(u *used, index uint64, at time.Duration) {
	o.marks -= u.mark()
	u.index = index
	u.tick = o.ticks
	u.at = at
	o.marks += u.mark()
	o.order.MoveToBack(u.inOrder)
	if u.inLarge != nil {
		o.large.MoveToBack(u.inLarge)
	}
}

// switchToStamps begins the new rules, and keeps all ids and results. It uses only what a saved state has, so that it
// makes no difference whether a replica has restarted.
func (o *once) switchToStamps() {
	var kept []*used
	for u := range o.all {
		kept = append(kept, &used{key: KeyOf(u.key), result: u.result, at: u.at})
	}
	*o = once{stamped: true, lossy: o.isFull(), loadedAt: o.loadedAt}
	for _, u := range kept {
		o.remember(u)
	}
}

// isFull stands in for lossy in a state that was saved before the switch. After such a state has forgotten an id, it
// stays at least half full, unless the result of that id was larger than the other half.
func (o *once) isFull() bool { return o.order.Len() == RememberedIDs || o.bytes > RememberedBytes/2 }

// reach returns for how long this replica has had its oldest id.
func (o *once) reach(now time.Duration) time.Duration {
	if o.loadedAt == 0 {
		o.loadedAt = now
	}
	for oldest := range o.all {
		if oldest.at == 0 {
			return now - o.loadedAt
		}
		return now - oldest.at
	}
	return 0
}
