package diskmodel

import (
	"cmp"
	"slices"
	"strings"
)

// DamageKind is a kind of Damage.
type DamageKind uint8

// The kinds of Damage.
const (
	KindRot        DamageKind = iota + 1 // bits that flipped on the medium
	KindUnreadable                       // bytes whose reads fail
	// KindMisdirected means wrong bytes at the intended or at the actual place of a misdirected
	// write.
	KindMisdirected
	KindLostWrite // old bytes, because a write never reached the medium
	KindLostEntry // the name of the file is lost; Off and N are 0
	KindLostEnd   // bytes that were cut off the file, and not written again
	damageKinds
)

// String names the kind.
func (k DamageKind) String() string {
	if k == 0 || k >= damageKinds {
		return "damage?"
	}
	return [...]string{"", "rot", "unreadable", "misdirected", "lost write", "lost entry", "lost end"}[k]
}

// Damage is a damaged range of a file, N bytes at Off. The first and the last byte of it are wrong;
// bytes in between may be right.
type Damage struct {
	Name   string
	Off, N int64
	Kind   DamageKind
}

func (a Damage) compare(b Damage) int {
	return cmp.Or(strings.Compare(a.Name, b.Name), cmp.Compare(a.Off, b.Off), cmp.Compare(a.Kind, b.Kind))
}

// Damaged lists the damage of all files, ordered by name and offset. A file whose directory entry
// was lost through LoseEntry is still listed, under its old name. Files that a process has removed
// or replaced are omitted. The list includes damage that is hidden by unsynced bytes in the page
// cache. If the whole device is lost, the list is empty.
func (d *Disk) Damaged() []Damage {
	var out []Damage
	if d.lost {
		return nil
	}
	for _, n := range d.files {
		if !n.named().at.set() {
			continue
		}
		if n.entryLost && n.at.set() {
			out = append(out, Damage{Name: n.name, Kind: KindLostEntry})
		}
		for _, link := range n.links {
			if link.entryLost && link.at.set() {
				out = append(out, Damage{Name: link.name, Kind: KindLostEntry})
			}
		}
		if n.overlay != nil {
			out = n.damages(out)
		}
	}
	slices.SortStableFunc(out, Damage.compare)
	return out
}

// Straying lists the files with a lost or misdirected write that is still in the page cache. Damaged shows such
// a write only after it has left the cache.
func (d *Disk) Straying() (names []string) {
	for _, n := range d.files {
		if n.named().at.set() && slices.ContainsFunc(n.changes, func(c change) bool { return c.fate != fateNone }) {
			names = append(names, n.path())
		}
	}
	return names
}

// Hidden reports whether unsynced bytes in the page cache cover all of a damaged range, so that the
// next sync of the file repairs it.
func (d *Disk) Hidden(at Damage) bool {
	file := d.file(at.Name)
	if file == nil || at.N == 0 {
		return false
	}
	shown := extents{{at.Off, at.Off + at.N}}
	for i := range file.changes {
		if file.changes[i].fate == fateNone {
			shown = shown.without(file.changes[i].covers())
		}
	}
	return len(shown) == 0
}

// Masked reports whether bytes whose sync has failed cover all of a damaged range. No read meets the damage while they
// stay in the page cache, and no later sync repairs it.
func Masked(d *Disk, at Damage) bool {
	file := d.file(at.Name)
	if file == nil || at.N == 0 {
		return false
	}
	shown := extents{{at.Off, at.Off + at.N}}
	for _, e := range file.unwritten {
		shown = shown.without(e.off, e.end)
	}
	return len(shown) == 0
}

// Intact reports whether a file has all of the bytes [off, off+n), and none of them is damaged. The
// bytes [off, off+n) need not be durable. Damage to them counts even if newer, unsynced bytes in
// the page cache hide the damage.
func (d *Disk) Intact(name string, off, n int64) bool {
	file := d.file(name)
	if file == nil || off < 0 || n < 0 || off > file.cache.size-n {
		return false
	}
	return file.overlay == nil || file.overlay.intact(off, off+n)
}

// file returns the file that a process sees under a name, or nil.
func (d *Disk) file(name string) *node {
	n := d.lookup(checkName(name))
	if d.lost || n == nil || n.dir != nil {
		return nil
	}
	return n
}

// Rot flips one bit of a file on the medium. Reads return the flipped bit at once, unless the page
// cache has an unsynced byte at the same offset. Rot returns false if the file has no byte at this
// offset on the medium.
func (d *Disk) Rot(name string, off int64, bit uint) bool {
	n := d.file(name)
	if n == nil || off < 0 || off >= n.mediumSize() {
		return false
	}
	n.laid().flip(off, 1<<(bit%8))
	d.stats.RottenBits++
	d.recordFault(opRot, n.id, uint64(off), int(bit%8))
	return true
}

// Stray damages a file: it replaces the bytes at `off` on the medium by p. With KindLostWrite, it
// models a write that was lost some time ago, and p is the older content. With KindMisdirected, it
// models a write that went to the wrong place. Such a write damages two places, and Stray changes only
// one of them, so call Misdirect to damage both. If the file on the medium ends before off+len(p),
// Stray changes nothing and returns false.
func (d *Disk) Stray(name string, off int64, p []byte, kind DamageKind) bool {
	n := d.file(name)
	if n == nil || off < 0 || len(p) == 0 || off > n.mediumSize()-int64(len(p)) {
		return false
	}
	meant := make([]byte, len(p))
	n.durable.read(meant, off)
	n.laid().written(off, off+int64(len(p)))
	n.overlay.cover(off, difference(p, meant), kind)
	d.recordFault(opStray, n.id, uint64(off), len(p))
	return true
}

// Misdirect damages a file as if the device had written n bytes to the wrong place some time ago.
// Misdirect copies the n bytes at the offset `off` to the offset `to`, where they do not belong.
// The bytes at `off` become zeros, except where the two places overlap. If `to` is negative,
// nothing is copied, as if the write had missed the file. If the file on the medium ends before
// off+n, Misdirect changes nothing and returns false.
func (d *Disk) Misdirect(name string, off, to, n int64) bool {
	wrote, ok := d.ReadRaw(name)
	if !ok || off < 0 || n <= 0 || off > int64(len(wrote))-n || !d.Stray(name, off, make([]byte, n), KindMisdirected) {
		return false
	}
	d.Stray(name, to, wrote[off:off+n], KindMisdirected)
	return true
}

// LoseEnd cuts a file off at the given size, as a check of the file system or an interrupted copy may do. It returns
// false if the file is not longer than that, or has unsynced changes.
func (d *Disk) LoseEnd(name string, size int64) bool {
	n := d.file(name)
	if n == nil || size < 0 || size >= n.durable.size || len(n.changes) > 0 || n.diverged {
		return false
	}
	o, end := n.laid(), n.durable.size
	missing := o.missing.with(size, end)
	o.written(size, end)
	o.missing = missing
	n.cache.truncate(size, &n.durable, &d.pages)
	n.durable.become(&n.cache, &d.pages)
	d.recordFault(opLoseEnd, n.id, uint64(size), int(end-size))
	return true
}

// FailReads makes the bytes [off, off+n) of the medium unreadable. Reads that need any of them fail
// with env.ErrIO, until the bytes are written again or LiftFaults is called. It returns false if
// the medium has none of these bytes.
func (d *Disk) FailReads(name string, off, n int64) bool {
	file := d.file(name)
	if file == nil || off < 0 || n <= 0 || off >= file.mediumSize() {
		return false
	}
	end := off + min(n, file.mediumSize()-off)
	o := file.laid()
	o.unreadable = o.unreadable.with(off, end)
	d.recordFault(opFailReads, file.id, uint64(off), int(end-off))
	return true
}
