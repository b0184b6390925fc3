package engine

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/internal/rollback"
	"github.com/lockstep-log/lockstep/engine/journal"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/engine/replica"
	"github.com/lockstep-log/lockstep/engine/wal"
)

// Remains describes what is left of a cluster in the data directory of one node.
type Remains struct {
	Others []NodeInfo // nodes that are given up together with their data
	Copies []LastCopy // this node's copies of groups, sorted by group
	// Missing has the names of the partitions of which the data directory has no usable copy.
	Missing []string
	// Unreplicated has the names of the partitions whose only copy is in the data directory.
	// TakeOver does not change them.
	Unreplicated []string
	// Cluster is the metadata of a managed cluster, as far as the directory has it.
	Cluster *metadata.State
}

// LastCopy describes the copy of one group in a node's data directory. The other copies may be lost.
type LastCopy struct {
	Group     env.GroupID
	Replica   env.ReplicaID // the replica id under which the group continues
	Topic     string        // empty for the metadata group, and if the topic is not known
	Partition int32
	Start     int64 // log start offset; -1 if the state machine is not a log
	End       int64 // log end offset
	// Unsure is the number of records after End. This node does not know whether they were
	// acknowledged, so TakeOver keeps them.
	Unsure int64
	// Term is the newest term that the copy knows, and Index the index of its last entry. Of two copies, the
	// one with the higher Index usually has more.
	Term, Index uint64
	Others      []env.NodeID // other nodes that had a vote in the group
	Stands      bool         // the group needs no other nodes, so TakeOver does not change it
	Usable      bool
	Whole       bool // there is no sign that records are missing
	// Problem says why the copy is not whole, may be old, or cannot be used.
	Problem string
}

// Broken returns the names of the groups whose copy on this node is not whole. Other nodes may have
// better copies of these groups.
func (r *Remains) Broken() (names []string) {
	for i := range r.Copies {
		if c := &r.Copies[i]; !c.Whole {
			names = append(names, c.Name())
		}
	}
	return names
}

// Lacks returns the names in Broken and in Missing.
func (r *Remains) Lacks() []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(r.Broken(), r.Missing))))
}

// Name returns the name of the copied group, as users see it.
func (c *LastCopy) Name() string {
	switch {
	case c.Topic == "" && c.Group == metadataGroup:
		return "the metadata (topics and nodes)"
	case c.Topic == "":
		return fmt.Sprintf("group %d, whose topic is not known", c.Group)
	}
	return partitionName(c.Topic, c.Partition)
}

// Stands reports whether every group with a usable copy can continue without the other nodes. If
// so, TakeOver is only needed if the directory was restored from a copy, so that no id or epoch repeats.
func (r *Remains) Stands() bool {
	return !slices.ContainsFunc(r.Copies, func(c LastCopy) bool { return c.Usable && !c.Stands })
}

// TakeOver is the last resort for a cluster that has lost its quorum for good. It makes the node of
// this data directory continue alone with the data that it has, and gives up all other nodes. The
// node must be stopped. Before anything is changed, the function `confirm` is called with a
// description of the data in the directory. If it returns an error, nothing is changed. The
// function `done` is called once, at the end. The returned function `stop` ends a takeover that is
// under way, as a crash would: `done` is not called, and TakeOver can be started again.
//
// The file takeover.go in package replica describes how a group continues, and why old members do
// no harm if they come back. In a managed cluster, the metadata then says that the other nodes are
// gone. It places each partition of which this node has a usable copy on this node alone. Settings stay
// as they are, so min.insync.replicas applies again when a partition has enough replicas. If one of
// the other nodes comes back, it is told that its data is outdated, and stops (node_rollback.go).
// In a static cluster the other nodes can come back, and get fresh replica ids.
func TakeOver(e env.Env, cfg Config, confirm func(Remains) error, done func(Remains, error)) (stop func()) {
	return onRemains(e, cfg, func(t *env.Task, n *Node, r *Remains) error {
		if err := confirm(*r); err != nil {
			return err
		}
		return n.continueAlone(t, r)
	}, done)
}

// remainsWork is work on the replicas of a stopped node. They have applied the entries that are known to be committed.
type remainsWork func(t *env.Task, n *Node, r *Remains) error

// onRemains opens the data directory of a stopped node, does the work, and closes it.
func onRemains(e env.Env, cfg Config, work remainsWork, done func(Remains, error)) (stop func()) {
	n := newNode(e, cfg, Events{Failed: func(err error) { done(Remains{}, err) }})
	n.tasks.Go("take over", func(t *env.Task) {
		r, err := n.workOnRemains(t, work)
		n.kill()
		done(r, err)
	})
	return n.Kill
}

func (n *Node) workOnRemains(t *env.Task, work remainsWork) (Remains, error) {
	if err := n.openJournal(t); err != nil {
		return Remains{}, err
	}
	r, err := n.remains(t)
	if err == nil {
		err = work(t, n, &r)
	}
	for _, p := range n.replicated {
		if p.machine != nil {
			p.machine.Close()
		}
	}
	closed := t.AwaitError(n.journal.Close)
	return r, cmp.Or(err, closed)
}

// remains finds out which groups have a usable copy in this node's data directory.
func (n *Node) remains(t *env.Task) (r Remains, err error) {
	for _, p := range n.replicated {
		rec := n.journal.Group(p.spec.Group)
		if n.managed != nil {
			if p.follow(n.managed.state); p.placed == nil && p != n.managed.metadata {
				p.spec.Groups = n.storesGroups(t, p.spec.Group) // the metadata may be older than the group
			}
		}
		p.build(rec.Replica)
		c, err := p.lastCopy(t, rec)
		if err != nil {
			return r, err
		}
		if n.managed != nil && p == n.managed.metadata {
			if !c.Usable {
				return r, fmt.Errorf("%w of the cluster's metadata: %s", ErrNoCopy, c.Problem)
			}
			n.managed.state = stateOf(p.machine)
			r.Cluster = n.managed.state
		}
		r.Copies = append(r.Copies, c)
	}
	if !slices.ContainsFunc(r.Copies, func(c LastCopy) bool { return c.Usable }) {
		return r, fmt.Errorf("%w: all data was lost with an earlier disk", ErrNoCopy)
	}
	r.Others = n.givenUp()
	direct := func(g env.GroupID) bool {
		p := n.specOf(g)
		return p != nil && p.Unreplicated && p.on(n.cfg.Node) != 0 ||
			slices.ContainsFunc(n.unreplicated, func(p *partition) bool { return p.spec.Group == g })
	}
	r.Unreplicated = n.names(direct)
	r.Missing = n.names(func(g env.GroupID) bool {
		return !direct(g) && !slices.ContainsFunc(r.Copies, func(c LastCopy) bool { return c.Group == g && c.Usable })
	})
	return r, nil
}

// ErrNoCopy is returned by TakeOver if the directory has no copy that can be used.
var ErrNoCopy = errors.New("engine: the data directory has no usable copy")

// lastCopy describes the copy of the partition on this node, of which it reads every record. It returns an error
// only if the disk fails, or if the copy belongs to another kind of state machine, because such a copy is not lost.
func (p *partition) lastCopy(t *env.Task, rec journal.Recovered) (LastCopy, error) {
	c := LastCopy{Group: p.spec.Group, Replica: rec.Replica, Topic: p.spec.Topic, Partition: p.spec.Partition, Start: -1, End: -1}
	// The replicas of an outdated directory were fenced because the cluster had continued without
	// this node, and not because of damage. So their journal entries can be used. ReadAll uses the
	// entries of a fenced replica only if its parameter `silenced` is true.
	outdated := rec.Fenced != nil && strings.Contains(rec.Fenced.Error(), ErrOutdated.Error())
	found, err := p.replica.ReadAll(t, rec, outdated, func(command []byte) { c.Unsure += recordsIn(command) })
	if errors.Is(err, wal.ErrForeign) {
		return c, fmt.Errorf("engine: open group %d: %w", p.spec.Group, err)
	}
	if err != nil {
		c.Problem = err.Error()
		if p.log != nil && errors.Is(err, wal.ErrDamaged) {
			c.Problem += `; afterwards, "adapter partition recover" keeps what is intact`
		}
		return c, nil
	}
	term, err := p.rebuildLog(t, found)
	if err != nil {
		return c, fmt.Errorf("engine: rebuild group %d: %w", p.spec.Group, err)
	}
	c.Usable = true
	c.Term = max(p.replica.Term(), term)
	c.Index = p.replica.AppliedIndex() + found.Unsure
	if p.log != nil {
		c.Start, c.End = p.log.StartOffset(), p.log.EndOffset()
	}
	members := p.replica.Membership()
	for _, m := range slices.Concat(members.Members, members.Outgoing) {
		if !m.Learner && m.Node != p.node.cfg.Node && !slices.Contains(c.Others, m.Node) {
			c.Others = append(c.Others, m.Node)
		}
	}
	self, member := members.Member(rec.Replica)
	switch {
	case found.Begun:
		c.Whole, c.Problem = true, "an earlier recovery was interrupted"
	case found.Damage != nil:
		c.Problem = found.Damage.Error()
	case outdated:
		c.Problem = "the other nodes had continued without this directory when it was last started, so newer records may be missing"
	case !member && rec.Replica < members.Next:
		c.Problem = "the group had removed this replica, so the copy may be old"
	// In a large cluster, most copies of the metadata are on nodes without a vote. Such a copy may
	// be the only one that is left, so it counts as whole.
	case self.Learner && p.spec.Group == metadataGroup:
		c.Whole, c.Problem = true, "this node had no vote in the group, so the newest changes may be missing"
	case self.Learner, !member: // a new replica may not have the entry that added it yet
		c.Problem = "the replica was still being created, so any number of records may be missing"
	case found.Behind:
		c.Problem = "the replica was not in sync, so records are missing that others had"
	default:
		c.Whole, c.Stands = true, len(c.Others) == 0
	}
	return c, p.verifyLastCopy(t, &c)
}

// verifyLastCopy reads all files of a log, and adds any damage to the description of the copy.
func (p *partition) verifyLastCopy(t *env.Task, c *LastCopy) error {
	if p.keeper == nil || p.log == nil {
		return nil // other state machines have read their whole checkpoint
	}
	if err := p.readFiles(t, func(*env.Task, int64) {}); err != nil && !errors.Is(err, env.ErrNoSpace) {
		return fmt.Errorf("engine: verify group %d: %w", p.spec.Group, err)
	}
	var problems []string
	for _, b := range p.keeper.Bad() {
		problems = append(problems, fmt.Sprintf("%d to %d", b.Base, b.End-1))
	}
	if len(problems) > 0 {
		damage := "there are damaged records in the offsets " + metadata.Enumerate(problems)
		c.Whole = false
		c.Problem = strings.TrimSuffix(damage+"; "+c.Problem, "; ")
	}
	return nil
}

// recordsIn returns the number of records that a command adds to a log.
func recordsIn(command []byte) int64 {
	if !wal.IsBatchCommand(command) {
		return 0
	}
	h, err := record.ParseHeader(wal.BatchOf(command))
	if err != nil {
		return 0
	}
	return int64(h.LastOffsetDelta) + 1
}

// givenUp returns the nodes that a takeover gives up: all other nodes of the cluster.
func (n *Node) givenUp() (others []NodeInfo) {
	if n.managed == nil {
		return slices.DeleteFunc(slices.Clone(n.cfg.Topology.Nodes), func(o NodeInfo) bool { return o.ID == n.cfg.Node })
	}
	for one := range n.managed.state.Nodes() {
		if one.ID != n.cfg.Node && one.State != metadata.Gone {
			others = append(others, NodeInfo{ID: one.ID, Address: one.Address, Rack: one.Rack})
		}
	}
	return others
}

// names returns the names of the partitions whose groups satisfy the condition f.
func (n *Node) names(f func(env.GroupID) bool) (names []string) {
	if n.managed == nil {
		for i := range n.cfg.Topology.Partitions {
			if p := &n.cfg.Topology.Partitions[i]; f(p.Group) {
				names = append(names, partitionName(p.Topic, p.Partition))
			}
		}
		return names
	}
	s := n.managed.state
	for topic := range s.Topics() {
		for p := range s.Partitions(topic) {
			if !topic.Deleting && f(p.Group) {
				names = append(names, partitionName(topic.Name, p.Number))
			}
		}
	}
	return names
}

func partitionName(topic string, number int32) string { return fmt.Sprintf("%s/%d", topic, number) }

// continueAlone changes the groups that need other nodes, so that they continue on this node alone.
// It changes the metadata group last. The new metadata says that the other groups are on this node
// alone, and this must be true before the new metadata is stored. If the process ends before that,
// the next attempt skips the partitions that can already continue alone.
func (n *Node) continueAlone(t *env.Task, r *Remains) error {
	var last *partition // the last group to be taken over
	for i, p := range n.replicated {
		if c := &r.Copies[i]; c.Usable && (!c.Stands || p.givesOutIDs()) {
			last = cmp.Or(last, p)
			if err := p.replica.ReadRest(t); err != nil {
				return fmt.Errorf("engine: the end of group %d cannot be read: %w", p.spec.Group, err)
			}
		}
	}
	// The directory may be a snapshot, and a lost node that returns and knows better must not stop this one. Disown
	// begins a journal file, which releases the entries of fenced replicas, so all checkpoints must come before it.
	// The last step must come after it, because nobody repeats a takeover that looks complete.
	disown := func() { t.Await(n.journal.Disown) }
	if last == nil {
		disown()
	}
	for i, p := range slices.Backward(n.replicated) {
		c := &r.Copies[i]
		var err error
		switch {
		case !c.Usable:
		case c.Stands && !p.givesOutIDs():
			err = p.replica.RaiseTerm(t)
		default:
			sole := p.sole(r, c)
			if p == last {
				sole.Checkpointed = disown
			}
			c.Replica, err = p.replica.TakeOver(t, sole)
		}
		if err != nil {
			return fmt.Errorf("engine: group %d cannot continue alone: %w", p.spec.Group, err)
		}
	}
	return nil
}

// givesOutIDs reports whether the group counts the ids of topics or the epochs of producers. It must then know of a
// takeover even if it needs no other node, because the directory may be a backup.
func (p *partition) givesOutIDs() bool {
	return p.spec.Groups || (p.node.managed != nil && p == p.node.managed.metadata)
}

// sole returns the parameters with which a group continues on this node alone.
func (p *partition) sole(r *Remains, c *LastCopy) replica.Sole {
	n := p.node
	s := replica.Sole{Node: n.cfg.Node, Reason: fmt.Errorf("%w: nodes %v were given up", replica.ErrTakenOver, c.Others)}
	s.Term = c.Term
	switch {
	case n.managed == nil:
		for _, one := range p.spec.Replicas {
			if one.Node != n.cfg.Node {
				s.Learners = append(s.Learners, one.Node)
			}
		}
	case p == n.managed.metadata:
		n.managed.state = stateOf(p.machine)
		r.Others = n.givenUp()
		s.Commands = n.managed.aloneCommands(r)
	}
	return s
}

// aloneCommands returns the commands that adapt the cluster's metadata when only this node is left.
// They remove the other nodes. If this node has a usable copy of a partition, they place the
// partition on this node alone.
func (m *managed) aloneCommands(r *Remains) (commands [][]byte) {
	s := m.state
	do := func(c metadata.Command) {
		// If the metadata refuses the command, there is nothing left to change, and the command is
		// left out.
		if next, _, err := s.Do(s.Version()+1, c); err == nil {
			s, commands = next, append(commands, metadata.AppendCommand(nil, c))
		}
	}
	do(metadata.UndrainNode{Node: m.n.cfg.Node})
	do(m.skipLostIDs(r))
	for _, one := range r.Others {
		if was, _ := s.Node(one.ID); was.Disk != 0 {
			do(metadata.RegisterNode{
				Node: one.ID, Address: one.Address, Rack: one.Rack, Disk: was.Disk, Incarnation: rollback.GivenUp,
			})
		}
		do(metadata.RemoveNode{Node: one.ID, Force: true})
	}
	for i := range r.Copies {
		if c := &r.Copies[i]; c.Usable {
			do(metadata.PlaceAlone{Group: c.Group, Node: m.n.cfg.Node})
		}
	}
	return commands
}

// skipLostIDs returns the command that skips the ids that lost entries or an earlier takeover may have given out.
// Clients remember the ids of topics, so these continue at a random distance. The ids of groups are known only to
// nodes, and this one is the last. So they continue after the groups on its disk, which a damaged copy of the
// metadata may lack.
func (m *managed) skipLostIDs(r *Remains) metadata.SkipIDs {
	const least, most = 1 << 24, 1 << 40
	skip := metadata.SkipIDs{
		Topic: metadata.TopicID(m.state.Counters().Topic + least + m.n.env.Entropy.Uint64()%most),
		Group: m.n.journal.Born() + 1,
	}
	for i := range r.Copies {
		skip.Group = max(skip.Group, r.Copies[i].Group+1)
	}
	return skip
}

// TakenOver returns the number of groups on this node for which TakeOver has ever been used.
func (n *Node) TakenOver() (groups int) {
	for _, p := range n.replicated {
		if replica.Takeovers(p.replica.AppliedIndex()) > 0 {
			groups++
		}
	}
	return groups
}
