package clients

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/clientside"
	"github.com/lockstep-log/lockstep/engine/client"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// lookEvery is the pause between two checks whether every partition has an owner.
const lookEvery = 50 * time.Millisecond

// Consumers are the consumer groups of a run. Their members are clients that speak Kafka's classic
// group protocol or its consumer protocol (KIP-848). The members read the load's topic, and commit
// how far they have read. Each member may leave, crash, pause and come back.
type Consumers struct {
	c       Cluster
	groups  []*consumerGroup
	seen    checker.Consumers
	stamp   uint64 // logical time; it grows with each event of the history
	tags    int    // number of commits so far, which makes the metadata of each commit unique
	closed  bool   // members neither come nor go any more, and do not read
	over    bool   // no member runs any more
	changed sim.Time
}

type consumerGroup struct {
	all         *Consumers
	id          string
	cooperative bool // members keep their partitions during a rebalance (KIP-429)
	assigns     bool // the coordinator assigns the partitions (KIP-848)
	seats       []*seat
	auditor     *auditor
	changes     bool // the group may be deleted, and its members may change to another protocol
	transacts   bool // the members neither read nor commit, because transactions do that for them
	deleted     bool // somebody has asked to delete the group

	movedNs sim.Time // when a member last learned that its coordinator had changed
}

// seat is a member that may leave its group and come back. At most one process runs for it, except
// when a static member is started again while its first process still exists.
type seat struct {
	group    *consumerGroup
	number   int // number of the client
	draw     *sim.Rand
	habits   groupHabits
	instance string // group.instance.id; empty if the member is not static
	conn     *kafkaConn
	api      *client.Client // for reading records
	process  *consumer      // nil while no process runs for the member
	stray    *consumer      // the former process of a static member, which does not know that it was replaced
}

// NewConsumers returns the consumer groups that the schedule asks for. Their clients have consecutive numbers,
// which begin with `first`.
func NewConsumers(c Cluster, first int) *Consumers {
	all, w := &Consumers{c: c}, &c.Schedule().Workload
	for i := range w.ConsumerGroups {
		draw := c.Scheduler().Rand("group", uint64(i))
		g := &consumerGroup{all: all, id: fmt.Sprintf("group-%d", i+1), cooperative: draw.Chance(1, 2)}
		g.assigns, g.changes = i >= w.ConsumerGroups-w.ConsumerProtocolGroups, w.GroupActsPerMinute > 0
		first = all.add(g, groupMembers(w), first, draw)
	}
	if w.TransactionalIDs > 0 {
		draw := c.Scheduler().Rand(transactionGroup, 0)
		g := &consumerGroup{all: all, id: transactionGroup, cooperative: draw.Chance(1, 2), assigns: draw.Chance(1, 2), transacts: true}
		all.add(g, w.TransactionalIDs, first, draw)
	}
	return all
}

// add adds a group whose clients have the numbers from `first` on, and returns the next free number.
func (q *Consumers) add(g *consumerGroup, members, first int, draw *sim.Rand) (next int) {
	for i := range members {
		g.seats = append(g.seats, newSeat(g, first+i, draw.Chance(1, 3)))
	}
	g.auditor = newAuditor(g, first+members)
	q.groups = append(q.groups, g)
	return first + members + 1
}

func groupMembers(w *schedule.WorkloadSpec) int { return max(w.GroupMembers, 1) }

// CountConsumers returns the number of clients that the consumer groups need: one for each member,
// and an auditor for each group.
func CountConsumers(w *schedule.WorkloadSpec) int {
	return w.ConsumerGroups*(groupMembers(w)+1) + CountTransactors(w) // transactions have a group of their own
}

func newSeat(g *consumerGroup, number int, static bool) *seat {
	c := g.all.c
	s := &seat{group: g, number: number, draw: c.Scheduler().Rand("consumer", uint64(number))}
	s.habits = drawGroupHabits(s.draw, static, time.Duration(c.Schedule().Workload.GroupTimeoutNs))
	s.adapt()
	s.habits.beatEvery, s.habits.think = g.hurry(s.habits.beatEvery), g.hurry(s.habits.think)
	if static {
		s.instance = fmt.Sprintf("instance-%d", number)
	}
	s.conn = &kafkaConn{c: c, from: number, kafkaHabits: drawKafkaHabits(s.draw), nearby: newNearby(c.Schedule(), number)}
	cfg := client.DefaultConfig()
	cfg.Nodes = c.Nodes()
	cfg.AttemptTimeout = time.Second
	s.api = client.New(c.Clock(), s.conn, c.Scheduler().Rand("consumer-retry", uint64(number)), cfg)
	return s
}

// adapt makes the member use versions of requests that its group's protocol needs.
func (s *seat) adapt() {
	if s.group.assigns {
		if session := time.Duration(s.group.all.c.Schedule().Engine.ConsumerSessionNs); session > 0 {
			s.habits.beatEvery = min(s.habits.beatEvery, session/3)
		}
		s.habits.commit, s.habits.offsets = 9, int16(s.draw.Between(1, 9)) // the first version of a commit that knows member epochs
	}
}

// SetNodes tells the consumers which nodes are present.
func (q *Consumers) SetNodes(nodes []env.NodeID) {
	for _, g := range q.groups {
		for _, s := range g.seats {
			s.api.SetNodes(nodes)
		}
	}
}

// Start makes the members come, each after a random time.
func (q *Consumers) Start() {
	for _, g := range q.groups {
		for _, s := range g.seats {
			q.c.Scheduler().After(g.hurry(s.draw.Duration(0, 5*time.Second)), s.come)
		}
		q.c.Scheduler().After(time.Second, g.auditor.audit)
		if !g.transacts {
			newGroupOperator(g).work()
		}
	}
}

// hurry shortens a wait in the group of transactions, whose partitions have to move while a transaction is open.
func (g *consumerGroup) hurry(d time.Duration) time.Duration {
	if g.transacts {
		return d / 5
	}
	return d
}

// History returns what the consumers have seen, for the oracles. It leaves out groups that may have been deleted.
func (q *Consumers) History() *checker.Consumers {
	// The oracle exactly-once judges the offsets that transactions commit.
	q.seen.Offsets = slices.DeleteFunc(q.seen.Offsets, func(o checker.OffsetOp) bool {
		return o.Group == transactionGroup
	})
	deleted := map[string]bool{}
	for _, g := range q.groups {
		deleted[g.id] = g.deleted
	}
	clientside.ExcuseDeletedGroups(q.c.Findings(), q.c.Schedule(), &q.seen, deleted)
	return &q.seen
}

// next returns the logical time of a new event.
func (q *Consumers) next() uint64 {
	q.stamp++
	return q.stamp
}

// come starts the member's process, unless it runs.
func (s *seat) come() {
	q := s.group.all
	if q.over || s.process != nil {
		return
	}
	q.changed = q.c.Scheduler().Now()
	s.process = newConsumer(s)
	s.process.step()
	s.process.beat()
	if !q.closed {
		s.plan()
	}
}

// comeBack starts the process of a member that was away. At the end of the run it does nothing,
// because other members must then take over the partitions of those that are away.
func (s *seat) comeBack() {
	if !s.group.all.closed {
		s.come()
	}
}

// plan chooses when the member's process will be interrupted.
func (s *seat) plan() {
	p := s.process
	s.group.all.c.Scheduler().After(s.draw.Duration(3*time.Second, 20*time.Second), func() {
		if s.process == p && !s.group.all.closed {
			s.interrupt()
		}
	})
}

// interrupt ends or pauses the member's process.
func (s *seat) interrupt() {
	k := s.group.all.c.Scheduler()
	p := s.process
	away := s.draw.Duration(200*time.Millisecond, 12*time.Second)
	switch kind := s.draw.Pick(4); {
	case kind == 0:
		p.leave()
	case kind == 1:
		p.end()
		k.After(away, s.comeBack)
	case kind == 2 && s.instance != "" && s.stray == nil:
		// Another process replaces the member's process, for example because a supervisor believes
		// that the first one has died.
		s.stray, s.process = p, nil
		p.pause(away)
		s.come()
	default:
		p.pause(away)
		s.plan()
	}
}

// Close is called when the load ends. It lets paused members continue, and starts some of those that are
// away, so that each group has at least one member. After that, members neither join nor leave their group.
func (q *Consumers) Close() {
	q.closed = true
	q.changed = q.c.Scheduler().Now()
	for _, g := range q.groups {
		for i, s := range g.seats {
			if s.stray != nil {
				s.stray.end()
			}
			switch {
			case s.process != nil:
				s.process.hangs = 0
				s.process.resume()
			case i == 0 || s.draw.Chance(1, 2):
				s.come()
			}
		}
	}
}

// Settle waits until every partition has an owner. Then it asks for all committed offsets once more,
// and ends the processes of the members.
func (q *Consumers) Settle() {
	k := q.c.Scheduler()
	since := k.Now()
	for _, g := range q.groups {
		within := clientside.OwnersWithin(q.c.Schedule(), !g.assigns || g.changes)
		for {
			missing := g.unowned()
			moved := min(g.movedNs, since+int64(within)) // coordinators that change for ever are no excuse
			from := max(since, q.changed, moved)
			if len(missing) > 0 && k.Now()-from <= int64(within) {
				k.Run(k.Now() + sim.Time(lookEvery))
				continue
			}
			for partition := range int32(q.c.Schedule().Partitions) {
				w := checker.Wait{Group: g.id, Place: place(partition), SinceNs: from, AtNs: from, LimitNs: int64(within)}
				if slices.Contains(missing, partition) {
					w.AtNs = k.Now()
				}
				q.seen.Waits = append(q.seen.Waits, w)
			}
			break
		}
	}
	q.over = true
	for _, g := range q.groups {
		if !q.c.Until(clientside.OwnersWithin(q.c.Schedule(), false), g.auditor.last()) {
			q.c.Findings().Violate(checker.GroupProgress, fmt.Sprintf(
				"nobody answers which offsets %s has committed", g.id))
		}
		g.auditor.silent = true
		for _, s := range g.seats {
			if s.process != nil {
				s.process.end()
			}
		}
	}
}

// unowned returns the partitions that no member reads.
func (g *consumerGroup) unowned() (missing []int32) {
	for partition := range int32(g.all.c.Schedule().Partitions) {
		if !slices.ContainsFunc(g.seats, func(s *seat) bool { return s.process != nil && s.process.reads(partition) }) {
			missing = append(missing, partition)
		}
	}
	return missing
}

func place(partition int32) checker.Place { return checker.Place{Topic: Topic, Partition: partition} }
