package clients

import (
	"encoding/binary"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/client"
)

// beyondEnd is added to the end of a log to get an offset that the log never reaches. A request to
// delete records up to this offset must be refused.
const beyondEnd = int64(1) << 40

// deleteRecords sends a request to delete the oldest records. The new log start offset is usually a
// random one below the end of the log, so that slower readers may find their next offset deleted.
// Sometimes it is the end of the log, and sometimes an offset that must be refused.
func (c *logClient) deleteRecords(part int, then func()) {
	at := c.begin(checker.DeleteRecords, part)
	p := &c.load.parts[part]
	offset := c.deletion(part)
	c.load.ops[at].Offset = offset
	c.api.DeleteRecords(p.Topic, p.Partition, offset, time.Duration(c.load.spec.DeadlineNs), func(r client.DeleteRecordsResult) {
		op := &c.load.ops[at]
		op.LogStart = max(r.LogStart, 0)
		c.cursors[part] = max(c.cursors[part], op.LogStart)
		c.end(at, r.Outcome, binary.LittleEndian.AppendUint64(nil, uint64(op.LogStart)))
		then()
	})
}

// deletion chooses the new log start offset at random.
func (c *logClient) deletion(part int) int64 {
	end := c.ends[part]
	switch c.draw.Pick(16) {
	case 0:
		return engine.AllRecords
	case 1:
		return end + beyondEnd
	case 2:
		return end
	default:
		return c.draw.Between(0, end)
	}
}
