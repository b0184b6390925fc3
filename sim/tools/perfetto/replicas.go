package perfetto

import (
	"fmt"
	"slices"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim/tools/story"
)

// replicas draws the events and the roles of replicas, and how many entries each replica lacks.
type replicas struct {
	d       *drawing
	names   map[uint64]string   // topic and partition of each group
	members map[uint64][]uint64 // ids of the group's replicas, by group
	drawn   []*replica          // in the order of their first events
	byID    map[replicaID]*replica
}

type replicaID struct{ group, node uint64 }

// replica has what is needed to draw the next event of a replica, or of a node's process.
type replica struct {
	thread  thread
	burst   burst
	role    string // current role; empty if the replica's process does not run
	sinceNs int64
	missing gauge
}

// burst is a series of events of the same kind in the same microsecond, such as a follower's new
// entries. It is drawn as one instant, because Perfetto would need a separate row for each event of
// the series.
type burst struct {
	kind  checker.EventKind
	atNs  int64
	texts []string
}

func newReplicas(d *drawing) *replicas {
	r := &replicas{d: d, names: map[uint64]string{}, members: map[uint64][]uint64{}, byID: map[replicaID]*replica{}}
	for i := range d.story.Groups {
		g := &d.story.Groups[i]
		r.names[g.ID] = fmt.Sprintf("%s/%d", g.Topic, g.Partition)
		for _, m := range g.Members {
			r.members[g.ID] = append(r.members[g.ID], m.Replica)
		}
	}
	return r
}

// name returns the name of a group's thread. Group 0 stands for the node itself.
func (r *replicas) name(group uint64) string {
	if group == 0 {
		return "process"
	}
	if name, known := r.names[group]; known {
		return fmt.Sprintf("%s (group %d)", name, group)
	}
	return fmt.Sprintf("group %d", group)
}

func (r *replicas) of(group, node uint64) *replica {
	id := replicaID{group, node}
	x := r.byID[id]
	if x == nil {
		pid, rank := r.d.node(node), rankGroup
		if group == 0 {
			rank = rankProcess
		}
		x = &replica{
			thread:  r.d.thread(pid, r.name(group), rank),
			missing: gauge{pid: pid, name: r.name(group) + ": missing", unit: "entries"},
		}
		r.byID[id], r.drawn = x, append(r.drawn, x)
	}
	return x
}

// event draws an event of a node. The parameter `after` is the state of all replicas after the
// event.
func (r *replicas) event(e *checker.Event, text string, after *story.States) {
	x := r.of(e.Group, e.Node)
	if x.burst.kind != e.Kind || micros(x.burst.atNs) != micros(e.AtNs) {
		r.draw(x)
		x.burst = burst{kind: e.Kind, atNs: e.AtNs}
	}
	x.burst.texts = append(x.burst.texts, text)
	if e.Kind == checker.EventMembers {
		r.members[e.Group] = slices.Concat(e.Voters, e.Outgoing, e.Learners)
	}
	for _, is := range after.All() {
		if is.Node == e.Node && (is.Group == e.Group || e.Group == 0) {
			r.role(is, e.AtNs)
		}
	}
	switch e.Kind {
	case checker.EventEntry, checker.EventRole, checker.EventRecovered, checker.EventSnapshot, checker.EventMembers:
		r.lag(e.Group, e.AtNs, after)
	default: // other events change neither a log nor a leader
	}
}

// draw draws the current burst of a replica as one instant. A burst is one event, or several of the
// same kind in the same microsecond.
func (r *replicas) draw(x *replica) {
	b := &x.burst
	switch more := len(b.texts) - 1; {
	case more == 0:
		r.d.instant(x.thread, b.texts[0], b.kind.String(), b.atNs, nil)
	case more > 0:
		r.d.instant(x.thread, fmt.Sprintf("%s, and %d more", b.texts[0], more), b.kind.String(), b.atNs, map[string][]string{"all": b.texts})
	}
}

// role ends the current slice of a replica if its role, term or leader has changed, and begins a
// new one.
func (r *replicas) role(is *story.Replica, atNs int64) {
	x := r.of(is.Group, is.Node)
	role := roleName(is)
	if role == x.role {
		return
	}
	r.finish(x, atNs)
	x.role, x.sinceNs = role, atNs
}

func (r *replicas) finish(x *replica, atNs int64) {
	if x.role != "" {
		r.d.slice(x.thread, slice{name: x.role, category: "role", fromNs: x.sinceNs, toNs: atNs})
	}
}

func roleName(is *story.Replica) string {
	switch {
	case !is.Up, is.Alone:
		return ""
	case is.Fenced != "":
		return "out of service"
	case is.Role == checker.Follower && is.Leader != 0:
		return fmt.Sprintf("follower of node %d in term %d", is.Leader, is.Term)
	default:
		return fmt.Sprintf("%v in term %d", is.Role, is.Term)
	}
}

// lag draws how many entries of the leader's log each replica lacks. While there is no leader, the
// numbers stay as they are.
func (r *replicas) lag(group uint64, atNs int64, after *story.States) {
	var leader *story.Replica
	for _, is := range after.All() {
		if is.Group == group && is.Role == checker.Leader && (leader == nil || is.Term > leader.Term) {
			leader = is
		}
	}
	if leader == nil {
		return
	}
	for _, is := range after.All() {
		if is.Group != group || is.Alone {
			continue
		}
		missing := int64(0)
		if is.Last < leader.Last && r.member(is) {
			missing = int64(leader.Last - is.Last)
		}
		r.d.change(&r.of(group, is.Node).missing, atNs, missing)
	}
}

// member reports whether a replica still belongs to its group. A removed replica no longer needs the
// leader's entries.
func (r *replicas) member(is *story.Replica) bool {
	members := r.members[is.Group]
	return len(members) == 0 || slices.Contains(members, is.ID)
}

func (r *replicas) end() {
	for _, x := range r.drawn {
		r.draw(x)
		r.finish(x, r.d.story.EndNs)
		r.d.settle(&x.missing)
	}
}
