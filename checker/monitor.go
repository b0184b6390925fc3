package checker

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
)

// DurableFunc reports whether n bytes of a node's file, beginning at the offset `off`, would
// survive a power loss at this moment. The answer comes from the disk model, not from the engine.
type DurableFunc func(node uint64, file string, off, n int64) bool

// Config describes the cluster for a Monitor.
type Config struct {
	Groups []Group
}

// Monitor judges the events of a run while they happen. It is not safe for concurrent use. It
// allocates little memory, because it runs for every event of a simulation.
type Monitor struct {
	tally
	durable DurableFunc
	groups  map[uint64]*group
	nodes   map[uint64]*node
	recent  *replica // replica of the last event; the next event is often from the same replica
	damages []Damage // damage that was found and not repaired, oldest first
	repairs uint64   // how often damage that was found has been repaired
	isr     ISRMetric
}

// node is the state of one node of the cluster, as the events have shown it.
type node struct {
	replicas    []*replica
	alone       []*aloneLog
	incarnation uint64
}

// group has the state of one raft group or unreplicated log, as the events have shown it.
type group struct {
	Group
	replicas []*replica        // all replicas that are in Members or in an event
	configs  []*config         // ordered by index; the first is the initial configuration
	leaders  map[uint64]uint64 // id of the leader by term
	// entries has the first entry that any replica appended at each index. The field `others` has
	// the entries of other terms at the same indexes.
	entries byIndex[knownEntry]
	others  map[entryKey]knownEntry
	// commits has the entries that are known to be committed.
	commits   byIndex[commit]
	committed uint64
	known     uint64 // highest index in commits
	applied   byIndex[appliedEntry]
	states    []SharedState // all states that any replica has had, in the order of their reports
	told      []told        // what clients were told in each leader epoch
	toldEnd   int64         // the highest end of the log that any client was told
	trims     []trim        // changes of the log start offset, ordered by index
	alone     *aloneLog     // the state of an unreplicated log, or nil for a raft group
	// These fields are for a takeover: the group has lost its majority, and a single replica has
	// continued it. The field `before` has the old state of the group, and `since` has the new id
	// of this replica. Replicas with lower ids belong to the old group, so their events are judged
	// with the old state.
	before *group
	since  uint64
	over   bool // a takeover has replaced this state by a newer one
}

type entryKey struct{ index, term uint64 }

type knownEntry struct {
	term     uint64
	prevTerm uint64
	sum      uint32
	prev     bool // whether prevTerm is known
}

type commit struct {
	term     uint64 // term of the entry
	inTerm   uint64 // term in which the entry was first known to be committed
	observer uint64 // id of the replica that reported the commit first
	config   *config
}

type appliedEntry struct {
	term    uint64
	offset  int64
	replica uint64 // id of the replica that applied the entry first
	sum     uint32
	state   uint32 // position in group.states, from 1, of the state after the entry; 0 if unknown
}

// replica has the state of one replica, as the events have shown it.
type replica struct {
	id, node uint64 // node is 0 until an event has shown it
	group    *group
	log      replicaLog

	config  *config // newest configuration that the replica has applied
	reached uint64  // highest index of any configuration that was applied; a restart does not reset it
	// left is the configuration that the replica had before `config`, and leftAt is the time of the
	// change. Other events at exactly this time belong to the same turn of the event loop, and may
	// still be based on `left`.
	left    *config
	leftAt  int64
	takes   bool // whether a snapshot was installed, but its Members event has not arrived yet
	silence silence
	lives   bool // whether the replica id has ever been in use

	down  bool // whether the process has ended, and Recovered has not come yet
	seen  bool // whether any event was about this replica
	whole bool // whether the Monitor has seen the replica start, and so all its later events
	fresh bool // whether no entry was applied since the restart
	begun bool // whether the last Recovered event said from which checkpoint the replica begins
	// believed means that others rely on an old copy of the replica, whose writes the monitor does not see.
	believed bool

	apart bool // whether its log ended at another offset than that of the first replica, which replicas-equal has reported
	role  Role

	term        uint64 // highest term in the Role events since the restart
	writtenTerm uint64 // highest term in the Written events since the restart
	everWritten uint64 // highest term that the replica has ever written or recovered
	commit      uint64 // commit index that the replica has reported since the restart
	everCommit  uint64
	applied     uint64 // index of the last Apply event or snapshot
	everApplied uint64
	position    uint64 // index of the last entry that the replica's state machine includes
	state       uint32 // position of its newest state in group.states, from 1; 0 if unknown
	checkpoint  uint64
	installed   uint64   // index of the newest snapshot that was installed
	staged      []uint64 // indexes of newer snapshots whose files are on the replica's disk

	rests                       []rest // when the replica became quiescent, the newest last
	voteTerm, votePeer          uint64 // term and candidate of the newest vote that was sent
	promisedTerm                uint64 // highest term in a message that was sent
	persistedTerm, persistedFor uint64 // newest hard state that the engine reported as durable
	sureTerm, sureVote          uint64 // newest hard state that the disk model confirmed as durable
	sureCommit                  uint64 // highest commit index that the engine reported as durable

	queue []written // records that were written and not persisted, oldest first
	early []early   // events of an unfinished recovery, which are handled after its EventRecovered
	owed  Event     // an EventCommit that waits for the other events of its turn of the event loop
}

// NewMonitor returns a Monitor for the groups of cfg. If `durable` is nil, the monitor does not check
// whether bytes are durable.
func NewMonitor(cfg Config, durable DurableFunc) *Monitor {
	m := &Monitor{
		durable: durable, groups: map[uint64]*group{},
		nodes: map[uint64]*node{},
	}
	for _, g := range cfg.Groups {
		m.addGroup(g)
	}
	return m
}

// AddGroup adds a group that was created during the run. It must be called before the group's first
// event.
func (m *Monitor) AddGroup(g Group) { m.addGroup(g) }

func (m *Monitor) addGroup(g Group) *group {
	out := &group{Group: g, leaders: map[uint64]uint64{}, others: map[entryKey]knownEntry{}}
	out.Members = slices.Clone(g.Members)
	slices.SortFunc(out.Members, func(a, b Member) int { return cmp.Compare(a.Replica, b.Replica) })
	m.groups[g.ID] = out
	if g.Unreplicated {
		m.addAlone(out)
		return out
	}
	genesis := &config{}
	out.configs = append(out.configs, genesis)
	for _, v := range out.Members {
		r := m.addReplica(out, v.Replica, v.Node)
		r.lives = true
		genesis.voters = append(genesis.voters, r)
	}
	genesis.learners = m.all(out, g.Learners)
	return out
}

func (m *Monitor) addReplica(g *group, id, on uint64) *replica {
	r := &replica{id: id, group: g, config: g.configs[0]}
	g.replicas = append(g.replicas, r)
	m.place(r, on)
	return r
}

// place sets the node of a replica. The node is 0 if it is not known yet.
func (m *Monitor) place(r *replica, on uint64) {
	if r.node = on; on != 0 {
		n := m.node(on)
		n.replicas = append(n.replicas, r)
	}
}

func (m *Monitor) node(id uint64) *node {
	n := m.nodes[id]
	if n == nil {
		n = &node{}
		m.nodes[id] = n
	}
	return n
}

// replica returns the replica of an event.
func (m *Monitor) replica(e *Event) *replica {
	if r := m.recent; r != nil && r.id == e.Replica && r.group.ID == e.Group {
		return r
	}
	g := m.groups[e.Group]
	if g == nil {
		g = m.addGroup(Group{ID: e.Group})
	}
	m.recent = m.named(g.history(e.Replica), e.Replica)
	if m.recent.node == 0 {
		m.place(m.recent, e.Node)
	}
	return m.recent
}

// history returns the group as it was when a replica belonged to it, which may be before a takeover.
func (g *group) history(id uint64) *group {
	for g.before != nil && id != 0 && id < g.since {
		g = g.before
	}
	return g
}

// named returns the replica of a group by its id. It adds the replica if it is new.
func (m *Monitor) named(g *group, id uint64) *replica {
	for _, r := range g.replicas {
		if r.id == id {
			return r
		}
	}
	return m.addReplica(g, id, 0)
}

// Observe judges one event. It does not keep the event's slices.
func (m *Monitor) Observe(e Event) {
	switch e.Kind {
	case EventBooted:
		m.booted(&e)
	case EventCrashed:
		m.crashed(&e)
	case EventLost:
		m.lost(&e)
	case EventRecycled:
		m.recycled(&e)
	case EventDiskLost:
		m.diskLost(&e)
	case EventDamaged:
		m.damaged(&e)
	case EventRepaired:
		m.repaired(&e)
	case EventLostReported:
		m.reported(&e)
	case EventSnapshotStaged:
		m.staged(&e)
	case EventStopped, EventTornTail, EventResynced, EventReadBack, EventISR, EventNone,
		EventSnapshotSent, EventSnapshotResumed, EventSnapshotFailed, EventUnrepairable,
		EventFull, EventSpace, EventScrubbed, EventTimeTold, EventTakesOver,
		EventLeaseRead, EventLeaseRevoked, EventTransfer, EventWoken, EventClock, EventCompacted, EventDiffers, EventPanicked:
	case EventTakenOver:
		m.takenOver(&e)
	case EventServed, EventDurableEnd:
		m.observeAlone(m.groups[e.Group], &e)
	default:
		if g := m.groups[e.Group]; g != nil && g.alone != nil {
			m.observeAlone(g, &e)
			return
		}
		m.observeReplica(m.replica(&e), &e)
	}
}

func (m *Monitor) observeReplica(r *replica, e *Event) {
	if r.owed.Kind != EventNone && (e.Kind != EventEntry && e.Kind != EventRole || e.AtNs != r.owed.AtNs) {
		m.settle(r)
	}
	switch e.Kind {
	case EventRecovered:
		m.recovered(r, e)
	case EventRole:
		m.role(r, e)
	case EventSurvives:
		m.survives(r, e)
	case EventEntry:
		m.entry(r, e)
	case EventWritten:
		m.written(r, e)
	case EventPersisted:
		m.persisted(r, e)
	case EventVoteSent:
		m.voteSent(r, e)
	case EventAckSent:
		m.ackSent(r, e)
	case EventCommit:
		m.commit(r, e)
	case EventApply:
		m.apply(r, e)
	case EventProduceAcked:
		m.produceAcked(r, e)
	case EventCheckpoint:
		r.checkpoint = max(r.checkpoint, e.Index)
	case EventSnapshot:
		m.snapshot(r, e)
	case EventMembers:
		m.members(r, e)
	case EventTrim:
		m.trim(r, e)
	case EventReplica:
		m.replaced(r, e)
	case EventFenced:
		m.fenced(r)
	case EventQuiet:
		m.rests(r, e)
	default: // no oracle judges other kinds of events
	}
	r.seen = true
	r.lives = r.lives || e.Kind != EventWritten && e.Kind != EventPersisted
}

// object adds a violation to the report. The event e shows the violation.
func (m *Monitor) object(o oracle, e *Event, format string, args ...any) {
	m.fail(o, Violation{AtNs: e.AtNs, Seq: e.Seq, Group: e.Group, Node: e.Node}, "%s", m.placed(e.Group, fmt.Sprintf(format, args...)))
}

// namedReplicas matches text such as "replica 2" or "replicas 2 and 3", and replicaID matches the
// ids in it.
var (
	namedReplicas = regexp.MustCompile(`\breplicas? \d+( and \d+)?`)
	replicaID     = regexp.MustCompile(`\d+`)
)

// placed adds "(node N)" after each replica id in a message, because users know their nodes but not
// the ids of replicas.
func (m *Monitor) placed(group uint64, message string) string {
	g := m.groups[group]
	if g == nil {
		return message
	}
	return namedReplicas.ReplaceAllStringFunc(message, func(names string) string {
		return replicaID.ReplaceAllStringFunc(names, func(id string) string {
			for _, r := range g.replicas {
				if strconv.FormatUint(r.id, 10) == id && r.node != 0 {
					return fmt.Sprintf("%s (node %d)", id, r.node)
				}
			}
			return id
		})
	})
}

// Finish returns the report of the run. Its violations are in the order of the events.
func (m *Monitor) Finish() Report {
	for _, id := range slices.Sorted(maps.Keys(m.nodes)) {
		for _, r := range m.nodes[id].replicas {
			if r.owed.Kind != EventNone {
				m.settle(r)
			}
		}
	}
	return Report{Violations: slices.Clone(m.violations), Verdicts: m.verdicts(), ISR: m.isr, Excused: m.excuses.Costs()}
}

// Violations returns how many violations were found so far. With this number, a caller can end a
// run at the first violation.
func (m *Monitor) Violations() int {
	n := 0
	for _, f := range m.found {
		n += f
	}
	return n
}
