package judge

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine/control"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/internal/sim/enginesim/view"
	"github.com/lockstep-log/lockstep/internal/sim/schedule"
	"github.com/lockstep-log/lockstep/sim"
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

func (c *Ledger) batchBytes() int64 { return int64(len(batchOf(0, c.Schedule.Workload.ValueBytes, 0))) }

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
	void  map[env.GroupID]bool     // the replica is fenced or given up
	since map[env.GroupID]sim.Time // when the replica got its id; older entries in the journal are not its own
}

func (c *Ledger) on(h *view.Host) *replicasOn {
	if c.disks[h] == nil {
		c.disks[h] = &replicasOn{void: map[env.GroupID]bool{}, since: map[env.GroupID]sim.Time{}}
	}
	return c.disks[h]
}

// Renewed is called when a host has got another disk, or a takeover has given new ids to all its replicas.
func (c *Ledger) Renewed(h *view.Host) { delete(c.disks, h) }

// Event is called for each event of a node that serves the cluster.
func (c *Ledger) Event(p *view.Process, e *env.Event) {
	switch e.Kind {
	case env.EventFenced:
		c.on(p.Host).void[e.Group] = true
	case env.EventReplica:
		c.on(p.Host).void[e.Group] = false
		c.on(p.Host).since[e.Group] = c.Now()
	case env.EventMembers:
		if e.Group == view.MetadataGroup {
			c.voters.follow(e)
		}
		for _, b := range c.books {
			if b.group == e.Group {
				b.changedNs = c.Now()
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

// Follow is called for each new state of the metadata.
func (c *Ledger) Follow(s *metadata.State) {
	for t := range s.Topics() {
		for p := range s.Partitions(t) {
			b := c.Book(t.Name, p.Number)
			b.group = p.Group
			b.compacted = b.compacted || view.SettingOf(s, p, metadata.CleanupPolicy)&metadata.PolicyCompact != 0
			if !p.Moving() {
				b.places = nil
			}
			for _, nodes := range [][]env.NodeID{p.Before, p.Wish} {
				same := func(o []env.NodeID) bool { return slices.Equal(o, nodes) }
				if nodes != nil && !slices.ContainsFunc(b.places, same) {
					b.places = append(b.places, nodes)
				}
			}
			if p.Moving() {
				b.changedNs = c.Now()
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
	lost := func(g env.GroupID) bool {
		return on.void[g] || slices.ContainsFunc(damaged, func(d diskmodel.Damage) bool {
			area, of := schedule.AreaOf(d.Name)
			return area == schedule.AreaJournal || (area == schedule.AreaCheckpoint && of == g)
		})
	}
	if h.GivenUp || h.ForcedOut {
		return held
	}
	for _, name := range h.Disk().Files() {
		area, group := schedule.AreaOf(name)
		if area != schedule.AreaJournal && area != schedule.AreaSegment {
			continue
		}
		c.search(h, name, func(r *Record, off, n int64) {
			g := r.book.group
			own := group == g || (area == schedule.AreaJournal && r.sentNs > on.since[g])
			held[r] = held[r] || (own && !lost(g) && h.Disk().Durable(name, off, n))
		})
		if area == schedule.AreaSegment {
			c.spoiledIn(name, damaged, spoiled)
		}
	}
	for r := range spoiled { //lockstep:unordered each is deleted on its own
		delete(held, r) // the journal may have the record, but a replica reads it from the segment
	}
	return held
}

// search calls found() with each record in a file, and the place of its batch.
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
		if number := numberOf(raw[at:]); number >= 0 && number < len(c.records) && at >= before {
			found(c.records[number], int64(at-before), int64(len(sample)))
		}
	}
}

// spoiledIn adds the records whose batches in a segment are damaged. They are found by their offsets, because the
// damage may have changed their values.
func (c *Ledger) spoiledIn(name string, damaged []diskmodel.Damage, spoiled map[*Record]bool) {
	size := c.batchBytes()
	_, group := schedule.AreaOf(name)
	base := schedule.BaseOf(name)
	for _, d := range damaged {
		if d.Name != name {
			continue
		}
		for _, r := range c.records {
			struck := r.offset >= base+d.Off/size && r.offset <= base+(d.Off+d.N-1)/size
			if r.book.group == group && (struck || r.offset < 0) {
				spoiled[r] = true
			}
		}
	}
}

// Struck is called when a fault has damaged a file of a host, or with "" when it has destroyed the disk. A record may
// be lost from now on if the fault has struck it, and a set of nodes that has or is to have the partition is left
// without a copy. The copies on the other nodes do not count, because a move may already have decided to drop them.
func (c *Ledger) Struck(h *view.Host, file string) {
	area, group := schedule.AreaOf(file)
	if area == schedule.AreaIndex {
		return
	}
	if group <= view.MetadataGroup {
		c.voters.hurt(h)
	}
	spoiled := map[*Record]bool{}
	c.spoiledIn(file, h.Disk().Damaged(), spoiled)
	held := map[env.NodeID]map[*Record]bool{}
	for _, o := range c.Hosts {
		held[o.ID] = c.held(o)
	}
	for _, b := range c.books {
		for _, nodes := range b.places {
			if !slices.Contains(nodes, h.ID) || (group != 0 && group != b.group) {
				continue
			}
			destroyed := b.forfeit(copiesDestroyed, func(r *Record) bool {
				left := slices.ContainsFunc(nodes, func(id env.NodeID) bool { return held[id][r] })
				return !left && (area != schedule.AreaSegment || spoiled[r])
			})
			if destroyed && b.compacted && area == schedule.AreaSegment {
				base := schedule.BaseOf(file)
				end := base + h.Disk().Size(file)/c.batchBytes()
				b.forfeit(compactedSegment, func(r *Record) bool { return r.offset >= base && r.offset < end })
			}
			b.Destroyed = b.Destroyed || destroyed
			b.Survives = file == "" && c.survives(b, h, held)
		}
	}
}

// survives reports whether a partition that has lost its replica on h must go on by itself. It has only one other
// replica, which was never damaged, and which has two records that were acknowledged under the present members. The
// second one shows that the replica knows the first to be committed.
func (c *Ledger) survives(b *Book, h *view.Host, held map[env.NodeID]map[*Record]bool) bool {
	if len(b.places) != 1 || len(b.places[0]) != 2 {
		return false
	}
	other := c.Hosts[b.places[0][1-slices.Index(b.places[0], h.ID)]-1]
	since := 0
	for _, r := range b.records {
		if r.offset >= 0 && r.sentNs > b.changedNs && held[other.ID][r] {
			since++
		}
	}
	return since >= 2 && !other.Damage.Any()
}

// votersOfMetadata follows whether faults may have cost the metadata group its majority.
type votersOfMetadata struct {
	index       uint64 // of the newest configuration
	now, fewest int    // the number of voters now, and the smallest one since the first damage
	damaged     []*view.Host
}

func firstVoters(nodes int) votersOfMetadata { return votersOfMetadata{now: control.Seats(nodes)} }

func (v *votersOfMetadata) follow(e *env.Event) {
	if e.Index < v.index {
		return
	}
	v.index = e.Index
	v.now = len(e.Voters)
	if len(e.Outgoing) > 0 {
		v.now = min(v.now, len(e.Outgoing))
	}
	v.fewest = min(v.fewest, v.now)
}

func (v *votersOfMetadata) hurt(h *view.Host) {
	if len(v.damaged) == 0 {
		v.fewest = v.now
	}
	if !slices.Contains(v.damaged, h) {
		v.damaged = append(v.damaged, h)
	}
}

// TookOver is called when a node continues the metadata group alone.
func (c *Ledger) TookOver(h *view.Host) {
	c.Renewed(h)
	c.voters = firstVoters(1)
	if h.Damage.Any() {
		c.voters.hurt(h)
	}
}

// MajorityMayBeLost reports whether faults have struck so many nodes that the metadata group may have lost its
// majority.
func (c *Ledger) MajorityMayBeLost() bool {
	return len(c.voters.damaged) > 0 && 2*len(c.voters.damaged) >= c.voters.fewest
}
