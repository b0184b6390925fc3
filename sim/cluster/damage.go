package cluster

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/journal"
	"github.com/lockstep-log/lockstep/sim/cluster/probes"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/world"
)

// Covers reports whether the fault may damage this file, according to Fault.Area.
func (*atlas) Covers(f *Fault, name string) bool {
	area, _ := schedule.AreaOf(name)
	return area != "" && (f.Area == "" || f.Area == schedule.AreaAny || f.Area == area || f.Area == schedule.AreaTail && area == schedule.AreaJournal)
}

// Sectors returns the sectors of a file that a fault may damage. It omits sectors that
// contain only zeros. It also omits the end of the journal and of unreplicated logs, because damage
// there looks like an incomplete write, and no system can tell the difference.
//
// There are exceptions for the journal. The faults LostEntry, LostEnd and BadRead cannot be taken for an incomplete write, so
// they may strike its end. BadRead may also strike the sector after the end, where the next batch
// would begin, although that sector contains only zeros. But if an earlier write to the file was
// lost, BadRead must not strike the end. A node notices the lost write only because later batches
// follow it, so these batches must stay readable.
func (at *atlas) Sectors(f *Fault, m *world.Machine, name string) []world.Sector {
	h := at.c.host(m.ID)
	raw, _ := h.Disk().ReadRaw(name)
	area, _ := schedule.AreaOf(name)
	if area == schedule.AreaJournal && f.Kind != LostEntry && f.Kind != LostEnd && (f.Kind != BadRead || at.hasDamage(h, name, diskmodel.KindLostWrite, diskmodel.KindMisdirected)) {
		raw = raw[:min(int64(len(raw)), h.sealedEnd(name))]
	}
	if area == schedule.AreaJournal && f.Kind == LostEnd { // the head does not know of later growth, see the gaps of package journal
		raw = raw[:min(int64(len(raw)), at.c.Journals.FileBytes)]
	}
	if r := h.unreplicatedAt(name); r != nil {
		raw = raw[:min(int64(len(raw)), detectableEnd(r, name))]
	}
	begin := 0
	if f.Area == schedule.AreaTail {
		if begin = int(h.tailOf(name) / world.SectorBytes * world.SectorBytes); begin == 0 {
			return nil
		}
	}
	out := world.FilledSectors(name, raw, begin)
	if len(out) > 0 && h.unreplicatedAt(name) != nil {
		out[len(out)-1].End = int64(len(raw))
	}
	if f.Kind == BadRead && area == schedule.AreaJournal {
		next := int64(begin)
		if len(out) > 0 {
			next = out[len(out)-1].Off + world.SectorBytes
		}
		if next < int64(len(raw)) {
			out = append(out, world.Sector{File: name, Off: next})
		}
	}
	return out
}

func (at *atlas) hasDamage(h *host, file string, kinds ...diskmodel.DamageKind) bool {
	return slices.ContainsFunc(h.Disk().Damaged(), func(d diskmodel.Damage) bool {
		return d.Name == file && slices.Contains(kinds, d.Kind)
	})
}

// MayStray reports whether the next write to a file may be lost or misdirected.
func (at *atlas) MayStray(f *Fault, m *world.Machine, name string) bool {
	area, _ := schedule.AreaOf(name)
	return at.Covers(f, name) && area != schedule.AreaJournal && (at.c.host(m.ID).unreplicatedAt(name) == nil || area == schedule.AreaIndex) && at.Allows(m, name)
}

// Earlier returns the write that a fault of the journal loses or misdirects. A node can
// detect that this write is missing only if something later in the journal proves that the write
// was durable. So Earlier chooses the newest write that has such a proof. The very last write
// has none, because nothing follows it. If the sectors with the proof may be unreadable, there is no write.
func (at *atlas) Earlier(f *Fault, m *world.Machine) (write world.Extent, earlier bool) {
	if f.Area != schedule.AreaJournal {
		return write, false
	}
	h := at.c.host(m.ID)
	file, batch, ok := h.newestProven()
	if !ok || h.Foreign() || h.proofUnreadable(file, batch.Offset+batch.Length) || !at.Allows(m, file) {
		return write, true
	}
	return world.Extent{File: file, Off: batch.Offset, N: batch.Length}, true
}

// proofUnreadable reports whether a node may be unable to read the proof that a journal file was
// durable up to the offset `end`. If a later journal file is durable, that file is the proof, and
// the result is false. If there is no such file, the proof is whatever was written after `end` in
// the same file. The result is then true if any bytes after `end` are unreadable.
func (h *host) proofUnreadable(file string, end int64) bool {
	return !h.hasDurableAfter(file) && slices.ContainsFunc(h.Disk().Damaged(), func(d diskmodel.Damage) bool {
		return d.Name == file && d.Kind == diskmodel.KindUnreadable && d.Off+d.N > end
	})
}

// newestProven returns the newest batch of the journal that is proven to have been durable, with its
// file. See sealedEnd for the proof.
func (h *host) newestProven() (file string, batch journal.Item, ok bool) {
	for _, name := range slices.Backward(h.Disk().Files()) {
		if area, _ := schedule.AreaOf(name); area != schedule.AreaJournal {
			continue
		}
		raw, _ := h.Disk().ReadRaw(name)
		end := h.sealedEnd(name)
		// Inspect may report earlier damage, which does not matter here.
		_ = journal.Inspect(bytes.NewReader(raw), int64(len(raw)), name, func(i journal.Item) {
			if i.Batch && i.Offset+i.Length <= end {
				file, batch, ok = name, i, true
			}
		})
		if ok {
			return file, batch, true
		}
	}
	return "", journal.Item{}, false
}

// unreplicatedAt returns the unreplicated log that a file on the host belongs
// to, or nil if there is none.
func (h *host) unreplicatedAt(file string) *view.Replica {
	_, id := schedule.AreaOf(file)
	if id == 0 || int(id) > len(h.c.Groups) {
		return nil
	}
	if g := h.c.Groups[id-1]; g.Unreplicated != nil && g.Members[0].Host == h.Host {
		return g.Members[0]
	}
	return nil
}

// detectableEnd returns the position in a file up to which damage can be detected. An unreplicated
// log stores the offset up to which it is durable. After this offset, damage looks like an
// incomplete write (package direct, "Limits and known gaps"), so no damage is injected there.
//
// The offset is stored in a file of its own. If the newest record in that file is damaged, the log
// uses an older record with a smaller offset, and then cannot detect damage to a segment after the
// smaller offset. Therefore the simulator never damages this file and a segment at the same time.
func detectableEnd(r *view.Replica, file string) int64 {
	area, _ := schedule.AreaOf(file)
	noted, dir := r.Group.Unreplicated.Durable, fmt.Sprintf("groups/%d/", r.Group.ID)
	damaged := func(what func(area, name string) bool) bool {
		return slices.ContainsFunc(r.Host.Disk().Damaged(), func(d diskmodel.Damage) bool {
			area, id := schedule.AreaOf(d.Name)
			return id == r.Group.ID && what(area, d.Name)
		})
	}
	switch {
	case file == dir+schedule.DurableEnd:
		if damaged(func(area, name string) bool { return area == schedule.AreaSegment || name == file }) {
			return 0
		}
		return maxBytes
	case area != schedule.AreaSegment || noted.File == "" || file < noted.File:
		if area == schedule.AreaSegment && (noted.File == "" || damaged(func(_, name string) bool { return name == dir+schedule.DurableEnd })) {
			return 0
		}
		return maxBytes
	case file > noted.File || damaged(func(_, name string) bool { return name == dir+schedule.DurableEnd }):
		return 0
	}
	return noted.Pos
}

// damaged records that a fault has damaged a file, or the whole disk if name is empty. Until the repair, certain
// failures of the affected replicas do not count as violations. It returns the group of the file, or 0.
func (h *host) damaged(name, what string) env.GroupID {
	area, group := schedule.AreaOf(name)
	h.c.probes.ReachIf(what == "name lost", probes.NameTaken)
	h.c.probes.ReachIf(what == "disk lost", probes.DiskLost)
	h.c.probes.ReachIf(area == schedule.AreaJournal && (what == LostWrite || what == MisdirectedWrite), probes.JournalStrayed)
	h.Damage.Add(group)
	h.repairs.damaged(group, h.Boots())
	return group
}

// diskLost is called when the machine has got an empty disk. If a fault has caused that, the node must not start on
// the disk as if it were a new node. It stays out of service until the disk is formatted: see Fault.Formatted.
func (h *host) diskLost(f *Fault) {
	h.written, h.old.restored, h.Unaware = nil, false, false
	h.c.judge.Feed(checker.Event{Kind: checker.EventDiskLost, Node: uint64(h.ID)})
	h.c.tracker.loseUnreplicated(h.Host)
	if f != nil {
		h.Blank, h.attended = true, f.Formatted
	}
}
