package journal

import (
	"fmt"
	"slices"

	"github.com/lockstep-log/lockstep/engine/env"
)

// Each file of the journal begins with a head, which contains a table of the groups. Only the table
// in the newest file determines which groups exist, so a group begins or ends when a new file is
// begun. The head is written twice, and the file gets its name only when the head is durable. So a
// crash never leaves half of a change. All changes that wait share one new file.

// groupTable holds the groups of the journal.
type groupTable struct {
	byID    map[env.GroupID]*group
	ordered []*group      // all groups, in ascending order of their ids
	born    env.GroupID   // highest id of a group that ever had a replica here; see Journal.Born
	life    uint64        // random number that Journal.Life returns
	changes []groupChange // calls of Regroup that wait for the next file
}

// groupChange is one call of Regroup, Renew or Disown.
type groupChange struct {
	begin  []Genesis
	end    []env.GroupID
	renew  bool
	disown bool
	done   func()
}

// Regroup begins the groups in `begin` with an empty log, and ends the groups in `end`. The
// function `done` is called when the whole change is durable. If the process crashes earlier, the
// next Open finds either the whole change or nothing of it.
//
// The caller must not use the groups in `begin` until `done` is called. It must stop using the
// groups in `end` at once: their appends in the queue are dropped without a callback.
//
// A group that begins with replica id 0 is blank: it has no replica until Adopt is called. Any
// other replica id is allowed only for a group that is new on this disk. A group is new if its id
// is higher than the id of every group that began with a replica id other than 0. Only groups that
// began in the present life of the disk count (see Born and Life). Without this rule, a caller with
// an outdated list could begin a group again under a replica id that has already voted.
//
// If Regroup returns an error, nothing changes. The error is ErrConfig if a group exists already,
// is listed twice, or must not begin with its replica id. It is ErrClosed after Close. Otherwise it
// is the error that stopped the journal.
func (j *Journal) Regroup(begin []Genesis, end []env.GroupID, done func()) error {
	switch {
	case j.failed != nil:
		return j.failed
	case j.closing():
		return ErrClosed
	}
	born := j.groups.born
	for _, waits := range j.groups.changes {
		born = highestBegun(born, waits.begin)
	}
	for i, g := range begin {
		switch {
		case g.Group == 0 || j.willExist(g.Group) && !slices.Contains(end, g.Group):
			return fmt.Errorf("%w: group %d is 0 or exists already", ErrConfig, g.Group)
		case slices.ContainsFunc(begin[:i], func(o Genesis) bool { return o.Group == g.Group }):
			return fmt.Errorf("%w: group %d is named twice", ErrConfig, g.Group)
		case g.Replica != 0 && g.Group <= born:
			return fmt.Errorf("%w: group %d cannot begin with replica %d, because group %d has begun already", ErrConfig, g.Group, g.Replica, born)
		}
		born = highestBegun(born, begin[i:i+1])
	}
	for _, id := range end {
		if g := j.groups.byID[id]; g != nil {
			g.ending = true
		}
	}
	j.groups.changes = append(j.groups.changes, groupChange{begin: slices.Clone(begin), end: slices.Clone(end), done: done})
	j.flushSoon()
	return nil
}

// Renew begins a new life of the disk (see Life), and calls `done` when that is durable. It is for a
// caller that has learnt that the journal may have forgotten groups. If the journal has stopped, `done`
// is not called.
func (j *Journal) Renew(done func()) {
	if !j.stopped() {
		j.groups.changes = append(j.groups.changes, groupChange{renew: true, done: done})
		j.flushSoon()
	}
}

// highestBegun returns the highest group id in the list `begin`, or `born` if that is higher. It
// ignores groups without a replica id.
func highestBegun(born env.GroupID, begin []Genesis) env.GroupID {
	for _, g := range begin {
		if g.Replica != 0 {
			born = max(born, g.Group)
		}
	}
	return born
}

// willExist reports whether the group will exist once all waiting changes are applied.
func (j *Journal) willExist(id env.GroupID) bool {
	there := j.groups.byID[id] != nil
	for _, r := range j.groups.changes {
		there = there && !slices.Contains(r.end, id) ||
			slices.ContainsFunc(r.begin, func(g Genesis) bool { return g.Group == id })
	}
	return there
}

// applyGroupChanges adds and removes groups, as the waiting calls of Regroup have requested. It is
// called right before the head of the next file is made, because the head lists all groups.
func (j *Journal) applyGroupChanges() []groupChange {
	changes := j.groups.changes
	j.groups.changes = nil
	for _, r := range changes {
		for _, id := range r.end {
			if g := j.groups.byID[id]; g != nil {
				j.dropGroup(g)
			}
		}
		for _, one := range r.begin {
			g := newGroup(one)
			j.addGroup(g)
			g.view.begin(j, g)
			g.view.fenced = g.fenced != nil
		}
		j.groups.born = highestBegun(j.groups.born, r.begin)
		if r.renew {
			j.groups.born, j.groups.life = 0, newLife(j.env.Entropy)
		}
		if r.disown {
			j.witness.slot.history.era++
		}
	}
	return changes
}

// newGroup returns a group whose log has no entries. If `one` has no replica id, the group is
// fenced as blank (see the package comment).
func newGroup(one Genesis) *group {
	g := &group{id: one.Group, replica: one.Replica, log: newLogTerms(0, 0), checkpointWritten: true}
	if one.Replica == 0 {
		g.fenced, g.blank = ErrBlank, true
	}
	return g
}

// dropGroup removes a group, and everything that waits to be written for it.
func (j *Journal) dropGroup(g *group) {
	delete(j.groups.byID, g.id)
	j.groups.ordered = slices.DeleteFunc(j.groups.ordered, func(o *group) bool { return o == g })
	j.deferred = slices.DeleteFunc(j.deferred, func(o *group) bool { return o == g })
	j.queue.remove(g)
	g.pendingResets = 0
	g.view.end()
	j.PlanPurge()
}

// dropUnnamed removes the groups that are not in the table. The table is from the head of a file
// and lists all groups that existed when the file was begun.
func (j *Journal) dropUnnamed(table []tableRow) {
	for _, g := range slices.Clone(j.groups.ordered) {
		if !slices.ContainsFunc(table, func(r tableRow) bool { return r.group == g.id }) {
			delete(j.groups.byID, g.id)
			j.groups.ordered = slices.DeleteFunc(j.groups.ordered, func(o *group) bool { return o == g })
		}
	}
}

// newLife draws a new random number for Journal.Life. It is not 0.
func newLife(e env.Entropy) (life uint64) {
	for life == 0 {
		life = e.Uint64()
	}
	return life
}
