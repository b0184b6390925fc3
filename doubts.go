package lockstep

import (
	"container/list"
	"sync"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/internal/replicated"
)

// doubts has the attempts of the last calls of ProposeOnce that have ended with ErrOutcomeUnknown. A later call with
// the same id continues them, so it counts as a repetition even if the state has forgotten the id meanwhile.
type doubts struct {
	mu    sync.Mutex
	byID  map[doubtID]*list.Element
	order list.List // of doubt, the oldest first
}

type doubtID struct {
	group env.GroupID
	key   string // see replicated.KeyOf
}

type doubt struct {
	id    doubtID
	tries *replicated.Attempts
}

// attempts returns the attempts that a call with the id begins with.
func (d *doubts) attempts(id doubtID) *replicated.Attempts {
	d.mu.Lock()
	defer d.mu.Unlock()
	if e := d.byID[id]; e != nil {
		return e.Value.(doubt).tries
	}
	return new(replicated.Attempts)
}

// keep notes that the outcome of a call is unknown.
func (d *doubts) keep(id doubtID, tries *replicated.Attempts) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if e := d.byID[id]; e != nil {
		d.order.MoveToBack(e)
		return
	}
	if d.byID == nil {
		d.byID = map[doubtID]*list.Element{}
	}
	d.byID[id] = d.order.PushBack(doubt{id, tries})
	if d.order.Len() > replicated.RememberedIDs {
		delete(d.byID, d.order.Remove(d.order.Front()).(doubt).id)
	}
}

// settle notes that a call has got the result of Apply.
func (d *doubts) settle(id doubtID) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if e := d.byID[id]; e != nil {
		d.order.Remove(e)
		delete(d.byID, id)
	}
}
