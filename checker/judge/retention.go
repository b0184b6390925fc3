package judge

import (
	"fmt"
	"math"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/excuse"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/wal"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/world"
)

// HonestTimestamps is the oracle for records whose timestamps are the true time. The cluster must
// accept these records, even if the clocks of a minority of the nodes are wrong by any amount.
const HonestTimestamps = "honest-timestamps"

var _ = checker.Declare(checker.Oracle{
	Name: HonestTimestamps, About: "no record with a correct timestamp is refused because of it",
	Meaning: "A record with a correct timestamp was refused because of it.",
})

var (
	sizeLimitToo = excuse.Declare(excuse.Excuse{
		Name: "size-limit-too", Oracles: []string{checker.Retention},
		When: "records are deleted for their age in a log that also has a size limit, which may take younger ones with them", Until: "the limit is removed",
	})
	timestampsUnknown = excuse.Declare(excuse.Excuse{
		Name: "timestamps-unknown", Oracles: []string{checker.Retention},
		When: "deleted records have old timestamps or none, so the time of their produce does not show their age", Until: excuse.EndOfRun,
	})
	settingsUnknown = excuse.Declare(excuse.Excuse{
		Name: "settings-unknown", Oracles: []string{checker.Retention},
		When: "a node deletes records of a partition with a single copy that its metadata lacks", Until: "it has newer metadata",
	})
)

// Retention has the oracles for the timestamps of records, and for decisions to delete records.
type Retention struct{ *Judge }

// expires is called when a leader decides to delete the oldest records of a log. If the leader
// deletes them because of their age, the method judges the decision, and records it for the oracles.
func (c *Retention) expires(p *view.Process, g *view.Group, e *env.Event) {
	set := wal.Settings{RetentionBytes: g.Part.RetentionBytes, RetentionMs: g.Part.RetentionMs}
	if log, ok := p.Node.Log(g.ID); ok {
		set = log.Settings() // the settings of a topic can change
	} else if c.Schedule.Managed {
		set.RetentionBytes, _ = settingOn(p, g, metadata.RetentionBytes)
		if set.RetentionMs, ok = settingOn(p, g, metadata.RetentionMs); c.found.Excuses(checker.Retention, settingsUnknown, !ok) {
			return
		}
	}
	if e.Text == wal.TrimBySize {
		c.keepsEnough(p, g, e.Offset, set.RetentionBytes)
	}
	if e.Text != wal.TrimByTime || c.found.Excuses(checker.Retention, sizeLimitToo, set.RetentionBytes > 0) {
		return
	}
	c.Clocks.LookAtClocks()
	now := c.Now()
	wrongNs := c.Clocks.majority.countsNs
	if !c.found.Excuses(checker.Retention, continuedAlone, c.model(g).ended) && c.model(g).Partition != nil {
		c.oldEnough(p, g, e.Offset, set.RetentionMs, wrongNs)
	}
	if c.found.Excuses(checker.Retention, timestampsUnknown, c.Schedule.Workload.AgeNs > 0) {
		return
	}
	// Some records get the time of their leader, which may have been behind, so they seem older than they are.
	if c.Schedule.Workload.CarelessPPM > 0 || c.Schedule.TopicSettings["message.timestamp.type"] == "LogAppendTime" {
		c.Clocks.lookAtStamps()
		wrongNs += max(c.Clocks.majority.behindNs, c.Clocks.majority.staleNs)
	}
	c.Logs.groups.of(g).expired = append(c.Logs.groups.of(g).expired, checker.Expiry{
		AtNs: now, Offset: e.Offset, BeforeNs: now - set.RetentionMs*million + wrongNs + c.Clocks.slackNs(),
	})
}

// oldEnough checks by the model of a log that the records below an offset are older than keepsMs.
func (c *Retention) oldEnough(p *view.Process, g *view.Group, below, keepsMs, wrongNs int64) {
	largest, untimed := c.model(g).Largest(c.model(g).Start(), below)
	if c.found.Excuses(checker.Retention, timestampsUnknown, untimed) || largest == math.MinInt64 {
		return
	}
	early, wrong := (largest-world.EpochNs/million+keepsMs)*million-c.Now(), ""
	if c.Clocks.excusesError(checker.Retention, early, wrongNs) {
		return
	}
	if early > 0 {
		wrong = fmt.Sprintf("a record is too young by %v", time.Duration(early))
	}
	c.ruleLog(checker.Retention, g, p.Host.ID, fmt.Sprintf("the records below offset %d are to be deleted for their age", below), wrong)
}

// judgeAppendTime checks the timestamp that a leader has given to records. It must not be in the future, except for
// the error that the clocks of a majority explain. It may be old, because a repeated batch keeps its timestamp.
func (c *Retention) judgeAppendTime(a *engine.ProduceResponse) {
	if a.Err != engine.None || a.AppendTimeMs == 0 {
		return
	}
	c.Clocks.LookAtClocks()
	c.Clocks.lookAtStamps()
	at, problem := a.AppendTimeMs*million-world.EpochNs, ""
	ahead, behind := max(c.Clocks.majority.aheadNs, c.Clocks.majority.stampsNs), max(c.Clocks.majority.behindNs, c.Clocks.majority.staleNs)
	now := c.Now()
	if c.Clocks.excusesError(HonestTimestamps, -at, behind) || c.Clocks.excusesError(HonestTimestamps, at-now, ahead) {
		return
	}
	if at < 0 || at > now {
		problem = fmt.Sprintf("records got a timestamp of %v at %v, but the clocks of a majority were at most %v ahead and %v behind",
			time.Duration(at), time.Duration(now), time.Duration(ahead), time.Duration(behind))
	}
	c.found.Rule(HonestTimestamps, problem)
}

// keepsEnough checks that a log keeps enough bytes when its oldest segments are deleted because of its size.
func (c *Retention) keepsEnough(p *view.Process, g *view.Group, start, least int64) {
	log, ok := p.Node.Log(g.ID)
	if c.found.Excuses(checker.Retention, singleCopy, !ok) {
		return
	}
	left, wrong := int64(0), ""
	for _, s := range log.Segments() {
		if s.Base >= start {
			left += s.Bytes
		}
	}
	if left < least {
		wrong = fmt.Sprintf("only %d of %d bytes would be left", left, least)
	}
	c.ruleLog(checker.Retention, g, p.Host.ID, fmt.Sprintf("the records below offset %d are to be deleted because of the size of the log", start), wrong)
}

// judgeTimestamp checks the answer to a produce request. Simulated clients use the true time as the
// timestamps of records. So nodes must not refuse these timestamps, unless the clocks of a majority
// are far behind.
func (c *Retention) judgeTimestamp(op *checker.Op) {
	refused := engine.Code(op.Code) == engine.InvalidTimestamp
	if !refused && op.Outcome != checker.OK || c.Clocks.excusesError(HonestTimestamps, int64(engine.DefaultConfig().MaxAhead), c.Clocks.majority.behindNs) {
		return
	}
	problem := ""
	if refused {
		problem = fmt.Sprintf("produce %d of client %d was refused because of its timestamps, which were correct; the clocks of a majority were at most %v behind",
			op.Seq, op.Client, time.Duration(c.Clocks.majority.behindNs))
	}
	c.found.Rule(HonestTimestamps, problem)
}
