package metadata

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/varints"
)

// Decode reads the encoding that State.Append has written. It checks the format, and the invariants without which
// the program could not work with the state. What commands may do is not its concern: whatever they have committed
// must load.
func Decode(b []byte) (*State, error) {
	if len(b) == 0 {
		return nil, fmt.Errorf("%w: a state of no bytes", ErrMalformed)
	}
	if b[0] != stateVersion && b[0] != sectionsVersion {
		return nil, fmt.Errorf("%w: a state of version %d", ErrVersion, b[0])
	}
	d := &decoder{reader: reader{varints.Reader{B: b[1:]}}, t: &transaction{edit: new(edit)}}
	d.head()
	d.allNodes()
	d.allTopics()
	if b[0] == sectionsVersion {
		d.sections()
	}
	if d.newer {
		return nil, fmt.Errorf("%w: %w", ErrVersion, d.why)
	}
	if d.why != nil {
		return nil, fmt.Errorf("%w: %w", ErrMalformed, d.why)
	}
	if err := d.end("a state"); err != nil {
		return nil, err
	}
	next := d.t.State
	return &next, nil
}

// decoder reads a state into a transaction.
type decoder struct {
	reader
	t     *transaction
	why   error // the first broken invariant
	newer bool  // the state has a section that this program does not know
}

// need is called with the result of checking an invariant. If `holds` is false and there is no
// earlier error, it stores an error with the given text.
func (d *decoder) need(holds bool, format string, args ...any) {
	if !holds && !d.Bad {
		d.why = fmt.Errorf(format, args...)
		d.Fail()
	}
}

// must stores the given error, unless it is nil or there is an earlier one.
func (d *decoder) must(bad *Error) {
	if bad != nil {
		d.need(false, "%s", bad.Text)
	}
}

func (d *decoder) head() {
	s := &d.t.State
	s.cluster, s.version = d.Uvarint(), d.Uvarint()
	s.maxMessage = int64(d.UpTo(maxBytes))
	s.nextGroup, s.nextTopic, s.nextProducer = env.GroupID(d.Uvarint()), TopicID(d.Uvarint()), d.UpTo(math.MaxInt64)
	d.need(s.cluster != 0 && s.maxMessage >= minBatchBytes, "cluster %d, batches of %d bytes", s.cluster, s.maxMessage)
	d.need(s.nextGroup >= firstGroup && s.nextTopic > 0 && s.nextProducer > 0, "a counter is 0")
	s.defaults = d.configs()
	for _, k := range Keys() {
		if _, ok := s.defaults.Get(k); k.later() {
			d.need(!ok, "a default of %s", k)
		} else {
			d.need(ok, "no default of %s", k)
		}
	}
}

// configs reads settings. They must be ordered by key, and no key may appear twice.
func (d *decoder) configs() Configs {
	list := d.settings()
	d.must(checkSettings(list, nil, maxBytes))
	ordered := slices.IsSortedFunc(list, func(a, b Setting) int { return int(a.Key) - int(b.Key) })
	d.need(ordered, "settings out of order")
	if d.Bad {
		return Configs{}
	}
	return Configs{}.with(list, nil)
}

func (d *decoder) allNodes() {
	last := env.NodeID(0)
	for range d.Count(MaxNodes) {
		id := env.NodeID(d.UpTo(MaxNodeID))
		state := NodeState(d.Byte())
		n := Node{id, d.Text(MaxText), d.Text(MaxText), d.Uvarint(), d.Uvarint(), state}
		d.need(id > last, "node %d follows %d", id, last)
		d.need(state >= Joining && state <= Gone, "node %d: state %d", id, state)
		d.need(n.Disk != 0 || state != Active, "node %d is active without a disk", id)
		if d.Bad {
			return
		}
		d.t.putNode(n)
		last = id
	}
}

func (d *decoder) allTopics() {
	last := TopicID(0)
	for range d.Count(MaxPartitions) {
		topic := d.topic()
		d.need(topic.ID > last && topic.ID < d.t.nextTopic, "topic %d follows %d; the next is %d", topic.ID, last, d.t.nextTopic)
		if d.Bad {
			return
		}
		last = topic.ID
		d.t.putTopic(topic)
		if d.partitions(topic); d.Bad {
			return
		}
		if !topic.Deleting || topic.alive > 0 {
			d.need(d.t.colliding(topic.Name) == nil, "topic %s is there twice", topic.Name)
			d.t.nameTopic(topic, true)
		}
	}
}

func (d *decoder) topic() *Topic {
	t := &Topic{ID: TopicID(d.Uvarint()), Name: d.Text(MaxTopicName)}
	flags := d.UpTo(topicDeleting | topicUnreplicated | topicToken | topicGroups)
	if flags&topicToken != 0 {
		t.Token = d.token()
	}
	t.Deleting, t.Unreplicated, t.Groups = flags&topicDeleting != 0, flags&topicUnreplicated != 0, flags&topicGroups != 0
	t.Created = d.UpTo(d.t.version)
	t.FirstFactor = int(d.UpTo(MaxFactor))
	t.Configs, t.ConfigVersion = d.configs(), d.UpTo(d.t.version)
	t.runs = list(&d.reader, MaxPartitions, func() run {
		return run{env.GroupID(d.Uvarint()), int(d.UpTo(MaxPartitions))}
	})
	if d.Bad {
		return t
	}
	d.need(t.FirstFactor > 0, "topic %s: the replication factor is 0", t.Name)
	d.need(t.FirstFactor == 1 || !t.Unreplicated, "topic %s is unreplicated, and has several replicas", t.Name)
	next, total := firstGroup, 0
	for i, r := range t.runs {
		// Topic.grown joins adjacent runs of groups, so there must be a gap between two runs.
		d.need(r.count > 0 && r.first >= next && (i == 0 || r.first > next), "topic %s: groups out of order", t.Name)
		next, total = r.first+env.GroupID(r.count), total+r.count
		d.need(next > r.first && next <= d.t.nextGroup, "topic %s: groups beyond the next, %d", t.Name, d.t.nextGroup)
		d.need(total <= MaxPartitions, "topic %s: too many partitions", t.Name)
	}
	d.need(len(t.runs) > 0, "topic %s has no partitions", t.Name)
	return t
}

// partitions reads the partitions of a topic and stores them. It completes the fields of t that follow from them.
func (d *decoder) partitions(t *Topic) {
	for number, g := range t.numbered {
		p := d.partition(t, number, g)
		if d.Bad {
			return
		}
		d.need(p != nil || t.Deleting, "%s/%d is gone", t.Name, number)
		d.need(d.t.Partition(g) == nil, "group %d is there twice", g)
		if d.Bad {
			return
		}
		if p == nil {
			continue
		}
		t.left++
		if t.Deleting {
			if p.alive() {
				t.alive++
			}
			d.t.updateHolders(nil, p)
			d.t.groups.set(d.t.edit, uint64(g), p)
			continue
		}
		if number == 0 {
			t.Factor = len(p.Targets)
		}
		d.t.putPartition(nil, p)
	}
	d.need(t.left > 0, "topic %s has no partition left", t.Name)
	d.need(d.t.groups.size <= MaxPartitions, "%d partitions", d.t.groups.size)
}

func (d *decoder) partition(t *Topic, number int32, g env.GroupID) *Partition {
	flags := d.UpTo(partitionFlags)
	if flags == 0 {
		return nil
	}
	p := &Partition{Topic: t.ID, Number: number, Group: g, Unreplicated: t.Unreplicated}
	p.Genesis = list(&d.reader, MaxFactor, d.origin)
	p.Targets = d.nodes()
	p.TargetsVersion = d.UpTo(d.t.version)
	p.Settled = d.Uvarint()
	for _, f := range [...]struct {
		flag  uint64
		nodes *[]env.NodeID
	}{{partitionMoving, &p.Before}, {partitionTried, &p.Tried}, {partitionDropped, &p.Dropped}} {
		if flags&f.flag != 0 {
			*f.nodes = list(&d.reader, MaxNodes, func() env.NodeID { return env.NodeID(d.Uvarint()) })
			d.need(len(*f.nodes) > 0, "group %d: an empty list", g)
		}
	}
	d.need(flags&partitionThere != 0, "group %d: flags %x", g, flags)
	d.checkPartition(t, p)
	return p
}

func (d *decoder) origin() Origin {
	o := Origin{Node: env.NodeID(d.Uvarint()), Replica: env.ReplicaID(d.Uvarint())}
	if len(d.B) < 8 {
		d.Fail()
		return o
	}
	o.Disk = binary.LittleEndian.Uint64(d.B)
	d.B = d.B[8:]
	return o
}

func (d *decoder) checkPartition(t *Topic, p *Partition) {
	if d.Bad {
		return
	}
	for _, nodes := range [...][]env.NodeID{p.Targets, p.Before, p.Tried, p.Dropped} {
		for i, n := range nodes {
			_, known := d.t.Node(n)
			d.need(known && !slices.Contains(nodes[:i], n), "group %d: node %d is unknown or named twice", p.Group, n)
		}
	}
	d.need(len(p.Targets) > 0 && len(p.Targets) <= MaxFactor && len(p.Before) <= MaxFactor,
		"group %d: %d and %d replicas", p.Group, len(p.Targets), len(p.Before))
	d.need(!t.Unreplicated || (len(p.Targets) == 1 && !p.Moving()),
		"group %d is unreplicated, and moves or has several replicas", p.Group)
	d.need(len(p.Tried) == 0 || p.Moving(), "group %d tried nodes without moving", p.Group)
	d.need(slices.IsSorted(p.Tried) && slices.IsSorted(p.Dropped), "group %d: nodes out of order", p.Group)
	for _, n := range p.Tried {
		d.need(!slices.Contains(p.Targets, n) && !slices.Contains(p.Before, n), "group %d: node %d is in two lists",
			p.Group, n)
	}
	d.need(len(p.Genesis) > 0, "group %d has no origin", p.Group)
	all := *p
	all.Dropped = nil
	holders := all.Holders()
	for _, n := range p.Dropped {
		d.need(t.Deleting && slices.Contains(holders, n), "group %d: node %d cannot have dropped it", p.Group, n)
	}
	d.need(len(p.Dropped) < len(holders), "group %d: all nodes have dropped it", p.Group)
}
