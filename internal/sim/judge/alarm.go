package judge

import (
	"fmt"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/internal/sim/schedule"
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

// FalseAlarm returns what is wrong with an EventDamaged, or "". The result depends on whether a fault has
// damaged the journal or a file of the same group, and on whether the disk has returned an error to this
// process (refused).
func FalseAlarm(node env.NodeID, e *env.Event, disk diskmodel.Stats, damaged, refused bool) string {
	failed := disk.ReadErrors+disk.DeviceErrors+disk.FailedSyncs > 0 // in this process or an earlier one
	switch area, _ := schedule.AreaOf(e.File); area {
	case schedule.AreaJournal: // it distinguishes bytes that an earlier process failed to sync from damage
	case schedule.AreaSegment: // it is still good if the disk was only full
		refused = failed
	default: // a checkpoint may be incomplete if the disk was full
		refused = refused || failed
	}
	if damaged || refused {
		return ""
	}
	return fmt.Sprintf("node %d reports damage in %s at %d, but its disk is good: %s", node, e.File, e.Offset, e.Text)
}
