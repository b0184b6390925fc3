package judge

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/groups"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/ship"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
)

// Events has the oracles for what single nodes report and store.
type Events struct {
	*Judge
	reported perProcess[Reported]
	invalid  perProcess[bool]       // a violation was reported because a partition of the node is in an invalid state
	shown    perMember[SharedState] // the state that observeState has reported last
	dropped  perGroup[bool]         // a process that has ended knew that the partition is deleted
	newest   *metadata.State        // see newestKnown

	unemptied []unemptiedFile // the journal files that a full disk has refused to empty
}

// judgeEvent passes an event to the oracle complete-events.
func (c *Events) judgeEvent(p *view.Process, e *env.Event) {
	if e.Kind == env.EventRepaired && c.found.Excuses(CompleteEvents, repairsItself, c.OwnMachine) {
		return
	}
	if problem, judged := c.reported.of(p).Judge(p.Host.ID, e); judged {
		c.found.Rule(CompleteEvents, problem)
	}
}

// observeState is called for each Apply event, before the oracles get the event. If the entry has changed
// the state that all replicas share, the oracle group-state gets this state.
func (c *Events) observeState(p *view.Process, m *view.Member, e *env.Event) {
	if p.Node == nil {
		return
	}
	r := p.Node.Replica(e.Group)
	if m == nil || r == nil || r.Self() != e.Replica {
		return
	}
	state := c.shown.of(m)
	if before := *state; state.Read(p.Node, e.Group) {
		c.monitor.ObserveState(uint64(e.Group), uint64(p.Host.ID), uint64(e.Replica), state.Describe())
		c.Joins.applied(m, e, &before, state)
	}
}

// judgeStaged is called when a node reports that all files of a snapshot are synced. It reports a
// violation if a power loss at this moment would damage one of them. Soon after the report, the
// replica acknowledges all entries of the snapshot, so damage could destroy acknowledged records.
func (c *Events) judgeStaged(p *view.Process, id env.GroupID) {
	disk, folder := p.Host.Disk(), strconv.FormatUint(uint64(id), 10)
	for _, name := range disk.Files() {
		if path.Base(path.Dir(name)) != folder || !strings.HasPrefix(path.Base(name), ship.FilePrefix) {
			continue
		}
		c.found.Count(checker.SnapshotSafety, 1)
		if !disk.Durable(name, 0, disk.Size(name)) {
			c.found.Violate(checker.SnapshotSafety, fmt.Sprintf("node %d reports that a snapshot of group %d is synced, but %s is not durable", p.Host.ID, id, name))
		}
	}
}

// Serves is called when a node has started. It must host the groups that it has replicas of.
func (c *Events) Serves(h *view.Host) {
	if h.Boots() > 1 {
		c.foundNoDamage(h, 0)
	}
	if c.Schedule.Managed {
		c.judgeReopened(h)
		return
	}
	hosted := checker.Hosted{AtNs: c.Now(), Node: uint64(h.ID)}
	for _, g := range c.Groups {
		if h.Status(g.ID).State != "" {
			hosted.Groups = append(hosted.Groups, uint64(g.ID))
		}
	}
	c.monitor.ObserveHosted(hosted)
}

// Ends is called just before the process of a host ends. It notes the deletions that the node knows of. The node may
// have removed these replicas already, and the first node to serve again may have older metadata.
func (c *Events) Ends(h *view.Host) {
	c.newestKnown()
	if !h.RunsNode() || !h.Process.Ready() {
		return
	}
	s := h.Process.Node.Cluster()
	for _, g := range c.Groups {
		if s != nil && s.Verdict(g.ID) == metadata.Drop {
			*c.dropped.of(g) = true
		}
	}
}

// newestKnown returns the newest metadata that any node has had, even one that stops or has ended. Once a node has
// continued alone, what the others knew may be lost, so only the nodes that serve count.
func (c *Events) newestKnown() *metadata.State {
	if c.TakenNs != 0 {
		c.newest = cmp.Or(c.Latest(), c.newest)
		return c.newest
	}
	for _, h := range c.Hosts {
		if !h.RunsNode() {
			continue
		}
		if s := h.Process.Node.Cluster(); s != nil && (c.newest == nil || s.Version() > c.newest.Version()) {
			c.newest = s
		}
	}
	return c.newest
}

// judgeReopened checks that a node of a managed cluster has opened each voter that has entries on its disk. It learns of
// other replicas only later.
func (c *Events) judgeReopened(h *view.Host) {
	f, newest := c.found, c.Latest()
	for _, g := range c.Groups {
		stored := slices.ContainsFunc(g.Members, func(r *view.Replica) bool { return r.Host == h && r.Truth.Durable > 0 })
		if !stored || g.IsMetadata || g.Unreplicated != nil || g.Deleted || *c.dropped.of(g) || newest != nil && placed(newest, g) == nil {
			continue
		}
		if f.Excuses(checker.TopicExists, dataDamaged, h.Damage.Lasts(g.ID)) || f.Excuses(checker.TopicExists, membersChange, g.Joint) ||
			f.Excuses(checker.TopicExists, continuedAlone, c.TakenNs != 0 || g.Since != 0) {
			continue
		}
		problem := ""
		if h.Status(g.ID).State == "" {
			problem = fmt.Sprintf("node %d serves but does not know group %d, although it has stored entries as a voter", h.ID, g.ID)
		}
		f.Rule(checker.TopicExists, problem)
	}
}

// placed returns what the metadata says about a group. It returns nil if the group is unknown or is being deleted.
func placed(s *metadata.State, g *view.Group) *metadata.Partition {
	if p := s.Partition(g.ID); p != nil && !s.TopicByID(p.Topic).Deleting {
		return p
	}
	return nil
}

// checkPartitions reports a violation if a partition of the host's node is in an invalid state. It
// reports at most one violation for each process.
func (c *Events) checkPartitions(h *view.Host) {
	if p := h.Process; h.Serves() && p.Node != nil && !*c.invalid.of(p) {
		if err := p.Node.Check(); err != nil {
			*c.invalid.of(p) = true
			c.found.Violate(checker.Crash, fmt.Sprintf("node %d: %v", h.ID, err))
		}
	}
}

// JudgeFetched checks that a fetched state can be loaded, and has what the leader had applied before the request.
func (c *Events) JudgeFetched(h *view.Host, g *view.Group, applied uint64, r *engine.ProposeResponse) {
	if r.Err != engine.None || c.found.Excuses(checker.SnapshotSafety, continuedAlone, c.TakenNs != 0 && h.GivenUp) {
		return
	}
	var err error
	if g.IsMetadata {
		_, err = metadata.Decode(r.Result.Data)
	} else {
		err = groups.NewState().Load(r.Result.Data)
	}
	problem := ""
	switch {
	case err != nil:
		problem = fmt.Sprintf("group %d: a fetched state cannot be loaded: %v", g.ID, err)
	case r.Index < applied:
		problem = fmt.Sprintf("group %d: a fetched state ends at index %d, although the leader had applied index %d before", g.ID, r.Index, applied)
	}
	c.found.Rule(checker.SnapshotSafety, problem)
}
