package cluster

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/ship"
	"github.com/lockstep-log/lockstep/internal/sim/schedule"
	"github.com/lockstep-log/lockstep/sim"
)

// activeFault is a fault that has begun and is still in force.
type activeFault struct {
	fault   *Fault
	targets []*host
	strike  *Strike
	over    bool
}

// plan plans the start of each fault. The field AtNs of a fault is counted from the time of this
// call.
func (c *Cluster) plan() {
	for i := range c.schedule.Faults {
		f := &c.schedule.Faults[i]
		c.k.After(time.Duration(f.AtNs), func() { c.fire(f) })
		if f.On == OnRare && c.occurrences == nil {
			c.occurrences = map[eventClass]uint{}
		}
	}
}

// fire is called at the planned time of a fault. It begins the fault, unless the fault waits for an
// event. In this case, the fault begins on each target when the event occurs there.
func (c *Cluster) fire(f *Fault) {
	if c.healed || c.lifted {
		return
	}
	targets := c.targets(f)
	if may := kinds[f.Kind].may; may != nil {
		targets = slices.DeleteFunc(targets, func(h *host) bool { return !may(c, h) })
	}
	if len(targets) == 0 && !schedule.KindOf(f.Kind).Topics {
		c.count.skipped++
		return
	}
	switch f.On {
	case "":
		c.begin(f, targets)
		return
	case OnTime:
		c.k.After(time.Duration(f.DelayNs), func() { c.begin(f, targets) })
		return
	}
	for _, h := range targets {
		h.armed = append(h.armed, armed{f.On, max(f.Nth, 1), func() { c.strike(f, h) }})
	}
}

// strike is called when the event that a fault waits for has occurred on a host. It begins the fault
// after the fault's delay. If there is no delay and the event is the end of a disk operation, the
// fault begins before the process gets the result of the operation.
func (c *Cluster) strike(f *Fault, h *host) {
	if f.DelayNs == 0 && f.On != OnWrite && f.On != OnStart && f.On != OnRare {
		c.begin(f, []*host{h})
		return
	}
	if f.HoldsSyncs && !c.lifted {
		h.disk.HoldSyncs(c.k.Now() + f.DelayNs)
	}
	c.k.After(time.Duration(f.DelayNs), func() { c.begin(f, []*host{h}) })
}

// begin applies a fault now and plans its end.
func (c *Cluster) begin(f *Fault, targets []*host) {
	if c.healed || c.lifted {
		return
	}
	c.faults[f.Kind]++
	c.begun = append(c.begun, f)
	c.recordFault(f, targets, 0)
	strike := &Strike{Kind: f.Kind, Text: c.tell(schedule.Text, f, targets), Nodes: ids(targets), Phases: c.phasesStruck(f, targets), AtNs: c.k.Now()}
	c.strikes = append(c.strikes, strike)
	c.mark(Mark{Kind: MarkFault, Text: strike.Text, Nodes: strike.Nodes})
	c.lookAtAll()
	c.probes.Began(f, ids(targets), kinds[f.Kind].end != nil)
	c.faultBegins()
	c.inflict(f, targets)
	c.reassess()
	if kinds[f.Kind].end == nil {
		return
	}
	a := &activeFault{fault: f, targets: targets, strike: strike}
	c.active = append(c.active, a)
	c.k.After(time.Duration(f.ForNs), func() { c.undo(a) })
}

// missed returns the faults of the schedule that never began or had no effect, with the reasons. It
// returns nil if the run ended while faults could still begin.
func (c *Cluster) missed() (all []string) {
	if c.healedNs == 0 {
		return nil
	}
	struck := map[*Fault]bool{}
	for _, f := range c.begun {
		struck[f] = true
	}
	for i := range c.schedule.Faults {
		f := &c.schedule.Faults[i]
		why := "no node matched its targets at that time"
		switch {
		case struck[f] && schedule.Idle(f):
			all = append(all, fmt.Sprintf("faults[%d], %s at %v, had no effect: it has no forNs, so it ended at once", i, f.Kind, Rounded(f.AtNs)))
			continue
		case struck[f]:
			continue
		case f.AtNs >= c.schedule.DurationNs || c.loadedNs+f.AtNs >= c.healedNs || f.On == OnTime && c.loadedNs+f.AtNs+f.DelayNs >= c.healedNs:
			why = fmt.Sprintf("the phase with faults ends %v after the start", Rounded(c.healedNs))
		case c.guests != nil && f.On != "" && !slices.Contains(schedule.TriggersOfPrograms, f.On):
			why = fmt.Sprintf("%q occurs only in the nodes of a Lockstep cluster; programs have %q", f.On, schedule.TriggersOfPrograms)
		case kinds[f.Kind].may != nil:
			why = "the nodes that would have remained had damaged disks or were too few, or no node matched its targets at that time"
		case f.On != "" && f.On != OnTime:
			why = fmt.Sprintf("what it waits for, %q, did not happen before the phase with faults ended", f.On)
		}
		all = append(all, fmt.Sprintf("faults[%d], %s at %v, never struck: %s", i, f.Kind, Rounded(f.AtNs), why))
	}
	return all
}

// undo ends a fault. Further calls do nothing.
func (c *Cluster) undo(a *activeFault) {
	if a.over {
		return
	}
	a.over, a.strike.EndNs = true, c.k.Now()
	c.faultEnds()
	c.lookAtAll()
	c.recordFault(a.fault, a.targets, 1)
	c.probes.Ended(a.fault, ids(a.targets))
	c.mark(Mark{Kind: MarkOver, Text: c.tell(schedule.Title, a.fault, a.targets) + " is over", Nodes: ids(a.targets)})
	c.lift(a.fault, a.targets)
	c.reassess()
}

// without removes one occurrence of an element from a list. There can be a second one: if a fault
// strikes both ends of a link one after the other, the link's list has that fault twice.
func without[T comparable](list []T, one T) []T {
	if i := slices.Index(list, one); i >= 0 {
		return slices.Delete(list, i, i+1)
	}
	return list
}

func (c *Cluster) recordFault(f *Fault, targets []*host, phase uint64) {
	for _, h := range targets {
		c.k.Record(sim.KindFault, uint64(h.id), phase, uint64(f.AtNs), []byte(f.Kind))
	}
}

func (c *Cluster) targets(f *Fault) []*host {
	if len(f.Nodes) > 0 {
		targets := make([]*host, 0, len(f.Nodes))
		for _, n := range f.Nodes {
			targets = append(targets, c.hosts[n-1])
		}
		return targets
	}
	if f.Role == RoleAll {
		return c.present()
	}
	g := c.groupOfFault(f)
	leader := g.leaderHost()
	count := max(f.Count, 1)
	switch f.Role {
	case RoleFollower:
		return first(count, c.followers(g, leader, uint64(f.AtNs)))
	case RoleISRFollower:
		return first(count, c.inSyncFollowers(g, leader, uint64(f.AtNs)))
	case RoleLongestLog:
		return first(count, g.byLog(func(a, b *replica) int { return cmp.Compare(b.truth.End, a.truth.End) }))
	case RoleShortestLog:
		return first(count, g.byLog(func(a, b *replica) int { return cmp.Compare(a.truth.End, b.truth.End) }))
	}
	if leader == nil {
		return nil
	}
	return append([]*host{leader}, first(count-1, c.followers(g, leader, uint64(f.AtNs)))...)
}

// groupOfFault returns the group that Fault.Group selects. If the load has n partitions, the values
// 1 to n select the groups of these partitions. In a cluster with a metadata group, the value n+1
// selects that group.
func (c *Cluster) groupOfFault(f *Fault) *group {
	if at := int(max(f.Group, 1)) - 1; at < len(c.loaded) {
		return c.loaded[at]
	}
	return c.groups[metadataGroup-1]
}

func first(n int, hosts []*host) []*host { return hosts[:min(n, len(hosts))] }

// inSyncFollowers returns the followers that the leader reports as in sync.
func (c *Cluster) inSyncFollowers(g *group, leader *host, key uint64) []*host {
	if leader == nil {
		return nil
	}
	set := leader.status(g.id).ISR
	return slices.DeleteFunc(c.followers(g, leader, key), func(h *host) bool { return !slices.Contains(set, h.id) })
}

// byLog returns the hosts of the members that are up, in the order of their logs. The function
// `order` compares two logs. Hosts with equal logs keep the order of the topology.
func (g *group) byLog(order func(a, b *replica) int) []*host {
	var hosts []*host
	for _, r := range slices.SortedStableFunc(slices.Values(g.members), order) {
		if r.host.process != nil {
			hosts = append(hosts, r.host)
		}
	}
	return hosts
}

// followers returns the hosts of the members that are up, except the leader, in a random order. The
// order depends only on the schedule's seed and on `key`. It does not change when other faults are
// added or removed.
func (c *Cluster) followers(g *group, leader *host, key uint64) []*host {
	var up []*host
	for _, m := range g.members {
		if m.host != leader && m.host.process != nil {
			up = append(up, m.host)
		}
	}
	draw := sim.NewRand(c.schedule.Seed, "fault", key)
	draw.Shuffle(len(up), func(i, j int) { up[i], up[j] = up[j], up[i] })
	return up
}

// present returns the nodes of the cluster. It omits machines that have not joined yet or were
// removed.
func (c *Cluster) present() []*host {
	if !c.schedule.Managed {
		return c.hosts
	}
	return slices.DeleteFunc(slices.Clone(c.hosts), func(h *host) bool { return h.absent })
}

func ids(targets []*host) []uint64 {
	nodes := make([]uint64, len(targets))
	for i, h := range targets {
		nodes[i] = uint64(h.id)
	}
	return nodes
}

// trigger is called after an event on the host. It counts the event for the first fault that waits
// for events of this kind. The fault begins once enough events have occurred.
func (h *host) trigger(on string) {
	i := slices.IndexFunc(h.armed, func(a armed) bool { return a.on == on })
	if i < 0 {
		return
	}
	if h.armed[i].left--; h.armed[i].left > 0 {
		return
	}
	begin := h.armed[i].begin
	h.armed = slices.Delete(h.armed, i, i+1)
	begin()
}

// stepped is called after each disk operation, before the process gets the result. A fault that
// waits for this operation and has no delay begins at that moment.
func (h *host) stepped(s diskmodel.Step) {
	if h.c.options.Observer.Disk != nil {
		h.c.options.Observer.Disk(h.c.k.Now(), uint64(h.id), s)
	}
	if s.Kind == diskmodel.StepRead || s.Kind == diskmodel.StepSize || s.Kind == diskmodel.StepList {
		return
	}
	h.measureJournal(s)
	if h.c.loadedNs != 0 {
		h.operations++
	}
	if len(h.armed) == 0 {
		return
	}
	if s.Kind == diskmodel.StepWrite && s.Err == nil && h.c.guests != nil { // nodes report their writes themselves
		h.trigger(OnWrite)
	}
	if s.Kind == diskmodel.StepSync || s.Kind == diskmodel.StepSyncDir {
		h.trigger(OnSync)
	}
	if h.process != nil && !h.process.ready {
		h.trigger(OnRecoveryIO)
	}
	if strings.HasPrefix(path.Base(s.Name), ship.Prefix) {
		h.trigger(OnStageIO)
	}
	if h.process != nil && len(h.process.staged) > 0 {
		h.trigger(OnInstallIO)
	}
	h.trigger(OnIO)
}

// followSnapshot updates the list of groups for which the process has fetched a snapshot that it has
// not installed yet.
func (p *process) followSnapshot(e *env.Event) {
	switch e.Kind {
	case env.EventSnapshotStaged:
		if !slices.Contains(p.staged, e.Group) {
			p.staged = append(p.staged, e.Group)
		}
	case env.EventSnapshot, env.EventSnapshotFailed, env.EventFenced:
		p.staged = without(p.staged, e.Group)
	default: // other events are not about fetched snapshots
	}
}
