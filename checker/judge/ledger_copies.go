package judge

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/journal"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// The Ledger finds the copies of a record by searching the disks for its value, which begins with valueMark and the
// number of the record. So it does not depend on what the engine believes to have.
const (
	valueMark    = "<record "
	numberDigits = 6
)

// batchOf returns the batch of a record. All batches have the same length, and each has its own key.
func batchOf(number, valueBytes int, nowMs int64) []byte {
	key := fmt.Appendf(nil, "%0*d", numberDigits, number)
	b := record.NewBuilder(nowMs)
	b.Add(nowMs, key, fmt.Appendf(nil, "%s%-*s", valueMark, valueBytes-len(valueMark), key))
	return b.Build()
}

// numberOf returns the number of the record whose value is at the beginning of b, or -1.
func numberOf(b []byte) int {
	digits, marked := bytes.CutPrefix(b, []byte(valueMark))
	number, err := strconv.Atoi(string(digits[:min(numberDigits, len(digits))]))
	if !marked || err != nil || len(digits) < numberDigits {
		return -1
	}
	return number
}

// replicasOn says which bytes on the disk of a host belong to no replica any more.
type replicasOn struct {
	void  map[env.GroupID]bool     // the replica is fenced
	since map[env.GroupID]sim.Time // when the replica got its id; older entries in the journal are not its own

	// givenUpNs says when an operator has told a group to go on without this replica. Its files stay, but may differ
	// from the chosen copy. So they count again only when a leader has reached the replica under a new id.
	givenUpNs map[env.GroupID]sim.Time

	rottedNs sim.Time // when a fault first struck the journal; 0 if none has

	staged map[env.GroupID]stagedSnapshot
}

// stagedSnapshot is a snapshot that a replica has not installed yet. Its segments are no copy, because a crash deletes
// them.
type stagedSnapshot struct {
	index  uint64
	before []string // the files that the disk had without it
}

// followSnapshots is called for each event of a node.
func (on *replicasOn) followSnapshots(h *view.Host, e *env.Event) {
	switch e.Kind {
	case env.EventSnapshotStaged:
		on.staged[e.Group] = stagedSnapshot{e.Index, h.Disk().Files()}
	case env.EventSnapshot, env.EventSnapshotFailed, env.EventRecovered:
		delete(on.staged, e.Group)
	case env.EventCommit:
		if e.Index >= on.staged[e.Group].index {
			delete(on.staged, e.Group)
		}
	default: // no other event ends an installation
	}
}

// installs reports whether a file of a group belongs to a snapshot that is being installed.
func (on *replicasOn) installs(g env.GroupID, name string) bool {
	snapshot, staged := on.staged[g]
	return staged && !slices.Contains(snapshot.before, name)
}

func (c *Ledger) on(h *view.Host) *replicasOn {
	if c.disks[h] == nil {
		c.disks[h] = &replicasOn{
			void: map[env.GroupID]bool{}, since: map[env.GroupID]sim.Time{}, givenUpNs: map[env.GroupID]sim.Time{},
			staged: map[env.GroupID]stagedSnapshot{},
		}
	}
	return c.disks[h]
}

// Renewed is called when a host has got another disk, or a takeover has given new ids to all its replicas.
func (c *Ledger) Renewed(h *view.Host) {
	delete(c.disks, h)
	if v := &c.voters; v.halves[0] != nil && slices.Contains(v.frail, h) {
		c.hurtVoter(h, false) // the damage cannot cost it any later replica
		v.frail = slices.DeleteFunc(v.frail, func(o *view.Host) bool { return o == h })
	}
}

// Event is called for each event of a node that serves the cluster.
func (c *Ledger) Event(p *view.Process, e *env.Event) {
	if e.Kind == env.EventRecovered || e.Kind == env.EventReplica {
		c.owners[groupReplica{e.Group, e.Replica}] = p.Host
	}
	c.on(p.Host).followSnapshots(p.Host, e)
	switch e.Kind {
	case env.EventFenced:
		c.on(p.Host).void[e.Group] = true
		for _, b := range c.books {
			if at := c.on(p.Host).rottedNs; at != 0 && b.group == e.Group && errors.Is(e.Cause, journal.ErrDamaged) {
				b.rottedNs = at
				b.fencedNs = c.Now()
			}
		}
	case env.EventReplica:
		c.on(p.Host).void[e.Group] = false
		c.on(p.Host).since[e.Group] = c.Now()
	case env.EventSnapshot, env.EventCommit:
		on := c.on(p.Host)
		on.void[e.Group] = false // a fenced replica commits again only if an operator has recovered it
		if on.since[e.Group] > on.givenUpNs[e.Group] {
			delete(on.givenUpNs, e.Group)
		}
	case env.EventTakesOver:
		if on := c.on(p.Host); on.void[e.Group] || on.givenUpNs[e.Group] != 0 {
			on.since[e.Group] = c.Now()
		}
	case env.EventMembers:
		if e.Group == view.MetadataGroup {
			c.voters.follow(e)
		}
		for _, b := range c.books {
			if b.group == e.Group {
				b.changedNs = c.Now()
				c.noteVoters(b, e)
			}
		}
	default: // no other event changes where records are
	}
	if c.onEvent != nil {
		c.seq++
		out := c.converted(p, nil, e)
		out.Seq = c.seq
		out.AtNs = c.Now()
		c.onEvent(out)
	}
}

// groupReplica names a replica.
type groupReplica struct {
	group env.GroupID
	id    env.ReplicaID
}

// noteVoters is called for each configuration of a partition.
func (c *Ledger) noteVoters(b *Book, e *env.Event) {
	for _, id := range e.Voters {
		if h := c.owners[groupReplica{e.Group, id}]; h != nil && !slices.Contains(b.voted, h.ID) {
			b.voted = append(b.voted, h.ID)
		}
	}
	b.forfeitRisks()
}

// risk has the records that a fault has struck on a node, and that no other node of some target has.
type risk struct {
	node    env.NodeID
	records map[*Record]bool
}

// forfeitRisks lets the records be lost that faults have struck on nodes which have had a vote.
func (b *Book) forfeitRisks() {
	b.atRisk = slices.DeleteFunc(b.atRisk, func(o risk) bool {
		voted := slices.Contains(b.voted, o.node)
		if voted {
			b.forfeit(copiesDestroyed, func(r *Record) bool { return o.records[r] })
		}
		return voted
	})
}

// Follow is called for each new state of the metadata.
func (c *Ledger) Follow(s *metadata.State) {
	for t := range s.Topics() {
		for p := range s.Partitions(t) {
			b := c.Book(t.Name, p.Number)
			b.group = p.Group
			if !p.Moving() {
				b.places = nil
				b.voted = slices.Clone(p.Targets)
				b.forfeitRisks()
				b.atRisk = nil
				b.returned = false
			}
			for _, nodes := range [][]env.NodeID{p.Before, p.Targets} {
				same := func(o []env.NodeID) bool { return slices.Equal(o, nodes) }
				if nodes != nil && !slices.ContainsFunc(b.places, same) {
					b.places = append(b.places, nodes)
				}
			}
			for _, id := range p.Tried {
				// A holder that was never a target has the copy with which a recovery has continued.
				if !slices.Contains(slices.Concat(b.places...), id) {
					b.places = append(b.places, []env.NodeID{id})
				}
			}
			if p.Moving() {
				b.changedNs = c.Now()
				b.returned = b.returned || slices.Equal(p.Targets, b.places[0])
				b.Survives = false // a change of members may have begun, which nobody can apply
			}
		}
	}
}

// held returns the records of which a host has a whole and durable copy. A replica whose journal or checkpoint is
// damaged has none.
func (c *Ledger) held(h *view.Host) map[*Record]bool {
	held := map[*Record]bool{}
	spoiled := map[*Record]bool{}
	on := c.on(h)
	damaged := h.Disk().Damaged()
	lost := func(g env.GroupID) bool { return on.void[g] || on.givenUpNs[g] != 0 || ruins(damaged, g) }
	if h.GivenUp || h.ForcedOut {
		return held
	}
	for _, name := range h.Disk().Files() {
		area, group := schedule.AreaOf(name)
		if area == "" || area == schedule.AreaIndex || on.installs(group, name) {
			continue
		}
		c.search(h, name, func(r *Record, off, n int64) {
			g := r.book.group
			own := group == g || (area == schedule.AreaJournal && r.sentNs > on.since[g])
			held[r] = held[r] || (own && !lost(g) && h.Disk().Durable(name, off, n))
		})
		if area == schedule.AreaSegment {
			c.spoiledIn(h, name, spoiled)
		}
	}
	for r := range spoiled { //lockstep:unordered each is deleted on its own
		delete(held, r) // the journal may have the record, but a replica reads it from the segment
	}
	return held
}

// ruins reports whether damage has struck the journal or a checkpoint of a group. A checkpoint has two files, of which
// one is enough.
func ruins(damaged []diskmodel.Damage, g env.GroupID) bool {
	return slices.ContainsFunc(damaged, func(d diskmodel.Damage) bool {
		area, of := schedule.AreaOf(d.Name)
		return area == schedule.AreaJournal || (area == schedule.AreaCheckpoint && of == g &&
			slices.ContainsFunc(damaged, func(twin diskmodel.Damage) bool { return twin.Name == d.Name+".b" }))
	})
}

// search calls found() with each record in a file, and the place of its batch, or of the mark of a committed offset.
func (c *Ledger) search(h *view.Host, name string, found func(r *Record, off, n int64)) {
	sample := batchOf(0, c.Schedule.Workload.ValueBytes, 0)
	before := bytes.Index(sample, []byte(valueMark))
	raw, _ := h.Disk().ReadRaw(name)
	for at := 0; ; at++ {
		i := bytes.Index(raw[at:], []byte(valueMark))
		if i < 0 {
			return
		}
		at += i
		switch number := numberOf(raw[at:]); {
		case number < 0 || number >= len(c.records):
		case c.records[number].commit != nil:
			found(c.records[number], int64(at), int64(len(valueMark)+numberDigits))
		case at >= before:
			found(c.records[number], int64(at-before), int64(len(sample)))
		}
	}
}

// spoiledIn adds the records whose batches in a segment are damaged, or the markers of whose transactions may be.
func (c *Ledger) spoiledIn(h *view.Host, name string, spoiled map[*Record]bool) {
	_, group := schedule.AreaOf(name)
	damaged := slices.DeleteFunc(slices.Clone(h.Disk().Damaged()), func(d diskmodel.Damage) bool {
		return d.Name != name
	})
	for _, d := range damaged {
		first, end := c.offsetsAt(h, d, damaged)
		unknown := end - first // how many of these offsets may have a marker
		for _, r := range c.records {
			if r.book.group == group && r.offset >= first && r.offset < end {
				spoiled[r] = true
				unknown--
			}
		}
		for _, r := range c.records {
			if r.book.group == group && (r.offset < 0 || (r.transaction != nil && r.offset < end && unknown > 0)) {
				spoiled[r] = true
			}
		}
	}
}

// offsetsAt returns the offsets between the intact records around some damage in a segment. The damage may have changed
// the values of the records that it has struck, so they cannot be searched for.
func (c *Ledger) offsetsAt(h *view.Host, at diskmodel.Damage, all []diskmodel.Damage) (first, end int64) {
	first = schedule.BaseOf(at.Name)
	end = endOfSegment(h, at.Name)
	c.search(h, at.Name, func(r *Record, off, n int64) {
		overlaps := func(d diskmodel.Damage) bool { return d.Off < off+n && off < d.Off+d.N }
		switch {
		case r.offset < 0 || slices.ContainsFunc(all, overlaps):
		case off < at.Off:
			first = max(first, r.offset+1)
		default:
			end = min(end, r.offset)
		}
	})
	return first, end
}

// endOfSegment returns the first offset of the next segment, or a very high one if there is none.
func endOfSegment(h *view.Host, name string) int64 {
	end := int64(math.MaxInt64)
	_, group := schedule.AreaOf(name)
	for _, o := range h.Disk().Files() {
		area, of := schedule.AreaOf(o)
		if area == schedule.AreaSegment && of == group && schedule.BaseOf(o) > schedule.BaseOf(name) {
			end = min(end, schedule.BaseOf(o))
		}
	}
	return end
}
