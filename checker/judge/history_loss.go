package judge

import (
	"slices"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim"
)

// diskLoss is the loss of an unreplicated log with its disk.
type diskLoss struct {
	atNs  sim.Time
	start int64 // the records below this offset had been deleted before
}

// ExcusedLoss counts the acknowledged records that the logs lack, and that the oracle lost-write excuses because of a
// fault. It leaves out what retention, compaction or the deletion of a topic may have removed. The result `single` is the
// part of them that was in unreplicated partitions.
func (c *Logs) ExcusedLoss(ops []checker.Op, logs []checker.Log, abandoned func(topic string) bool) (lost, single int) {
	for i := range logs {
		log := &logs[i]
		if abandoned(log.Topic) {
			continue
		}
		records := c.excusedIn(log, ops)
		if lost += records; c.unreplicatedOf(log.Topic, log.Partition) != nil {
			single += records
		}
	}
	return lost, single
}

func (c *Logs) excusedIn(log *checker.Log, ops []checker.Op) (lost int) {
	start := max(log.StartOffset, log.CompactedTo)
	var losses []diskLoss
	if g := c.unreplicatedOf(log.Topic, log.Partition); g != nil {
		losses = c.groups.of(g).losses
		start = max(start, c.groups.of(g).start) // a log that does not serve has not told its start
	}
	if len(losses) == 0 && len(log.Unread) == 0 && c.TakenNs == 0 && c.Believed.HeardNs == 0 {
		return 0
	}
	kept := make(map[string]bool, len(log.Records))
	for _, r := range log.Records {
		kept[r.Value] = true
	}
	for i := range ops {
		o := &ops[i]
		if o.Kind != checker.Produce || o.Outcome != checker.OK || o.Topic != log.Topic || o.Partition != log.Partition {
			continue
		}
		from := start
		excused := c.mayBeForgotten(o)
		if at := slices.IndexFunc(losses, func(l diskLoss) bool { return o.CallNs <= l.atNs }); at >= 0 {
			from = losses[at].start
			excused = true
		}
		for k, value := range o.Values {
			offset := o.Offset + int64(k)
			reported := slices.ContainsFunc(log.Unread, func(u checker.OffsetRange) bool { return u.Base <= offset && offset < u.End })
			if (excused || reported) && offset >= from && !kept[value] {
				lost++
			}
		}
	}
	return lost
}

// mayBeForgotten reports whether a takeover or an old copy of a disk excuses the loss of an acknowledged produce.
func (c *Logs) mayBeForgotten(o *checker.Op) bool {
	takenOver := c.TakenNs != 0 && o.CallNs <= c.TakenNs && c.Schedule.MinISR < c.Schedule.Replication
	return takenOver || (c.Believed.HeardNs != 0 && o.ReturnNs >= c.Believed.CopiedNs)
}
