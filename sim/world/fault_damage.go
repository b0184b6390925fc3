package world

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

func init() {
	kinds[schedule.BadRead] = Kind{Begin: beginBadRead}
	kinds[schedule.Rot] = Kind{Begin: beginRot}
	kinds[schedule.MisdirectedWrite] = healed(beginMisdirectedWrite, endWriteFaults)
	kinds[schedule.LostWrite] = healed(beginLostWrite, endWriteFaults)
	kinds[schedule.LostEntry] = healed(beginLostEntry, release)
	kinds[schedule.LostEnd] = healed(beginLostEnd, release)
	kinds[schedule.LostDisk] = healed(beginLostDisk, release)
}

// SectorBytes is the unit of damage to a disk.
const SectorBytes = 512

// Sector is a sector of a file.
type Sector struct {
	File string
	Off  int64
	End  int64 // if it is not 0, no bit may flip from this offset on
}

// Atlas says where faults may damage disks. A guest that tolerates only some damage has its own.
type Atlas interface {
	// Covers reports whether a file is among those that a fault selects.
	Covers(f *schedule.Fault, file string) bool
	// Sectors returns the sectors of a file that a fault may damage.
	Sectors(f *schedule.Fault, m *Machine, file string) []Sector
	// Allows reports whether a file may be damaged now. An empty name means the whole disk.
	Allows(m *Machine, file string) bool
	// MayStray reports whether the next write to a file may be lost or misdirected.
	MayStray(f *schedule.Fault, m *Machine, file string) bool
	// Earlier reports whether a fault strikes a write that was made before, and not the next one. It returns that
	// write, which has no file if none may be struck.
	Earlier(f *schedule.Fault, m *Machine) (write Extent, earlier bool)
}

// Extent is a range of bytes in a file.
type Extent struct {
	File   string
	Off, N int64
}

// anywhere is the Atlas that allows all damage.
type anywhere struct{}

func (anywhere) Covers(*schedule.Fault, string) bool             { return true }
func (anywhere) Allows(*Machine, string) bool                    { return true }
func (anywhere) MayStray(*schedule.Fault, *Machine, string) bool { return true }

func (anywhere) Earlier(*schedule.Fault, *Machine) (Extent, bool) { return Extent{}, false }

func (anywhere) Sectors(_ *schedule.Fault, m *Machine, file string) []Sector {
	raw, _ := m.disk.ReadRaw(file)
	return FilledSectors(file, raw, 0)
}

// FilledSectors returns the sectors of a file that do not contain only zeros.
func FilledSectors(name string, raw []byte, begin int) (out []Sector) {
	for off := begin; off < len(raw); off += SectorBytes {
		part := raw[off:min(off+SectorBytes, len(raw))]
		if slices.ContainsFunc(part, func(b byte) bool { return b != 0 }) {
			out = append(out, Sector{File: name, Off: int64(off)})
		}
	}
	return out
}

// chooseSectors returns random sectors of the machine's disk for a fault to damage. They are all in
// one file, and the atlas says which sectors of a file are possible. The result is nil if
// no file has such sectors, or if the atlas forbids the damage.
func (w *World) chooseSectors(f *schedule.Fault, m *Machine) []Sector {
	if m.foreign {
		return nil // do not damage this disk: a swap has taken it from another machine
	}
	draw := sim.NewRand(w.Schedule.Seed, "damage", sim.Mix(uint64(m.ID), uint64(f.AtNs)))
	files := slices.DeleteFunc(m.disk.Files(), func(name string) bool { return !w.Rules.Atlas.Covers(f, name) })
	for len(files) > 0 {
		i := pickFile(f, files, draw)
		name := files[i]
		if sectors := w.Rules.Atlas.Sectors(f, m, name); len(sectors) > 0 && w.Rules.Atlas.Allows(m, name) {
			draw.Shuffle(len(sectors), func(i, k int) { sectors[i], sectors[k] = sectors[k], sectors[i] })
			return sectors[:min(max(f.Sectors, 1), len(sectors))]
		}
		files = slices.Delete(files, i, i+1)
	}
	return nil
}

// pickFile returns the index of the file that a fault tries next. With schedule.AreaAnyKind, the one manifest is as likely
// as all of a thousand segments together.
func pickFile(f *schedule.Fault, files []string, draw *sim.Rand) int {
	if f.Area != schedule.AreaAnyKind {
		return draw.Pick(len(files))
	}
	var kinds []string
	members := map[string][]int{}
	for i, name := range files {
		kind := kindOfFile(name)
		if members[kind] == nil {
			kinds = append(kinds, kind)
		}
		members[kind] = append(members[kind], i)
	}
	chosen := members[kinds[draw.Pick(len(kinds))]]
	return chosen[draw.Pick(len(chosen))]
}

// numbered matches the name of a folder that has a digit, and such a word in the name of a file.
var numbered = regexp.MustCompile(`[^/]*\d[^/]*/|[[:alnum:]]*\d[[:alnum:]]*`)

// kindOfFile returns what the names of files with the same purpose have in common, such as "db/##.log" for
// "db/shard-7/000012.log".
func kindOfFile(name string) string { return numbered.ReplaceAllString(name, "#") }

// rotten reports whether a byte of a file has a flipped bit.
func rotten(m *Machine, file string, at int64) bool {
	return slices.ContainsFunc(m.disk.Damaged(), func(d diskmodel.Damage) bool {
		return d.Kind == diskmodel.KindRot && d.Name == file && d.Off <= at && at < d.Off+d.N
	})
}

// beginRot flips one bit in each of several sectors on the disks of the targets.
func beginRot(w *World, f *schedule.Fault, targets []*Machine) {
	for _, m := range targets {
		for i, p := range w.chooseSectors(f, m) {
			draw := sim.NewRand(w.Schedule.Seed, "rot", sim.Mix(uint64(m.ID), uint64(f.AtNs), uint64(i)))
			raw, _ := m.disk.ReadRaw(p.File)
			at := p.Off + int64(draw.Below(uint64(min(SectorBytes, int64(len(raw))-p.Off))))
			if p.End > 0 {
				at = min(at, p.End-1)
			}
			// A second flip could undo the first, after a program has rightly reported the damage.
			if !rotten(m, p.File, at) && m.disk.Rot(p.File, at, uint(draw.Below(8))) {
				w.Damaged(m, p.File, "rot", at)
			}
		}
	}
}

// beginBadRead makes several sectors on the disks of the targets unreadable.
func beginBadRead(w *World, f *schedule.Fault, targets []*Machine) {
	for _, m := range targets {
		for _, p := range w.chooseSectors(f, m) {
			if m.disk.FailReads(p.File, p.Off, SectorBytes) {
				w.Damaged(m, p.File, "unreadable", p.Off)
			}
		}
	}
}

// beginLostEntry turns the machine off and removes a file's name. The machine is turned off because
// a running process that has the file open would not notice the loss. The next process reads the
// directory again.
func beginLostEntry(w *World, f *schedule.Fault, targets []*Machine) {
	for _, m := range targets {
		m.down++
		m.PowerLossBy(f)
		if at := w.chooseSectors(f, m); len(at) > 0 && m.disk.LoseEntry(at[0].File) {
			w.Damaged(m, at[0].File, "name lost", 0)
		}
	}
}

// beginLostEnd turns the machine off, and cuts a file off at the beginning of one of its sectors.
func beginLostEnd(w *World, f *schedule.Fault, targets []*Machine) {
	for _, m := range targets {
		m.down++
		m.PowerLossBy(f)
		if at := w.chooseSectors(f, m); len(at) > 0 && m.disk.LoseEnd(at[0].File, at[0].Off) {
			w.Damaged(m, at[0].File, "end lost", at[0].Off)
		}
	}
}

func beginMisdirectedWrite(w *World, f *schedule.Fault, targets []*Machine) {
	shift := cmp.Or(f.Shift, 1) * SectorBytes
	w.strayWrite(f, targets,
		func(d *diskmodel.Disk, e Extent) bool {
			return d.Misdirect(e.File, e.Off, e.Off-max(shift, -shift), e.N)
		},
		func(d *diskmodel.Disk, match func(string) bool) { d.MisdirectNextWrite(match, shift) })
}

func beginLostWrite(w *World, f *schedule.Fault, targets []*Machine) {
	w.strayWrite(f, targets,
		func(d *diskmodel.Disk, e Extent) bool {
			return d.Stray(e.File, e.Off, make([]byte, e.N), diskmodel.KindLostWrite)
		},
		(*diskmodel.Disk).LoseNextWrite)
}

// strayWrite makes each target's disk lose or misdirect a write. The function `earlier` does so with one that was made
// before, if the atlas asks for that. Otherwise `next` prepares the disk for the next write that the atlas does not spare.
func (w *World) strayWrite(f *schedule.Fault, targets []*Machine, earlier func(*diskmodel.Disk, Extent) bool, next func(d *diskmodel.Disk, match func(name string) bool)) {
	for _, m := range targets {
		if write, is := w.Rules.Atlas.Earlier(f, m); is {
			if write.File != "" && earlier(m.disk, write) {
				w.Damaged(m, write.File, f.Kind, write.Off)
			}
			continue
		}
		o := &writeFault{fault: f}
		if f.Area == schedule.AreaAnyKind {
			draw := sim.NewRand(w.Schedule.Seed, "stray write", sim.Mix(uint64(m.ID), uint64(f.AtNs)))
			o.kindsToSpare = draw.Pick(1 << draw.Below(3))
		}
		m.writeFaults = append(m.writeFaults, o)
		next(m.disk, func(name string) bool {
			if o.over || o.spares(name) || !w.Rules.Atlas.MayStray(f, m, name) {
				return false
			}
			w.Damaged(m, name, f.Kind, 0)
			return true
		})
	}
}

// writeFault is a fault that waits for the next write to a disk.
type writeFault struct {
	fault *schedule.Fault
	over  bool

	// The fault waits for a write to another kind of file than the first ones, so that it does not always hit the log.
	kindsToSpare int
	spared       []string
}

// spares counts a write to a file, and reports whether the fault lets it pass.
func (o *writeFault) spares(name string) bool {
	kind := kindOfFile(name)
	if len(o.spared) < o.kindsToSpare && !slices.Contains(o.spared, kind) {
		o.spared = append(o.spared, kind)
	}
	return slices.Contains(o.spared, kind)
}

// endWriteFaults cancels the fault on the targets where no write has triggered it.
func endWriteFaults(_ *World, f *schedule.Fault, targets []*Machine) {
	for _, m := range targets {
		if i := slices.IndexFunc(m.writeFaults, func(o *writeFault) bool { return o.fault == f }); i >= 0 {
			m.writeFaults[i].over = true
			m.writeFaults = slices.Delete(m.writeFaults, i, i+1)
		}
	}
}

// beginLostDisk turns the machine off and replaces its disk with an empty one.
func beginLostDisk(w *World, f *schedule.Fault, targets []*Machine) {
	for _, m := range targets {
		m.down++
		if m.foreign || !w.Rules.Atlas.Allows(m, "") {
			w.Mark(timeline.Mark{Kind: timeline.MarkDamage, Node: uint64(m.ID), Text: fmt.Sprintf("node %d crashes and keeps its disk, because the atlas allows no more damage", m.ID)})
			m.Crash()
			continue
		}
		w.LoseDisk(m, f, "disk lost")
	}
}

// LoseDisk turns a machine off, and replaces its disk with an empty one. The timeline shows `what`.
func (w *World) LoseDisk(m *Machine, f *schedule.Fault, what string) {
	m.PowerLoss("all")
	m.disk.Lose()
	m.disk.Replace()
	w.Watch.DiskLost(m, f)
	w.Damaged(m, "", what, 0)
}

// Damaged records that a fault has damaged a file, or the whole disk if name is empty.
func (w *World) Damaged(m *Machine, name, what string, off int64) {
	w.count.damages++
	text := fmt.Sprintf("damage on %s: %s", w.Load.Names().Of(m.Addr()), what)
	switch {
	case name == "":
	case off > 0:
		text += fmt.Sprintf(" in %s at %d", name, off)
	default:
		text += " in " + name
	}
	if n := len(w.strikes); n > 0 && w.strikes[n-1].AtNs == w.Now() {
		w.strikes[n-1].Text += " (" + text + ")"
	}
	mark := timeline.Mark{Kind: timeline.MarkDamage, Node: uint64(m.ID), Text: text}
	if name != "" {
		mark.File = "/" + name
	}
	w.Watch.Damaged(m, name, what, &mark)
	w.Mark(mark)
}
