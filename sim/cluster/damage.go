package cluster

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/journal"
	"github.com/lockstep-log/lockstep/internal/sim/probes"
	"github.com/lockstep-log/lockstep/internal/sim/schedule"
	"github.com/lockstep-log/lockstep/sim"
)

// Kinds of faults. docs/schedule.md describes them.
const (
	BadRead          = schedule.BadRead
	Rot              = schedule.Rot
	MisdirectedWrite = schedule.MisdirectedWrite
	LostWrite        = schedule.LostWrite
	LostEntry        = schedule.LostEntry
	LostEnd          = schedule.LostEnd
	LostDisk         = schedule.LostDisk
)

func init() {
	kinds[BadRead] = kind{begin: (*Cluster).beginBadRead}
	kinds[Rot] = kind{begin: (*Cluster).beginRot}
	kinds[MisdirectedWrite] = healed((*Cluster).beginMisdirectedWrite, (*Cluster).endWriteFaults)
	kinds[LostWrite] = healed((*Cluster).beginLostWrite, (*Cluster).endWriteFaults)
	kinds[LostEntry] = healed((*Cluster).beginLostEntry, (*Cluster).release)
	kinds[LostEnd] = healed((*Cluster).beginLostEnd, (*Cluster).release)
	kinds[LostDisk] = healed((*Cluster).beginLostDisk, (*Cluster).release)
}

// sectorBytes is the unit of damage to a disk.
const sectorBytes = 512

// damage says which replicas on a host may have lost data because faults have damaged the disk. A
// repair does not change this. See the package comment, "What damage excuses".
type damage struct {
	node   bool // the journal or the whole disk is damaged, which affects every replica on it
	groups map[env.GroupID]bool
}

// affects reports whether the host's replica of a group may have lost data.
func (d *damage) affects(id env.GroupID) bool { return d.node || d.groups[id] }

// any reports whether anything was destroyed.
func (d *damage) any() bool { return d.node || len(d.groups) > 0 }

// damaged reports whether the replica may have lost data. Unlike damage.affects, it ignores damage
// to the journal if the log is unreplicated, because such a log has no data there.
func (r *replica) damaged() bool {
	d := &r.host.damage
	return d.groups[r.group.id] || d.node && r.group.unreplicated == nil
}

// mayStrike reports whether the fault may damage this file, according to Fault.Area. That is only about the engine's
// files: with Guests, any file may be damaged.
func (c *Cluster) mayStrike(f *Fault, name string) bool {
	if c.guests != nil {
		return true
	}
	area, _ := schedule.AreaOf(name)
	return area != "" && (f.Area == "" || f.Area == AreaAny || f.Area == area || f.Area == AreaTail && area == AreaJournal)
}

// sector is a sector of a file.
type sector struct {
	file string
	off  int64
}

// chooseSectors returns random sectors of the host's disk for a fault to damage. They are all in
// one file, and damageableSectors says which sectors of a file are possible. The result is nil if
// no file has such sectors, or if the rules in atlas.go forbid the damage.
func (c *Cluster) chooseSectors(f *Fault, h *host) []sector {
	if h.foreign {
		return nil // do not damage this disk: a swap has taken it from another host
	}
	draw := sim.NewRand(c.schedule.Seed, "damage", sim.Mix(uint64(h.id), uint64(f.AtNs)))
	files := slices.DeleteFunc(h.disk.Files(), func(name string) bool { return !c.mayStrike(f, name) })
	for len(files) > 0 {
		i := draw.Pick(len(files))
		name := files[i]
		if sectors := c.damageableSectors(f, h, name); len(sectors) > 0 && c.allowsDamage(h, name) {
			draw.Shuffle(len(sectors), func(i, k int) { sectors[i], sectors[k] = sectors[k], sectors[i] })
			return sectors[:min(max(f.Sectors, 1), len(sectors))]
		}
		files = slices.Delete(files, i, i+1)
	}
	return nil
}

// damageableSectors returns the sectors of a file that a fault may damage. It omits sectors that
// contain only zeros. It also omits the end of the journal and of unreplicated logs, because damage
// there looks like an incomplete write, and no system can tell the difference.
//
// There are exceptions for the journal. The faults LostEntry, LostEnd and BadRead cannot be taken for an incomplete write, so
// they may strike its end. BadRead may also strike the sector after the end, where the next batch
// would begin, although that sector contains only zeros. But if an earlier write to the file was
// lost, BadRead must not strike the end. A node notices the lost write only because later batches
// follow it, so these batches must stay readable.
func (c *Cluster) damageableSectors(f *Fault, h *host, name string) []sector {
	raw, _ := h.disk.ReadRaw(name)
	if c.guests != nil {
		return filledSectors(name, raw, 0)
	}
	area, _ := schedule.AreaOf(name)
	if area == AreaJournal && f.Kind != LostEntry && f.Kind != LostEnd && (f.Kind != BadRead || h.hasDamage(name, diskmodel.KindLostWrite, diskmodel.KindMisdirected)) {
		raw = raw[:min(int64(len(raw)), h.sealedEnd(name))]
	}
	if area == AreaJournal && f.Kind == LostEnd { // the head does not know of later growth, see the gaps of package journal
		raw = raw[:min(int64(len(raw)), c.journals.FileBytes)]
	}
	if r := h.unreplicatedAt(name); r != nil {
		raw = raw[:min(int64(len(raw)), r.detectableEnd(name))]
	}
	begin := 0
	if f.Area == AreaTail {
		if begin = int(h.tailOf(name) / sectorBytes * sectorBytes); begin == 0 {
			return nil
		}
	}
	out := filledSectors(name, raw, begin)
	if f.Kind == BadRead && area == AreaJournal {
		next := int64(begin)
		if len(out) > 0 {
			next = out[len(out)-1].off + sectorBytes
		}
		if next < int64(len(raw)) {
			out = append(out, sector{name, next})
		}
	}
	return out
}

// filledSectors returns the sectors of a file that do not contain only zeros.
func filledSectors(name string, raw []byte, begin int) (out []sector) {
	for off := begin; off < len(raw); off += sectorBytes {
		part := raw[off:min(off+sectorBytes, len(raw))]
		if slices.ContainsFunc(part, func(b byte) bool { return b != 0 }) {
			out = append(out, sector{name, int64(off)})
		}
	}
	return out
}

func (h *host) hasDamage(file string, kinds ...diskmodel.DamageKind) bool {
	return slices.ContainsFunc(h.disk.Damaged(), func(d diskmodel.Damage) bool {
		return d.Name == file && slices.Contains(kinds, d.Kind)
	})
}

// beginRot flips one bit in each of several sectors on the disks of the targets.
func (c *Cluster) beginRot(f *Fault, targets []*host) {
	for _, h := range targets {
		for i, p := range c.chooseSectors(f, h) {
			draw := sim.NewRand(c.schedule.Seed, "rot", sim.Mix(uint64(h.id), uint64(f.AtNs), uint64(i)))
			raw, _ := h.disk.ReadRaw(p.file)
			at := p.off + int64(draw.Below(uint64(min(sectorBytes, int64(len(raw))-p.off))))
			if h.disk.Rot(p.file, at, uint(draw.Below(8))) {
				c.damaged(h, p.file, "rot", at)
			}
		}
	}
}

// beginBadRead makes several sectors on the disks of the targets unreadable.
func (c *Cluster) beginBadRead(f *Fault, targets []*host) {
	for _, h := range targets {
		for _, p := range c.chooseSectors(f, h) {
			if h.disk.FailReads(p.file, p.off, sectorBytes) {
				c.damaged(h, p.file, "unreadable", p.off)
			}
		}
	}
}

// beginLostEntry turns the machine off and removes a file's name. The machine is turned off because
// a running process that has the file open would not notice the loss. The next process reads the
// directory again.
func (c *Cluster) beginLostEntry(f *Fault, targets []*host) {
	for _, h := range targets {
		h.down++
		c.countLoss(h.powerLoss(lossModes[f.Mode]))
		if at := c.chooseSectors(f, h); len(at) > 0 && h.disk.LoseEntry(at[0].file) {
			c.damaged(h, at[0].file, "name lost", 0)
		}
	}
}

// beginLostEnd turns the machine off, and cuts a file off at the beginning of one of its sectors.
func (c *Cluster) beginLostEnd(f *Fault, targets []*host) {
	for _, h := range targets {
		h.down++
		c.countLoss(h.powerLoss(lossModes[f.Mode]))
		if at := c.chooseSectors(f, h); len(at) > 0 && h.disk.LoseEnd(at[0].file, at[0].off) {
			c.damaged(h, at[0].file, "end lost", at[0].off)
		}
	}
}

func (c *Cluster) beginMisdirectedWrite(f *Fault, targets []*host) {
	shift := f.Shift
	if shift == 0 {
		shift = 1
	}
	c.armWrite(f, targets, func(h *host, match func(string) bool) { h.disk.MisdirectNextWrite(match, shift*sectorBytes) })
}

func (c *Cluster) beginLostWrite(f *Fault, targets []*host) {
	c.armWrite(f, targets, func(h *host, match func(string) bool) { h.disk.LoseNextWrite(match) })
}

// armWrite makes each target's disk lose or misdirect the next write to a file in the fault's area.
// The parameter `take` prepares one disk for this. Files that the rules in atlas.go protect are
// spared. If the area is the journal, armWrite calls strayJournal instead, which damages an earlier
// write.
func (c *Cluster) armWrite(f *Fault, targets []*host, take func(h *host, match func(name string) bool)) {
	if f.Area == AreaJournal && c.guests == nil {
		c.strayJournal(f, targets)
		return
	}
	for _, h := range targets {
		o := &writeFault{fault: f}
		h.writeFaults = append(h.writeFaults, o)
		take(h, func(name string) bool {
			if o.over || !c.mayStray(f, h, name) {
				return false
			}
			c.damaged(h, name, f.Kind, 0)
			return true
		})
	}
}

// mayStray reports whether the next write to a file may be lost or misdirected.
func (c *Cluster) mayStray(f *Fault, h *host, name string) bool {
	if c.guests != nil {
		return true
	}
	area, _ := schedule.AreaOf(name)
	return c.mayStrike(f, name) && area != AreaJournal && (h.unreplicatedAt(name) == nil || area == AreaIndex) && c.allowsDamage(h, name)
}

// writeFault is a fault that waits for the next write to a disk.
type writeFault struct {
	fault *Fault
	over  bool
}

// endWriteFaults cancels the fault on the targets where no write has triggered it.
func (c *Cluster) endWriteFaults(f *Fault, targets []*host) {
	for _, h := range targets {
		if i := slices.IndexFunc(h.writeFaults, func(o *writeFault) bool { return o.fault == f }); i >= 0 {
			h.writeFaults[i].over = true
			h.writeFaults = slices.Delete(h.writeFaults, i, i+1)
		}
	}
}

// beginLostDisk turns the machine off and replaces its disk with an empty one. The node must not
// start on the empty disk as if it were a new node. It stays out of service until the disk is
// formatted: see Fault.Formatted.
func (c *Cluster) beginLostDisk(f *Fault, targets []*host) {
	for _, h := range targets {
		h.down++
		if h.foreign || !c.allowsDamage(h, "") {
			c.mark(Mark{Kind: MarkDamage, Node: uint64(h.id), Text: fmt.Sprintf("node %d crashes and keeps its disk, because the atlas allows no more damage", h.id)})
			h.crash()
			continue
		}
		c.loseDisk(h, "disk lost")
		h.blank, h.attended = c.guests == nil, f.Formatted
	}
}

// loseDisk turns a machine off, replaces its disk with an empty one, and tells the oracles. The timeline shows `what`.
func (c *Cluster) loseDisk(h *host, what string) {
	c.countLoss(h.powerLoss(lossModes["all"]))
	h.disk.Lose()
	h.disk.Replace()
	h.written, h.old.restored, h.old.unaware = nil, false, false
	c.feed(checker.Event{Kind: checker.EventDiskLost, Node: uint64(h.id)})
	c.damaged(h, "", what, 0)
	c.loseUnreplicated(h)
}

// damaged records that a fault has damaged a file, or the whole disk if name is empty. From then
// on, certain failures of the affected replicas do not count as violations.
func (c *Cluster) damaged(h *host, name, what string, off int64) {
	c.count.damages++
	c.probes.ReachIf(what == "name lost", probes.NameTaken)
	c.probes.ReachIf(what == "disk lost", probes.DiskLost)
	area, group := schedule.AreaOf(name)
	if group != 0 {
		if h.damage.groups == nil {
			h.damage.groups = map[env.GroupID]bool{}
		}
		h.damage.groups[group] = true
	} else {
		h.damage.node = true
	}
	text := fmt.Sprintf("damage on %s: %s", c.names().Of(h.addr()), what)
	switch {
	case area == "" && (c.guests == nil || name == ""):
	case off > 0:
		text += fmt.Sprintf(" in %s at %d", name, off)
	default:
		text += " in " + name
	}
	if n := len(c.strikes); n > 0 && c.strikes[n-1].AtNs == c.k.Now() {
		c.strikes[n-1].Text += " (" + text + ")"
	}
	c.mark(Mark{Kind: MarkDamage, Node: uint64(h.id), Group: uint64(group), Text: text})
}

// strayJournal makes the disk of each target lose or misdirect one write to the journal. A node can
// detect that this write is missing only if something later in the journal proves that the write
// was durable. So strayJournal chooses the newest write that has such a proof. The very last write
// has none, because nothing follows it. If the sectors with the proof may be unreadable,
// strayJournal does not damage the disk.
func (c *Cluster) strayJournal(f *Fault, targets []*host) {
	for _, h := range targets {
		file, at, ok := h.newestProven()
		if !ok || h.foreign || h.proofUnreadable(file, at.Offset+at.Length) || !c.allowsDamage(h, file) {
			continue
		}
		var strayed bool
		if f.Kind == MisdirectedWrite {
			strayed = h.disk.Misdirect(file, at.Offset, at.Offset-max(f.Shift, -f.Shift, 1)*sectorBytes, at.Length)
		} else {
			strayed = h.disk.Stray(file, at.Offset, make([]byte, at.Length), diskmodel.KindLostWrite)
		}
		if strayed {
			c.damaged(h, file, f.Kind, at.Offset)
			c.probes.Reach(probes.JournalStrayed)
		}
	}
}

// proofUnreadable reports whether a node may be unable to read the proof that a journal file was
// durable up to the offset `end`. If a later journal file is durable, that file is the proof, and
// the result is false. If there is no such file, the proof is whatever was written after `end` in
// the same file. The result is then true if any bytes after `end` are unreadable.
func (h *host) proofUnreadable(file string, end int64) bool {
	return !h.hasDurableAfter(file) && slices.ContainsFunc(h.disk.Damaged(), func(d diskmodel.Damage) bool {
		return d.Name == file && d.Kind == diskmodel.KindUnreadable && d.Off+d.N > end
	})
}

// newestProven returns the newest batch of the journal that is proven to have been durable, with its
// file. See sealedEnd for the proof.
func (h *host) newestProven() (file string, batch journal.Item, ok bool) {
	for _, name := range slices.Backward(h.disk.Files()) {
		if area, _ := schedule.AreaOf(name); area != AreaJournal {
			continue
		}
		raw, _ := h.disk.ReadRaw(name)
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
