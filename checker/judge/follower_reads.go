package judge

import (
	"fmt"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/excuse"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/wire"
	"github.com/lockstep-log/lockstep/sim/cluster/clients"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

var readsFromFollowers = runs.Subject{Runs: "runs in which clients read from followers", In: func(s *schedule.Schedule) bool {
	return s.Workload.FollowerReads
}}

var oracleFollowerReads = runs.Declare(readsFromFollowers, checker.Oracle{
	Name: "follower-reads",
	About: "a follower serves only clients in its rack, with the high watermark and the last stable offset of a committed entry. " +
		"It calls no offset out of range, and sends its readers back when it falls behind",
	Meaning: "A consumer that reads from a follower could get records too early, lose its position, or wait for records in vain.",
})

const (
	// behindFor is how long a follower may go on serving without a record that is committed. It needs up to twice
	// its limit of two seconds to notice that, and the news of the commit has to reach it first.
	behindFor = 5 * time.Second
	// servesEvery is the longest pause between the answers of a follower that goes on serving.
	servesEvery = 2 * time.Second
)

// appendTooLarge is needed because only appends tell a follower of commits beyond its log. docs/kafka/kafka.md names
// this limit.
var appendTooLarge = excuse.Declare(excuse.Excuse{
	Name: "append-too-large", Oracles: []string{oracleFollowerReads},
	When: "an append was too large for a follower, and no other one has told the follower that it is behind", For: behindFor,
	EngineLimit: true,
})

// missedAppends is what a replica could learn of its leader's commits since an append was first too large for it.
type missedAppends struct {
	told      uint64 // the highest commit index in the appends that have arrived
	refusedNs int64  // by its clock, when it last missed an append while it had applied all that it was told of
}

// appendRefused is called for an append that is too large for the process.
func (c *Answers) appendRefused(p *view.Process, group env.GroupID) {
	if p == nil || p.Node == nil {
		return
	}
	all := c.missed.of(p)
	if log, open := p.Node.Log(group); open && (*all)[group].told <= log.AppliedIndex() {
		if *all == nil {
			*all = map[env.GroupID]missedAppends{}
		}
		(*all)[group] = missedAppends{refusedNs: p.Host.Local()}
	}
}

// appendsArrive is called for each frame that a process gets in the lane of appends.
func (c *Answers) appendsArrive(p *view.Process, frame []byte) {
	all := *c.missed.of(p)
	if len(all) == 0 {
		return
	}
	for _, m := range c.messagesOf(frame) {
		if missed, ok := all[m.Group]; ok && isAppend(m) {
			missed.told = max(missed.told, m.Raft.GetCommit())
			all[m.Group] = missed
		}
	}
}

func isAppend(m wire.Message) bool { return m.Raft.GetType() == raftpb.MsgApp }

// followerOf is a replica on a node.
type followerOf struct {
	host  *view.Host
	group *view.Group
}

// lacking says since when a follower has served without the records below an offset. The times are those of its clock.
type lacking struct {
	process         *view.Process
	end             int64
	sinceNs, lastNs int64
}

// judgeFollower checks the answer of a node that does not lead to a fetch. The oracle log-answers checks its batches.
func (c *Answers) judgeFollower(q *question, r *engine.FetchRequest, a *engine.FetchResponse) {
	if !q.answerable(oracleFollowerReads) {
		return
	}
	var wrong string
	switch a.Err {
	case engine.None:
		if wrong = c.wrongOffsets(q, r, a); wrong == "" {
			wrong = c.staysBehind(q, a.HighWatermark)
		}
	case engine.OffsetOutOfRange:
		wrong = "it calls the offset out of range"
	default:
		delete(c.lacking, followerOf{q.p.Host, q.g})
		return
	}
	c.ruleLog(oracleFollowerReads, q.g, q.p.Host.ID, fmt.Sprintf("the answer of a follower to a fetch at offset %d", r.Offset), wrong)
}

// wrongOffsets compares an answer with the state of the log after the follower's last entry.
func (c *Answers) wrongOffsets(q *question, r *engine.FetchRequest, a *engine.FetchResponse) string {
	if rack := clients.RackOf(c.Schedule, q.p.Host.ID); rack != r.Rack {
		return fmt.Sprintf("the client is in %q, and the node in %q", r.Rack, rack)
	}
	log, open := q.p.Node.Log(q.g.ID)
	if !open {
		return "its log is not open"
	}
	want, committed := c.model(q.g).At(log.AppliedIndex())
	limit := want.End
	if r.ReadCommitted {
		limit = want.Stable
	}
	next, _ := clients.AfterBatches(a.Batches, 0)
	switch {
	case !committed:
		return fmt.Sprintf("it has applied entry %d, which is not committed", log.AppliedIndex())
	case a.HighWatermark != want.End || a.LastStable != max(want.Stable, a.LogStart):
		return fmt.Sprintf("the high watermark and the last stable offset are %d and %d instead of %d and %d", a.HighWatermark, a.LastStable, want.End, want.Stable)
	case a.HighWatermark < r.Offset:
		return fmt.Sprintf("its log ends at offset %d", a.HighWatermark)
	case next > limit:
		return fmt.Sprintf("the batches end at offset %d, but this reader must stop at %d", next, limit)
	}
	return ""
}

// staysBehind is called when a follower has served a fetch, and its log ends at `end`.
func (c *Answers) staysBehind(q *question, end int64) string {
	key, now := followerOf{q.p.Host, q.g}, q.p.Host.Local()
	l := c.lacking[key]
	if l.process != q.p || end >= l.end || now-l.lastNs > int64(servesEvery) {
		newest, _ := c.model(q.g).At(c.model(q.g).Index())
		l = lacking{process: q.p, end: newest.End, sinceNs: now}
	}
	l.lastNs = now
	c.lacking[key] = l
	took := time.Duration(now - l.sinceNs)
	missed, refused := (*c.missed.of(q.p))[q.g.ID]
	if took <= behindFor || refused && c.found.Allows(oracleFollowerReads, appendTooLarge, now-missed.refusedNs, 0) {
		return ""
	}
	return fmt.Sprintf("its log ends at offset %d, although the records up to %d have been committed for %v", end, l.end, took)
}
