package judge

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/groups"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/replica"
	"github.com/lockstep-log/lockstep/engine/ship"
	"github.com/lockstep-log/lockstep/internal/sim/view"
	"github.com/lockstep-log/lockstep/internal/sim/world"
)

// Events has the oracles for what single nodes report and store.
type Events struct {
	*Judge
	reported perProcess[Reported]
	invalid  perProcess[bool]       // a violation was reported because a partition of the node is in an invalid state
	shown    perMember[SharedState] // the state that observeState has reported last
}

// judgeEvent passes an event to the oracle complete-events.
func (c *Events) judgeEvent(p *view.Process, e *env.Event) {
	if e.Kind == env.EventRepaired && c.OwnMachine {
		return // a custom state machine repairs its files itself, and need not report the damage first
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
	if m != nil && r != nil && r.Self() == e.Replica && c.shown.of(m).Read(p.Node, e.Group) {
		c.monitor.ObserveState(uint64(e.Group), uint64(p.Host.ID), uint64(e.Replica), c.shown.of(m).Describe())
	}
}

// judgeDamageReport is called when a node reports that a file is damaged.
func (c *Events) judgeDamageReport(h *view.Host, e *env.Event) {
	damaged := h.Damage.Affects(e.Group) || h.Foreign()
	c.found.Rule(HonestDamage, FalseAlarm(h.ID, e, h.Disk().Stats(), damaged, h.Refused()))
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

// judgeInstall is called when a replica could not fetch or install a snapshot.
func (c *Events) judgeInstall(p *view.Process, e *env.Event) {
	why, refused := strings.CutPrefix(e.Text, replica.NotInstalled)
	if refused && !p.Host.Refused() && !p.Host.Damage.Groups[e.Group] && !strings.Contains(why, env.ErrNoSpace.Error()) {
		c.found.Violate(world.OracleCrash, fmt.Sprintf("node %d cannot install a staged snapshot of group %d at index %d although its disk is neither damaged nor full: %s", p.Host.ID, e.Group, e.Index, why))
	}
}

// Fenced is called when a node has fenced a replica. It reports whether a fault explains that.
func (c *Events) Fenced(p *view.Process, e *env.Event) (explained bool) {
	if strings.HasPrefix(e.Text, replica.ErrRemoved.Error()) {
		c.monitor.ObserveRelease(checker.Release{AtNs: c.Now(), Group: uint64(e.Group), Node: uint64(p.Host.ID), Replica: uint64(e.Replica)})
	}
	if explained = c.fencedWithCause(p, e); !explained {
		c.found.ViolateWith(world.OracleCrash, fmt.Sprintf("node %d fenced its replica of group %d although its disk was never damaged: %s", p.Host.ID, e.Group, e.Text), e.Stack)
	}
	return explained
}

// fencedWithCause reports whether a fault explains why a node has fenced a replica. A fenced replica is
// out of service.
func (c *Events) fencedWithCause(p *view.Process, e *env.Event) bool {
	if strings.Contains(e.Text, replica.ErrPhase.Error()) {
		return false // ErrPhase means that the replica's state was contradictory: always a bug
	}
	switch g := c.Groups[e.Group-1]; {
	case g.Unreplicated != nil:
		return g.Members[0].Damaged()
	case p.Host.GivenUp, notChosen(g, e):
		return true
	case c.Schedule.Managed && (g.Deleted || !slices.ContainsFunc(g.Members, func(r *view.Replica) bool { return r.Host == p.Host })):
		return true // the group has no replica on this host now
	}
	return p.Host.Refused() || p.Host.Damage.Affects(e.Group)
}

// Failed is called when a node has stopped itself, although the cluster has not given it up.
func (c *Events) Failed(h *view.Host, err error) {
	if !h.Refused() && !h.Damage.Node && !h.Foreign() {
		c.found.Violate(world.OracleCrash, fmt.Sprintf("node %d stopped itself although no fault explains it: %v", h.ID, err))
	}
}

// Refuses is called when a node has not done what an operator wanted, such as a clean stop. `what` says so.
func (c *Events) Refuses(h *view.Host, what string, err error) {
	if h.Sound() {
		c.found.Violate(world.OracleCrash, fmt.Sprintf("%s, although nothing is wrong with its machine: %v", what, err))
	}
}

// NotFormatted is called when a node could not format a new disk.
func (c *Events) NotFormatted(h *view.Host, err error) {
	if short := errors.Is(err, env.ErrNoSpace) && h.RefusedRoom(); !short && !h.Refused() {
		c.found.Violate(world.OracleCrash, fmt.Sprintf("node %d cannot be formatted again: %v", h.ID, err))
	}
}

// Serves is called when a node has started. In a static cluster, it must host the groups of the topology.
func (c *Events) Serves(h *view.Host) {
	if c.Schedule.Managed {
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

// checkPartitions reports a violation if a partition of the host's node is in an invalid state. It
// reports at most one violation for each process.
func (c *Events) checkPartitions(h *view.Host) {
	if p := h.Process; h.Serves() && p.Node != nil && !*c.invalid.of(p) {
		if err := p.Node.Check(); err != nil {
			*c.invalid.of(p) = true
			c.found.Violate(world.OracleCrash, fmt.Sprintf("node %d: %v", h.ID, err))
		}
	}
}

// MeasureJournal reports the size of the journal to the oracles whenever one of
// its files was created, renamed or extended.
func (c *Events) MeasureJournal(h *view.Host, s diskmodel.Step) {
	if !strings.HasPrefix(s.Name, view.JournalDir+"/") || s.Err != nil {
		return
	}
	grew := s.Kind == diskmodel.StepOpen && s.Made || s.Kind == diskmodel.StepRename || s.Kind == diskmodel.StepTruncate ||
		s.Kind == diskmodel.StepWrite && h.Disk().Size(s.Name) == s.Off+int64(s.Bytes)
	if !grew {
		return
	}
	cfg := &c.Journals
	c.monitor.ObserveJournal(checker.JournalSize{
		AtNs: c.Now(), Node: uint64(h.ID), Bytes: h.Disk().SizeOf(view.JournalDir), Bound: cfg.MaxBytes + int64(cfg.Spares)*cfg.FileBytes,
	})
}

// JudgeFetched checks that a fetched state can be loaded, and has what the leader had applied before the request.
func (c *Events) JudgeFetched(g *view.Group, applied uint64, r *engine.ProposeResponse) {
	if r.Err != engine.None || c.TakenNs != 0 { // a node that continues alone may lack some entries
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
