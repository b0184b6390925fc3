package view

import "github.com/lockstep-log/lockstep/engine/env"

// Damage says which replicas on a host faults have damaged. The fault atlas asks what was ever damaged, and excuses
// ask whether the damage lasts. See the comment of package sim/cluster, "What damage excuses".
type Damage struct {
	Node   bool // the journal or the whole disk was damaged, which affects every replica on it
	Groups map[env.GroupID]bool

	repaired map[env.GroupID]bool // 0 stands for the journal
}

// Add records damage to the files of a group, or with 0 to the journal or the whole disk.
func (d *Damage) Add(id env.GroupID) {
	if id == 0 {
		d.Node = true
		clear(d.repaired)
		return
	}
	if d.Groups == nil {
		d.Groups = map[env.GroupID]bool{}
	}
	d.Groups[id] = true
	delete(d.repaired, id)
}

// SetRepaired records whether the replica of a group is repaired or replaced. The id 0 stands for the journal,
// and for all replicas that have no other damage.
func (d *Damage) SetRepaired(id env.GroupID, repaired bool) {
	if d.repaired == nil {
		d.repaired = map[env.GroupID]bool{}
	}
	d.repaired[id] = repaired
}

// Affects reports whether the host's replica of a group may ever have lost data.
func (d *Damage) Affects(id env.GroupID) bool { return d.Node || d.Groups[id] }

// Any reports whether anything was ever destroyed.
func (d *Damage) Any() bool { return d.Node || len(d.Groups) > 0 }

// Lasts reports whether damage affects the host's replica of a group, which was not repaired or replaced since.
func (d *Damage) Lasts(id env.GroupID) bool {
	return (d.Groups[id] || d.LastsInJournal()) && !d.repaired[id]
}

// LastsInFiles is like Lasts, but only for a replica whose own files were damaged.
func (d *Damage) LastsInFiles(id env.GroupID) bool { return d.Groups[id] && !d.repaired[id] }

// LastsInJournal reports whether the node has not yet recovered from damage to its journal or its whole disk.
func (d *Damage) LastsInJournal() bool { return d.Node && !d.repaired[0] }

// LastsAnywhere reports whether any damage lasts.
func (d *Damage) LastsAnywhere() bool {
	for id := range d.Groups { //lockstep:unordered any of them gives the same result
		if !d.repaired[id] {
			return true
		}
	}
	return d.LastsInJournal()
}
