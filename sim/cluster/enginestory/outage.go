package enginestory

import (
	"regexp"
	"slices"
	"sort"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/tools/story"
)

// outage is a time in which a group has no working leader, or commits nothing although entries wait.
type outage struct {
	s          nodeStory
	group      uint64
	beganNs    int64
	toNs       int64                 // the time of the violation, at which the outage still lasts
	progressNs int64                 // when the group last committed a new entry
	committed  uint64                // the index of that entry
	voters     []uint64              // their nodes
	states     map[uint64][]moment   // by node
	pauses     map[uint64][][2]int64 // by node
	rounds     []*round
}

// moment is the state of a replica from a time on.
type moment struct {
	atNs int64
	story.Replica
}

// usualElection is the time in which a group normally gets over the loss of its leader. A shorter outage explains no
// long wait. The first signs of an outage come up to this long before a majority has noticed it.
const usualElection = int64(time.Second)

// durationInText finds a time such as "5.4s" or "1m30s" in a message.
var durationInText = regexp.MustCompile(`\b(\d+h)?(\d+m)?\d+(\.\d+)?m?s\b`)

// outageOf returns the outage that a violation is about, or nil. The oracle's name does not matter. Such a violation
// objects to no event or operation, says how long something was waited for, and comes during an outage of its group. If
// it names no group, outageOf takes the one that has been holding elections for the longest time.
func (s nodeStory) outageOf(v *checker.Violation, u *subject) *outage {
	waited, err := time.ParseDuration(durationInText.FindString(firstLine(v.Message)))
	if err != nil || u.event >= 0 || len(v.Ops()) > 0 || len(s.Messages) == 0 || (Narrator{}).OfUser(v) {
		return nil
	}
	toNs := v.AtNs
	if toNs == 0 {
		toNs = s.EndNs
	}
	groups := []uint64{u.group}
	if u.group == 0 {
		groups = s.electing(toNs-int64(waited), toNs)
	}
	var longest *outage
	for _, group := range groups {
		o := s.outageAt(group, toNs)
		if o == nil || toNs-o.beganNs < min(usualElection, int64(waited/2)) {
			continue
		}
		if longest == nil || o.beganNs < longest.beganNs {
			longest = o
		}
	}
	if longest != nil {
		longest.pauses = s.pauses()
		longest.findRounds()
	}
	return longest
}

// electing returns the groups that have sent a message of an election between two times.
func (s nodeStory) electing(fromNs, toNs int64) (groups []uint64) {
	for i := range s.Messages {
		if m := &s.Messages[i]; m.SentNs >= fromNs && m.SentNs <= toNs {
			for _, v := range m.Votes {
				groups = append(groups, v.Group)
			}
		}
	}
	slices.Sort(groups)
	return slices.Compact(groups)
}

// outageAt returns the outage in which a group is at a time, without its rounds. It returns nil if the group works.
func (s nodeStory) outageAt(group uint64, toNs int64) *outage {
	o := &outage{s: s, group: group, toNs: toNs, beganNs: -1, states: map[uint64][]moment{}}
	st := story.NewTracker(s.Story)
	for i := range s.Events[:s.IndexAt(toNs)+1] {
		e := &s.Events[i].Engine
		ofMachine := e.Kind == checker.EventCrashed || e.Kind == checker.EventDiskLost
		if s.Events[i].Kind != story.OfNode || (e.Group != group && !ofMachine) {
			continue
		}
		st.Follow(e)
		if e.Group == group || o.states[e.Node] != nil {
			o.follow(s.Events[i].AtNs, e, st)
		}
	}
	if o.beganNs < 0 || s.alone(group) {
		return nil
	}
	return o
}

// follow notes the state after an event of the group, and whether an outage begins or ends with it.
func (o *outage) follow(atNs int64, e *checker.Event, st *story.Tracker) {
	o.states[e.Node] = append(o.states[e.Node], moment{atNs, *st.Of(o.group, e.Node)})
	switch {
	case e.Kind == checker.EventMembers && e.Index >= o.committed:
		o.voters = nil
		for _, id := range e.Voters {
			o.voters = append(o.voters, st.NodeIn(o.group, id))
		}
		slices.Sort(o.voters)
	case e.Kind == checker.EventCommit && e.Index > o.committed:
		o.committed = e.Index
		o.progressNs = atNs
		o.beganNs = -1
	}
	if l := o.leader(atNs); l != nil && l.Last <= o.committed {
		o.beganNs = -1
	} else if o.beganNs < 0 {
		o.beganNs = atNs
	}
}

// electorate returns the nodes of the voters. Until an event names them, these are all nodes with a replica.
func (o *outage) electorate() []uint64 {
	if o.voters != nil {
		return o.voters
	}
	return slices.DeleteFunc(slices.Clone(o.s.Nodes), func(node uint64) bool { return o.states[node] == nil })
}

// leader returns the leader that a majority follows at a time, or nil.
func (o *outage) leader(atNs int64) *story.Replica {
	voters := o.electorate()
	for _, node := range o.s.Nodes {
		l := o.state(node, atNs)
		if !l.Up || l.Role != checker.Leader {
			continue
		}
		following := 0
		for _, voter := range voters {
			if r := o.state(voter, atNs); voter == node || (r.Leader == node && r.Term == l.Term) {
				following++
			}
		}
		if 2*following > len(voters) {
			return l
		}
	}
	return nil
}

// state returns the state of a node's replica at a time. It is empty if the node has had none by then.
func (o *outage) state(node uint64, atNs int64) *story.Replica {
	all := o.states[node]
	if n := sort.Search(len(all), func(i int) bool { return all[i].atNs > atNs }); n > 0 {
		return &all[n-1].Replica
	}
	return &story.Replica{}
}

// first returns the first time from fromNs on at which the state of a node's replica changes to one that is wanted. It
// returns 0 if there is none.
func (o *outage) first(node uint64, fromNs int64, wanted func(*story.Replica) bool) int64 {
	all := o.states[node]
	for i := sort.Search(len(all), func(i int) bool { return all[i].atNs >= fromNs }); i < len(all); i++ {
		if wanted(&all[i].Replica) {
			return all[i].atNs
		}
	}
	return 0
}

// fromNs returns the time from which events belong to the outage.
func (o *outage) fromNs() int64 { return max(o.progressNs, o.beganNs-usualElection) }

// minorInOutage is the weight of the events that the rounds of an outage tell as well. Only --all shows them.
const minorInOutage = 10

// weights returns how much each event matters for the outage.
func (o *outage) weights() map[int]int {
	weights := map[int]int{}
	earlierLeader := -1
	leads := map[uint64]bool{}
	for i := range o.s.Events[:o.s.IndexAt(o.toNs)+1] {
		e := &o.s.Events[i]
		g := &e.Engine
		ofRole := e.Kind == story.OfNode && g.Group == o.group && g.Kind == checker.EventRole
		switch {
		case e.Fault != nil:
			weights[i] = o.ofFault(e)
		case e.Kind != story.OfNode:
		case e.AtNs < o.fromNs():
			if ofRole && g.Role == checker.Leader {
				earlierLeader = i
			}
		case ofRole && (g.Role == checker.Leader || leads[g.Node]):
			weights[i] = 140
		case ofRole, g.Group == o.group && g.Kind == checker.EventVoteSent:
			weights[i] = minorInOutage
		case g.Group == o.group:
			weights[i] = ofGroup[g.Kind]
		case g.Group == 0 && o.states[g.Node] != nil:
			weights[i] = ofProcess[g.Kind]
		}
		if ofRole {
			leads[g.Node] = g.Role == checker.Leader
		}
	}
	if earlierLeader >= 0 {
		weights[earlierLeader] = 140
	}
	return weights
}

// ofFault returns the weight of the beginning or the end of a fault. One that was over before the outage has none.
func (o *outage) ofFault(e *story.Event) int {
	f := e.Fault
	kind := schedule.KindOf(f.Kind)
	member := func(node uint64) bool { return o.states[node] != nil }
	over := f.EndNs != 0 || (kind.Span == schedule.Momentary && !kind.Damages)
	switch {
	case len(f.Nodes) > 0 && !slices.ContainsFunc(f.Nodes, member):
		return 0
	case over && max(f.AtNs, f.EndNs) < o.beganNs-usualElection:
		return 0
	case kind.Harmless:
		return 60
	case e.Kind == story.FaultEnded:
		return 150
	}
	return 160
}
