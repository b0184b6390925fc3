package judge

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/checker/excuse"
	"github.com/lockstep-log/lockstep/engine/wal"
	"github.com/lockstep-log/lockstep/sim/cluster/clients"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

var segmentsCompacted = excuse.Declare(excuse.Excuse{
	Name: "segments-compacted", Oracles: []string{OracleLogState},
	When: "a segment ends early in a run that compacts, which has further reasons for that", Until: excuse.EndOfRun,
})

// judgeSegments is called at each checkpoint. It checks where the segments of a log end, which the model of the log does
// not know. A segment ends when the next batch does not fit, or when all records are deleted.
func (c *Logs) judgeSegments(p *view.Process, g *view.Group) {
	if p.Node == nil {
		return
	}
	f := c.found
	log, ok := p.Node.Log(g.ID)
	if !ok || f.Excuses(OracleLogState, segmentsCompacted, c.Schedule.Workload.Compacted()) || f.Excuses(OracleLogState, dataDamaged, p.Host.Damage.Lasts(g.ID)) ||
		f.Excuses(OracleLogState, adminTopic, strings.HasPrefix(g.Part.Topic, clients.AdminTopics)) {
		return
	}
	limit := log.Settings().SegmentBytes
	for _, f := range c.Begun() {
		if f.Kind == schedule.AlterTopic && f.Bytes > 0 {
			limit = min(limit, f.Bytes, c.Config(1).Log.SegmentBytes)
		}
	}
	if all := log.Segments(); len(all) > 1 {
		c.ruleLog(OracleLogState, g, p.Host.ID, "its segments", earlyEnd(all, limit, c.groups.of(g).trims))
	}
}

// earlyEnd describes a segment that has ended although the whole next one would have fitted into it, or returns "".
func earlyEnd(all []wal.SegmentInfo, limit int64, trims []int64) string {
	for i := 1; i < len(all); i++ {
		if s := all[i-1]; s.Bytes+all[i].Bytes <= limit && !slices.Contains(trims, s.End) {
			return fmt.Sprintf("one ends at offset %d with %d of %d bytes, although the next one has only %d", s.End, s.Bytes, limit, all[i].Bytes)
		}
	}
	return ""
}
