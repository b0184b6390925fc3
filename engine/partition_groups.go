package engine

import (
	"cmp"
	"hash/fnv"
	"iter"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/groups"
	"github.com/lockstep-log/lockstep/engine/internal/transactions"
	"github.com/lockstep-log/lockstep/engine/memstate"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/replica"
)

// GroupTopic is the topic that stores consumer groups. It is created when a client first looks for
// the coordinator of its group. Kafka's topic has the same name, and tools expect it.
const GroupTopic = "__consumer_offsets"

// groupPartitions is the number of partitions of GroupTopic. It must never change, because the hash
// of a group's id modulo this number selects the partition of the group.
const groupPartitions = 16

// coordination is the coordinator of a partition of GroupTopic.
type coordination struct {
	coordinator  *groups.Coordinator       // nil if this node does not lead the partition
	transactions *transactions.Coordinator // nil if coordinator is
	term         uint64                    // the term in which the node leads
}

// coordinate is called at each tick. It starts a coordinator for each partition of GroupTopic that
// this node has begun to lead, and ends the coordinators of partitions that it does not lead any
// more.
func (n *Node) coordinate() {
	if n.managed == nil || n.managed.current() == nil {
		return
	}
	t := n.managed.current().Topic(GroupTopic)
	if t == nil || !t.Groups {
		return
	}
	for number := range int32(t.Partitions()) {
		if p := n.partitionOf(t.Group(number)); p != nil {
			if p.coordinate(); p.transactions != nil {
				p.transactions.Tick()
			}
		}
	}
}

func (p *partition) coordinate() {
	machine, ok := p.machine.(*memstate.Machine[*groups.State])
	if !ok {
		return
	}
	c := &p.coordination
	leads := p.serves() && !p.ended && p.checkLeader() == nil
	if was := c.coordinator; was != nil && (!leads || c.term != p.replica.Term()) {
		ended := c.transactions
		c.coordinator, c.transactions = nil, nil
		was.Close()
		ended.Close()
	}
	if leads && c.coordinator == nil {
		term := p.replica.Term()
		c.term, c.transactions = term, p.newTransactionCoordinator(machine, term)
		c.coordinator = groups.New(groups.Host{
			Clock:   coordinatorClock{p.node.env.Clock, p},
			Entropy: p.node.env.Entropy, State: machine.State, NowMs: p.node.clock.NowMs,
			Session:   cmp.Or(p.node.cfg.ConsumerSession, defaultConsumerSession),
			Retention: p.node.cfg.OffsetRetention,
			MaxBytes:  func() int { return p.node.settings.leastBatch },
			Topics:    func() groups.Topics { return subscribable{p.node.managed.current()} },
			Deleted: func(topic uint64) bool {
				s := p.node.managed.current()
				return s != nil && s.Deleted(metadata.TopicID(topic))
			},
			InDoubt: p.replica.InDoubt,
			Propose: func(data []byte, done func(groups.Code)) {
				if p.replica.Term() != term { // another leader may have changed the groups meanwhile
					done(groups.NotCoordinator)
					return
				}
				p.replica.Propose(append(replica.AppendCommand(nil), data...), groupTimeout, func(o replica.Outcome) { done(groupCode(o)) })
			},
		})
	}
}

// coordinatorClock closes the coordinator of a partition before its timer runs, if the node does not lead any more.
// Otherwise it could end a rebalance before the next tick, although the replica already has another leader's changes.
type coordinatorClock struct {
	env.Clock
	p *partition
}

func (c coordinatorClock) AfterFunc(d time.Duration, f func()) env.Timer {
	return c.Clock.AfterFunc(d, func() {
		c.p.coordinate()
		f() // this has no effect on a closed coordinator
	})
}

// subscribable has the topics that consumers can subscribe to.
type subscribable struct{ state *metadata.State }

func (s subscribable) Version() uint64 { return s.state.Version() }

func (s subscribable) Topic(name string) (groups.Topic, bool) {
	t := s.state.Topic(name)
	if t == nil || t.Groups {
		return groups.Topic{}, false
	}
	return groups.Topic{ID: uint64(t.ID), Name: t.Name, Partitions: int32(t.Partitions())}, true
}

func (s subscribable) All() iter.Seq[groups.Topic] {
	return func(yield func(groups.Topic) bool) {
		for t := range s.state.Topics() {
			if found, ok := s.Topic(t.Name); ok && found.ID == uint64(t.ID) && !yield(found) {
				return
			}
		}
	}
}

// groupTimeout is how long a change of a group may wait for its replication, as in Kafka. After this
// time, the client gets an error that makes it try again.
const groupTimeout = 5 * time.Second

// storesGroups reports whether a replica on this disk stores consumer groups, and not a log. The names
// of its files show this. After a restart, the metadata may not show it, because this node's copy of
// the metadata may be old or damaged.
func (n *Node) storesGroups(t *env.Task, g env.GroupID) bool {
	if n.cfg.NewMachine != nil {
		return false // there are no consumer groups, but a user's files may have the same names
	}
	names, err := t.List(n.env.Disk, machineDir(g))
	return err == nil && memstate.Owns(names)
}

// groupCode returns the code that clients of consumer groups get for the outcome of a change or of a
// read barrier.
func groupCode(o replica.Outcome) groups.Code {
	switch codeOf(o.Err) {
	case None:
		return groups.OK
	case NotLeaderOrFollower:
		return groups.NotCoordinator
	case ThrottlingQuotaExceeded:
		return groups.CoordinatorLoadInProgress // clients try again without looking for another coordinator
	default:
		return groups.CoordinatorNotAvailable
	}
}

// groupPartition returns the partition of GroupTopic that stores a group. Earlier versions chose it by
// names that were not UTF-8. Clients send these names in another form now (see groups.State.Stored), and
// such a group stays where it is. Every node must choose the same partition, so this is only done in
// clusters in which every node stores all groups, which are those of up to three nodes.
func (n *Node) groupPartition(group string) int32 {
	if strings.Contains(group, "\uFFFD") {
		if number, found := n.partitionOfOldName(group); found {
			return number
		}
	}
	return hashedPartition(group)
}

// partitionOfOldName looks for a group in all partitions of GroupTopic. found is false if this node does
// not have all of them.
func (n *Node) partitionOfOldName(group string) (number int32, found bool) {
	for i := range int32(groupPartitions) {
		spec := n.lookUp(GroupTopic, i)
		if spec == nil {
			return 0, false
		}
		p := n.partitionOf(spec.Group)
		if p == nil {
			return 0, false
		}
		machine, ok := p.machine.(*memstate.Machine[*groups.State])
		if !ok || found || !p.serves() {
			continue
		}
		if _, here := machine.State().Stored(group); here {
			number, found = i, true
		}
	}
	return number, found
}

func hashedPartition(group string) int32 {
	h := fnv.New32a()
	_, _ = h.Write([]byte(group)) // writing to a hash never fails
	return int32(h.Sum32() % groupPartitions)
}

// Coordinator returns the coordinator of a consumer group, or nil if this node does not coordinate it
// now.
func (n *Node) Coordinator(group string) *groups.Coordinator {
	if p, code := n.findGroup(group); code == None {
		p.coordinate()
		return p.coordinator
	}
	return nil
}

// GroupBarrier calls `done` as soon as the coordinator of a group on this node has everything that
// was acknowledged before this call. If this node was deposed and does not know it yet, `done` gets
// an error instead. If this node was just elected, it first waits until it can serve.
func (n *Node) GroupBarrier(group string, timeout time.Duration, done func(groups.Code)) {
	p, code := n.findGroup(group)
	if code != None {
		done(groups.NotCoordinator)
		return
	}
	p.onceLeading(timeout, func() {
		p.readBarrier(timeout, func(err error) { done(groupCode(replica.Outcome{Err: err})) })
	})
}

// Coordinators returns the coordinators of all groups that this node coordinates now.
func (n *Node) Coordinators() (all []*groups.Coordinator) {
	n.coordinate()
	for p := range n.hosted() {
		if p.coordinator != nil {
			all = append(all, p.coordinator)
		}
	}
	return all
}

// expireOffsets removes old offsets of the groups that this node coordinates. It leaves out partitions with a
// change that has timed out and may still be applied: that may be a commit, which the removal would undo.
func (n *Node) expireOffsets() {
	n.coordinate()
	for p := range n.hosted() {
		if p.coordinator != nil && !p.replica.InDoubt() {
			p.coordinator.Expire(n.clock.ExpiryMs())
		}
	}
}

func (n *Node) findGroup(group string) (*partition, Code) {
	spec := n.lookUp(GroupTopic, n.groupPartition(group))
	if spec == nil || !spec.Groups || !n.Ready() {
		return nil, LeaderNotAvailable
	}
	if p := n.partitionOf(spec.Group); p != nil {
		return p, None
	}
	return nil, NotLeaderOrFollower
}
