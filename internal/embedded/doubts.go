package embedded

import (
	"container/list"
	"sync"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/internal/replicated"
)

// doubts has the attempts of the running calls of ProposeOnce, and of the last ones that have ended with
// ErrOutcomeUnknown. Another call with the same id continues them, so it counts as a repetition even if the state has
// forgotten the id meanwhile.
type doubts struct {
	mu    sync.Mutex
	byID  map[doubtID]*doubt
	order list.List // of the doubtIDs whose outcome is unknown, the oldest first
}

type doubtID struct {
	group env.GroupID
	key   string // see replicated.KeyOf
}

type doubt struct {
	tries   replicated.Attempts
	calls   int           // that are running
	inOrder *list.Element // nil unless the outcome is unknown
}

// begin returns the attempts that a call with the id continues. The call must then call end.
func (d *doubts) begin(id doubtID) *replicated.Attempts {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.byID == nil {
		d.byID = map[doubtID]*doubt{}
	}
	one := d.byID[id]
	if one == nil {
		one = new(doubt)
		d.byID[id] = one
	}
	one.calls++
	return &one.tries
}

// end notes how a call has ended.
func (d *doubts) end(id doubtID, o outcome) {
	d.mu.Lock()
	defer d.mu.Unlock()
	one := d.byID[id]
	one.calls--
	switch {
	case o == unknown && one.inOrder == nil:
		one.inOrder = d.order.PushBack(id)
	case o == unknown:
		d.order.MoveToBack(one.inOrder)
	case o == succeeded || o == rejected || one.inOrder == nil:
		d.forget(id)
	}
	if d.order.Len() > replicated.RememberedIDs {
		d.forget(d.order.Front().Value.(doubtID))
	}
}

// forget keeps the attempts of an id only for as long as calls use them.
func (d *doubts) forget(id doubtID) {
	one := d.byID[id]
	if one.inOrder != nil {
		d.order.Remove(one.inOrder)
		one.inOrder = nil
	}
	if one.calls == 0 {
		delete(d.byID, id)
	}
}
