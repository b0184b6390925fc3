package perfetto

import (
	"fmt"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/sim/tools/story"
)

// disks draws the operations of all disks. An operation is drawn from the time at which its disk
// begins to execute it. The counter "disk queue" also includes the operations that wait for earlier
// ones on the same file.
func (d *drawing) disks() {
	var queue crowd
	for i := range d.story.DiskOps {
		op := &d.story.DiskOps[i]
		t := d.free(d.node(op.Node), "disk", rankDisk, op.BegunNs, op.AtNs)
		d.slice(t, slice{name: diskText(op), category: "disk", fromNs: op.BegunNs, toNs: op.AtNs, bad: op.Error != ""})
		queue.lasts(op.Node, op.RequestedNs, op.AtNs)
	}
	d.crowd(&queue, "disk queue", "operations")
}

func diskText(op *story.DiskOp) string {
	text := fmt.Sprintf("%v %s", op.Kind, op.File)
	switch op.Kind {
	case diskmodel.StepWrite:
		text += fmt.Sprintf(": %d bytes at %d", op.Bytes, op.Off)
	case diskmodel.StepTruncate:
		text += fmt.Sprintf(" to %d bytes", op.Off)
	case diskmodel.StepSync:
		text += fmt.Sprintf(": %d bytes", op.Bytes)
	default: // the other operations have no parameters besides the file
	}
	if op.Error != "" {
		text += " fails: " + op.Error
	}
	return text
}
