package page

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/tools/story"
)

// mostLines is the largest number of events that the page lists to explain the first violation.
const mostLines = 20

// data has everything that the page shows of a run. Times are in microseconds. A number that stands
// for a text is an index in Texts. A lane is the number of a row in the picture: the id of a node,
// -1 for client 0, -2 for client 1 and so on, or 0 for the whole cluster.
type data struct {
	Nodes   []uint64 `json:"nodes"`
	Clients int      `json:"clients"`
	// Names is only set for a run of programs. It has the name of each lane, from lane 1 on. The clients then have the
	// lanes after the machines that may fail.
	Names  []string `json:"names,omitempty"`
	Groups []group  `json:"groups"`
	Kinds  []string `json:"kinds"`
	Fields []string `json:"fields"`
	Roles  []string `json:"roles"`

	// The page has the events between the times From and To. Before and After count the events that
	// it omits.
	From   int64 `json:"from"`
	To     int64 `json:"to"`
	Before int   `json:"before"`
	After  int   `json:"after"`
	Loaded int64 `json:"loaded"`
	Healed int64 `json:"healed"`

	Violations []violation `json:"violations"`
	Lines      []line      `json:"lines"` // the events that explain the first violation
	Faults     []strike    `json:"faults"`
	Texts      []string    `json:"texts"`

	Events   events     `json:"events"`
	Requests requests   `json:"requests"`
	Replicas [][2]int64 `json:"replicas"` // for each replica, the index of its group in Groups, and its node
	Changes  changes    `json:"changes"`
	Messages messages   `json:"messages"`
	Disk     diskOps    `json:"disk"`
	Clocks   clocks     `json:"clocks"`
	Pictures []Picture  `json:"pictures"`
}

type group struct {
	ID   uint64 `json:"id"`
	Name string `json:"name"`
}

type violation struct {
	At      int64  `json:"at"` // -1 if the violation has no time
	Event   int    `json:"event"`
	Oracle  string `json:"oracle"`
	Message string `json:"message"`
	Group   uint64 `json:"group"`
}

type line struct {
	At       int64    `json:"at"`
	Event    int      `json:"event"` // -1 if the page does not have the event
	Nodes    []uint64 `json:"nodes"`
	Client   int      `json:"client"`
	Text     string   `json:"text"`
	Violates bool     `json:"violates"`
}

type strike struct {
	From  int64    `json:"from"`
	To    int64    `json:"to"`
	Nodes []uint64 `json:"nodes"`
	Text  string   `json:"text"`
	Event int      `json:"event"` // -1 if the page does not have the event
}

type events struct {
	At    column  `json:"at"`
	Kind  []int64 `json:"kind"`
	Lane  []int64 `json:"lane"`
	Group []int64 `json:"group"` // 1 + the index in Groups, or 0 for no group
	Text  column  `json:"text"`
	// Causes is a flat list. For each event, it has the number of causes, and then one number for
	// each cause: the index of the event minus the index of the cause.
	Causes []int64 `json:"causes"`
}

// requests has the requests of clients. Each list has one element for each request.
type requests struct {
	Sent     column  `json:"sent"` // index of the event in which the request was sent
	Answered []int64 `json:"answered"`
	Outcome  []int64 `json:"outcome"`
	Node     []int64 `json:"node"`
}

// The outcomes of a request.
const (
	succeeded = iota
	refused
	failed
	unanswered
)

type messages struct {
	At    column  `json:"at"`
	Took  []int64 `json:"took"` // -1 if the message never arrived
	From  []int64 `json:"from"`
	To    []int64 `json:"to"`
	Fate  []int64 `json:"fate"` // its fate, as an index in Texts; 0 if it arrived unharmed
	Bytes []int64 `json:"bytes"`
	Text  column  `json:"text"`
}

type diskOps struct {
	At    column  `json:"at"`
	Took  []int64 `json:"took"`
	Node  []int64 `json:"node"`
	Sync  []int64 `json:"sync"` // 1 for a sync
	Text  column  `json:"text"`
	Error []int64 `json:"error"`
}

type clocks struct {
	At        column `json:"at"`
	Node      column `json:"node"`
	Monotonic column `json:"monotonic"`
	Wall      column `json:"wall"`
}

// micros converts nanoseconds to microseconds. It rounds to the nearest microsecond, as the texts
// of a story do. The page therefore shows the same time for an event in its texts and in its
// drawing.
func micros(ns int64) int64 { return (ns + 500) / 1000 }

// newData returns the data of the events with indexes in [from, to).
func newData(s *story.Story, pictures []Picture, from, to int) *data {
	d := &data{
		Nodes: s.Nodes, Clients: s.Clients, Kinds: kindNames[:], Fields: fieldNames, Before: from, After: len(s.Events) - to,
		Loaded: micros(s.LoadedNs), Healed: micros(s.HealedNs), To: micros(s.EndNs), Pictures: pictures,
		Changes: changes{index: map[[2]uint64]int{}},
	}
	d.nameLanes(s)
	for r := checker.Follower; r <= checker.Leader; r++ {
		d.Roles = append(d.Roles, r.String())
	}
	if from < len(s.Events) && (from > 0 || s.LoadedNs == 0) { // a recorded history may begin at any time
		d.From = micros(s.Events[from].AtNs)
	}
	if to < len(s.Events) {
		d.To = micros(s.Events[to-1].AtNs)
	}
	t := newTexts()
	for i := range s.Groups {
		d.groupAt(&s.Groups[i])
	}
	d.addEvents(s, t, from, to)
	d.addRequests(s, from, to)
	d.addMessages(s, t)
	d.addDisk(s, t)
	d.addClocks(s)
	d.addViolations(s, from, to)
	d.Texts = t.list
	return d
}

// nameLanes gives all machines of programs lanes with names.
func (d *data) nameLanes(s *story.Story) {
	if !s.OfPrograms() {
		return
	}
	d.Names, d.Clients = slices.Concat(s.Names.Machines, s.Names.Clients), s.Clients-len(s.Names.Clients)
	d.Nodes = nil
	for i := range d.Names {
		d.Nodes = append(d.Nodes, uint64(i+1))
	}
}

// laneOf returns the lane of a node, a client or a machine.
func laneOf(s *story.Story, a netmodel.Addr) int64 {
	switch client := int64(a) - int64(netmodel.ClientBase); {
	case client < 0:
		return int64(a)
	case client < int64(len(s.Names.Clients)):
		return int64(len(s.Names.Machines)+1) + client
	default:
		return -1 - client
	}
}

// groupAt returns 1 + the index of a group in Groups. It adds the group if it is missing. It returns
// 0 if the id is 0, which means no group.
func (d *data) groupAt(g *checker.Group) int64 {
	if g.ID == 0 {
		return 0
	}
	i := slices.IndexFunc(d.Groups, func(known group) bool { return known.ID == g.ID })
	if i < 0 {
		i = len(d.Groups)
		name := fmt.Sprintf("group %d", g.ID)
		if g.Topic != "" {
			name = fmt.Sprintf("%s/%d", g.Topic, g.Partition)
		}
		d.Groups = append(d.Groups, group{ID: g.ID, Name: name})
	}
	return int64(i) + 1
}

func (d *data) addEvents(s *story.Story, t *texts, from, to int) {
	c, places := &d.Changes, map[uint64]int64{0: 0}
	place := func(id uint64) int64 {
		at, known := places[id]
		if !known {
			at = d.groupAt(&checker.Group{ID: id})
			places[id] = at
		}
		return at
	}
	i := -1
	s.Walk(func(e *story.Event, text string, after *story.States) {
		if i++; i >= to {
			return
		}
		var changed []int
		for _, r := range touched(e, after) {
			n := c.follow(r, t)
			if n == len(d.Replicas) {
				d.Replicas = append(d.Replicas, [2]int64{place(r.Group) - 1, int64(r.Node)})
			}
			changed = append(changed, n)
		}
		if i < from {
			return
		}
		if i == from { // the first event of the page needs the states of all replicas
			changed = changed[:0]
			for n := range c.now {
				changed = append(changed, n)
			}
		}
		for _, n := range changed {
			c.send(int64(i-from), n)
		}
		d.Events.add(e, s, kindOf(e), place(e.Engine.Group), t.of(text))
		d.Events.cause(e, i, from)
		if e.Kind == story.FaultBegan {
			d.Faults = append(d.Faults, d.newStrike(e.Fault, i-from))
		}
	})
	d.addOlderFaults(s, from)
}

// touched returns the replicas whose state an event may have changed. If the event concerns a whole
// node, these are all replicas of the node.
func touched(e *story.Event, after *story.States) []*story.Replica {
	all := after.All()
	if e.Kind != story.OfNode {
		return nil
	}
	if e.Engine.Group != 0 {
		at, found := slices.BinarySearchFunc(all, &e.Engine, func(r *story.Replica, e *checker.Event) int {
			return cmp.Or(cmp.Compare(r.Group, e.Group), cmp.Compare(r.Node, e.Node))
		})
		if !found {
			return nil
		}
		return all[at : at+1]
	}
	var out []*story.Replica
	for _, r := range all {
		if r.Node == e.Engine.Node {
			out = append(out, r)
		}
	}
	return out
}

// addOlderFaults adds the faults that began before the first event of the page and had not ended by
// then.
func (d *data) addOlderFaults(s *story.Story, from int) {
	for i := range s.Events[:from] {
		e := &s.Events[i]
		if e.Kind == story.FaultBegan && (e.Fault.EndNs == 0 || micros(e.Fault.EndNs) > d.From) {
			d.Faults = append(d.Faults, d.newStrike(e.Fault, -1))
		}
	}
}

func (d *data) newStrike(f *runs.Strike, event int) strike {
	end := micros(f.EndNs)
	switch {
	case end != 0:
	case schedule.KindOf(f.Kind).Span == schedule.Momentary:
		end = micros(f.AtNs)
	case d.Healed > micros(f.AtNs):
		end = d.Healed
	default:
		end = d.To
	}
	return strike{From: micros(f.AtNs), To: end, Nodes: f.Nodes, Text: f.Text, Event: event}
}

func (c *events) add(e *story.Event, s *story.Story, k kind, group, text int64) {
	lane := int64(e.Node())
	if e.Attempt != nil {
		lane = -1 - int64(e.Attempt.Client)
	} else if e.Mark != nil {
		lane = laneOf(s, netmodel.Addr(e.Mark.Node))
	}
	c.At.add(micros(e.AtNs))
	c.Kind = append(c.Kind, int64(k))
	c.Lane = append(c.Lane, lane)
	c.Group = append(c.Group, group)
	c.Text.add(text)
}

// cause adds the causes of the event with index i. It omits causes before the first event of the
// page.
func (c *events) cause(e *story.Event, i, from int) {
	at := len(c.Causes)
	c.Causes = append(c.Causes, 0)
	known := slices.Clone(e.Causes)
	slices.Sort(known)
	for _, cause := range slices.Compact(known) {
		if int(cause) >= from {
			c.Causes[at]++
			c.Causes = append(c.Causes, int64(i)-int64(cause))
		}
	}
}

func (d *data) addRequests(s *story.Story, from, to int) {
	answered := map[*runs.Attempt]int{}
	for i := from; i < to; i++ {
		if e := &s.Events[i]; e.Kind == story.Answered {
			answered[e.Attempt] = i - from
		}
	}
	r := &d.Requests
	for i := from; i < to; i++ {
		e := &s.Events[i]
		if e.Kind != story.Requested {
			continue
		}
		outcome, end := unanswered, int64(-1)
		if at, known := answered[e.Attempt]; known {
			end = int64(at - (i - from))
			switch {
			case e.Attempt.Error != "":
				outcome = failed
			case e.Attempt.Code != 0:
				outcome = refused
			default:
				outcome = succeeded
			}
		}
		r.Sent.add(int64(i - from))
		r.Answered = append(r.Answered, end)
		r.Outcome = append(r.Outcome, int64(outcome))
		r.Node = append(r.Node, int64(e.Attempt.Node))
	}
}

// shows reports whether the time is in the part of the run that the page shows.
func (d *data) shows(ns int64) bool { return micros(ns) >= d.From && micros(ns) <= d.To }

func (d *data) addMessages(s *story.Story, t *texts) {
	c := &d.Messages
	for i := range s.Messages {
		m := &s.Messages[i]
		if !d.shows(m.SentNs) {
			continue
		}
		took, fate := int64(-1), int64(0)
		if m.ArriveNs != 0 {
			took = micros(m.ArriveNs) - micros(m.SentNs)
		}
		if m.Fate != netmodel.Arrives {
			fate = t.of(m.Fate.String())
		}
		c.At.add(micros(m.SentNs))
		c.Took = append(c.Took, took)
		c.From = append(c.From, laneOf(s, m.From))
		c.To = append(c.To, laneOf(s, m.To))
		c.Fate = append(c.Fate, fate)
		c.Bytes = append(c.Bytes, int64(m.Bytes))
		c.Text.add(t.of(m.Text))
	}
}

func (d *data) addDisk(s *story.Story, t *texts) {
	c := &d.Disk
	for i := range s.DiskOps {
		o := &s.DiskOps[i]
		if !d.shows(o.AtNs) {
			continue
		}
		sync := int64(0)
		if o.Kind == diskmodel.StepSync || o.Kind == diskmodel.StepSyncDir {
			sync = 1
		}
		c.At.add(micros(o.AtNs))
		c.Took = append(c.Took, micros(o.AtNs)-micros(o.BegunNs))
		c.Node = append(c.Node, int64(o.Node))
		c.Sync = append(c.Sync, sync)
		text, failure := strings.TrimSpace(fmt.Sprintf("%v %s", o.Kind, o.File)), o.Error
		if strings.HasSuffix(failure, env.ErrNotExist.Error()) { // not a failure: a node may look for optional files
			text, failure = text+": "+failure, ""
		}
		c.Text.add(t.of(text))
		c.Error = append(c.Error, t.of(failure))
	}
}

func (d *data) addClocks(s *story.Story) {
	for i := range s.Clocks {
		c := &s.Clocks[i]
		d.Clocks.At.add(micros(c.AtNs))
		d.Clocks.Node.add(int64(c.Node))
		d.Clocks.Monotonic.add(micros(c.MonotonicNs))
		d.Clocks.Wall.add(micros(c.WallNs))
	}
}

func (d *data) addViolations(s *story.Story, from, to int) {
	all := s.ToExplain()
	within := func(event int) int {
		if event < from || event >= to {
			return -1
		}
		return event - from
	}
	for i := range all {
		v := &all[i]
		at, event := int64(-1), -1
		if v.AtNs != 0 {
			at, event = micros(v.AtNs), within(s.IndexAt(v.AtNs))
		}
		d.Violations = append(d.Violations, violation{At: at, Event: event, Oracle: v.Oracle, Message: v.Message, Group: v.Group})
	}
	if len(all) == 0 {
		return
	}
	lines, _ := s.Slice(&all[0], mostLines)
	for i := range lines {
		l := &lines[i]
		if l.Client >= 0 && l.Client < len(s.Names.Clients) {
			l.Nodes, l.Client = []uint64{uint64(laneOf(s, netmodel.ClientBase+netmodel.Addr(l.Client)))}, -1
		}
		d.Lines = append(d.Lines, line{
			At: micros(l.AtNs), Event: within(l.Event), Nodes: l.Nodes, Client: l.Client, Text: l.Text, Violates: l.Violates,
		})
		if l.Violates {
			d.Violations[0].Event = within(l.Event)
		}
	}
}

// numbers returns a list as JSON. An empty list is [], not null.
func numbers(list []int64) ([]byte, error) {
	if list == nil {
		return []byte("[]"), nil
	}
	return json.Marshal(list)
}

// nodeList returns node ids with spaces between them.
func nodeList(nodes []uint64) string { return strings.Trim(fmt.Sprint(nodes), "[]") }
