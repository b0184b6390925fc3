package judge

import (
	"fmt"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/excuse"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// HonestDamage is the oracle for reports of damaged files. Operators replace a disk if a node
// finds damage on it again and again. So a node may only report damage to a file if a fault has
// damaged the journal or a file of the same group, or if the disk has returned an error. After a
// crash or a power loss, a node must be able to distinguish unfinished writes from damage.
const HonestDamage = "honest-damage"

var _ = checker.Declare(checker.Oracle{
	Name: HonestDamage, About: "a node reports a file as damaged only if a fault has damaged its disk, or the disk has returned an error",
	Meaning: "A node reported damage on a good disk.",
})

var diskFailedEarlier = excuse.Declare(excuse.Excuse{
	Name: "disk-failed-earlier", Oracles: []string{HonestDamage},
	When: "the file is no part of the journal, and a read, a write or a sync has failed in any process", Until: "the disk is replaced",
})

// judgeDamageReport is called when a node reports that a file is damaged.
func (c *Events) judgeDamageReport(h *view.Host, e *env.Event) {
	// The journal distinguishes bytes that an earlier process failed to sync from damage. A segment is still good if the
	// disk was only full, but a checkpoint may then be incomplete.
	area, _ := schedule.AreaOf(e.File)
	g := e.Group
	if area == schedule.AreaJournal {
		g = 0 // the damaged records of a replica may outlast it
	}
	if !c.maySeeDamage(h, g, area != schedule.AreaSegment, area != schedule.AreaJournal) {
		c.found.Rule(HonestDamage, fmt.Sprintf("node %d reports damage in %s at %d, but its disk is good: %s", h.ID, e.File, e.Offset, e.Text))
	}
}

// foundNoDamage is called when a node has verified files, in a recovery or a scrub. A false alarm would have come then.
func (c *Events) foundNoDamage(h *view.Host, g env.GroupID) {
	if !c.maySeeDamage(h, g, true, true) {
		c.found.Count(HonestDamage, 1)
	}
}

// maySeeDamage reports whether a fault excuses a report of damage in a group. The last two parameters say whether the
// file can suffer from any error of the present process, and from a failure of the disk in any process.
func (c *Events) maySeeDamage(h *view.Host, g env.GroupID, byErrors, byFailures bool) bool {
	f, disk := c.found, h.Disk().Stats()
	return f.Excuses(HonestDamage, dataDamaged, h.Damage.Lasts(g)) || f.Excuses(HonestDamage, foreignDisk, h.Foreign()) ||
		f.Excuses(HonestDamage, diskErred, byErrors && h.Refused()) ||
		f.Excuses(HonestDamage, diskFailedEarlier, byFailures && disk.ReadErrors+disk.DeviceErrors+disk.FailedSyncs > 0)
}
