package metadata

import (
	"encoding/binary"
	"slices"

	"github.com/lockstep-log/lockstep/engine/env"
)

// CreateTopic creates a topic. If Placement is empty, the state chooses the nodes for the replicas.
// Otherwise Placement lists the nodes of each partition, the preferred leader first, and Partitions
// and Factor must be 0 or match it. The answer is of type TopicCreated.
//
// Token is 0 or a random number. If the answer to a command with a Token is lost, the command may be
// repeated. The second time it changes nothing and has the same answer.
type CreateTopic struct {
	Name       string
	Partitions int32
	Factor     int32
	Placement  [][]env.NodeID
	Configs    []Setting
	// Given has the texts of settings whose values in Configs do not show what was given (see Split),
	// ordered by name.
	Given        []Given
	Unreplicated bool // one replica per partition, without raft
	Groups       bool // its partitions store consumer groups instead of records
	Token        uint64
}

// An encoded CreateTopic has these flags.
const (
	createUnreplicated = 1 << 0
	createToken        = 1 << 1 // the encoded command has a token after the flags
	createGroups       = 1 << 2
)

func (c CreateTopic) kind() kind {
	switch {
	case len(c.Given) > 0:
		return kindCreateTopicGiven
	case c.Groups || anyLater(c.Configs, nil):
		return kindCreateTopicLater
	default:
		return kindCreateTopic
	}
}

func (c CreateTopic) body(dst []byte) []byte {
	dst = appendText(dst, c.Name)
	dst = binary.AppendVarint(dst, int64(c.Partitions))
	dst = binary.AppendVarint(dst, int64(c.Factor))
	dst = appendPlacement(dst, c.Placement)
	flags := byte(0)
	if c.Unreplicated {
		flags |= createUnreplicated
	}
	if c.Groups {
		flags |= createGroups
	}
	dst = appendSettings(dst, c.Configs)
	if c.Token == 0 {
		dst = append(dst, flags)
	} else {
		dst = binary.AppendUvarint(append(dst, flags|createToken), c.Token)
	}
	if len(c.Given) > 0 {
		dst = appendGiven(dst, c.Given)
	}
	return dst
}

func appendPlacement(dst []byte, placement [][]env.NodeID) []byte {
	dst = binary.AppendUvarint(dst, uint64(len(placement)))
	for _, nodes := range placement {
		dst = appendNodes(dst, nodes)
	}
	return dst
}

func (r *reader) placement() [][]env.NodeID { return list(r, MaxPartitions, r.nodes) }

func readCreateTopic(r *reader) Command { return r.createTopic() }

func readCreateTopicGiven(r *reader) Command {
	c := r.createTopic()
	c.Given = r.given()
	return c
}

func (r *reader) createTopic() CreateTopic {
	c := CreateTopic{Name: r.Text(maxText), Partitions: r.Int32(), Factor: r.Int32(), Placement: r.placement(), Configs: r.settings()}
	flags := r.UpTo(createUnreplicated | createToken | createGroups)
	c.Unreplicated, c.Groups = flags&createUnreplicated != 0, flags&createGroups != 0
	if flags&createToken != 0 {
		c.Token = r.token()
	}
	return c
}

// token reads a token. It fails if the token is 0, because 0 means that there is none.
func (r *reader) token() uint64 {
	v := r.Uvarint()
	if v == 0 {
		r.Fail()
	}
	return v
}

func (c CreateTopic) apply(t *transaction) (Answer, *Error) {
	if made := t.Topic(c.Name); made != nil && c.Token != 0 && made.Token == c.Token {
		// The topic may have got more partitions since then.
		return TopicCreated{made.ID, made.Group(0), min(max(int(c.Partitions), len(c.Placement)), made.Partitions())}, nil
	}
	if bad := c.checkName(&t.State); bad != nil {
		return nil, bad
	}
	targets, bad := c.targets(&t.State, None)
	if bad != nil {
		return nil, bad
	}
	if bad := checkSettings(c.Configs, nil, t.maxMessage); bad != nil {
		return nil, inTopic(c.Name, bad)
	}
	topic := &Topic{
		ID: t.nextTopic, Name: c.Name, Created: t.index, ConfigVersion: t.index, FirstFactor: len(targets[0]),
		Unreplicated: c.Unreplicated, Groups: c.Groups, Configs: Configs{}.with(c.Configs, nil), Given: c.Given,
		Token: c.Token,
	}
	if bad := topic.checkUnreplicated(); bad != nil {
		return nil, bad
	}
	if bad := checkGiven(topic.Given); bad != nil {
		return nil, inTopic(c.Name, bad)
	}
	t.nextTopic++
	t.nameTopic(topic, true)
	first := t.addPartitions(topic, targets)
	return TopicCreated{topic.ID, first, len(targets)}, nil
}

func (c CreateTopic) checkName(s *State) *Error {
	if err := ValidateTopicName(c.Name); err != nil {
		return err.(*Error) //nolint:errorlint // ValidateTopicName never wraps its error
	}
	other := s.colliding(c.Name)
	switch {
	case other == nil:
		return nil
	case other.Name == c.Name && other.Deleting:
		return reject(TopicAlreadyExists, "topic %s is being deleted, and nodes %v, which may be serving it yet, have not reported that it is gone: try again once they have, or remove those that are lost from the cluster", c.Name, s.mayStillServe(other))
	case other.Name == c.Name:
		return reject(TopicAlreadyExists, "topic %s exists already: choose another name, or delete it first", c.Name)
	default:
		return reject(InvalidTopic, "topic %s collides with %s, because '.' and '_' are the same in the names of metrics: choose another name", c.Name, other.Name)
	}
}

// mayStillServe returns the nodes that may still serve a deleted topic. These nodes have not yet
// reported that they deleted their replicas. If several partitions may still be served, it returns
// the nodes of the first one. If there is none, it returns nil.
func (s *State) mayStillServe(t *Topic) []env.NodeID {
	for p := range s.Partitions(t) {
		if p.alive() {
			return p.Holders()
		}
	}
	return nil
}

// targets returns the nodes for the replicas of each new partition.
func (c CreateTopic) targets(s *State, silent Silent) ([][]env.NodeID, *Error) {
	partitions, factor := int(c.Partitions), int(c.Factor)
	if n := len(c.Placement); n > 0 {
		if partitions != 0 && partitions != n || factor != 0 && factor != len(c.Placement[0]) {
			return nil, reject(InvalidRequest, "topic %s: %d partitions of %d replicas, but the placement has %d of %d: leave the numbers out, or correct them", c.Name, partitions, factor, n, len(c.Placement[0]))
		}
		partitions, factor = n, len(c.Placement[0])
	}
	if partitions < 1 {
		return nil, reject(InvalidPartitions, "topic %s: %d partitions: choose 1 or more", c.Name, partitions)
	}
	if bad := s.checkRoom(c.Name, partitions); bad != nil {
		return nil, bad
	}
	if bad := checkFactor(c.Name, factor, c.Unreplicated); bad != nil {
		return nil, bad
	}
	if len(c.Placement) > 0 {
		return c.Placement, s.checkPlacement(c.Name, 0, factor, c.Placement)
	}
	return s.place(c.Name, nil, partitions, factor, silent)
}

func inTopic(name string, bad *Error) *Error {
	return reject(bad.Code, "topic %s: %s", name, bad.Text)
}

// DeleteTopic deletes a topic. The topic stays in the state, marked as Deleting, until all nodes
// have reported that they deleted its replicas. A new topic can get the same name earlier than
// that: as soon as no partition of the old topic has enough replicas left to be served. If ID is
// set, the command deletes only the topic with that id, and may be repeated. The answer is of type
// Done.
type DeleteTopic struct {
	Name string
	ID   TopicID // 0 means any topic with that name
}

func (c DeleteTopic) kind() kind { return kindDeleteTopic }

func (c DeleteTopic) body(dst []byte) []byte {
	return binary.AppendUvarint(appendText(dst, c.Name), uint64(c.ID))
}

func readDeleteTopic(r *reader) Command { return DeleteTopic{r.Text(maxText), TopicID(r.Uvarint())} }

func (c DeleteTopic) apply(t *transaction) (Answer, *Error) {
	if was := t.TopicByID(c.ID); c.ID != 0 && c.ID < t.nextTopic && (was == nil || was.Deleting) {
		return Done{}, nil
	}
	topic, bad := t.find(c.Name, c.ID)
	if bad != nil {
		return nil, bad
	}
	next := *topic
	next.Deleting = true
	next.alive = next.left
	next.Factor = 0
	t.putTopic(&next)
	for p := range t.Partitions(topic) {
		t.stopCounting(p)
		for _, n := range p.Holders() {
			if node, _ := t.Node(n); node.State == Gone {
				t.drop(t.Partition(p.Group), n)
			}
		}
	}
	return Done{Changed: true}, nil
}

// find returns the topic with the given name. It returns an error if there is none, if the topic is
// being deleted, or if `id` is not 0 and the topic has another id.
func (s *State) find(name string, id TopicID) (*Topic, *Error) {
	topic := s.Topic(name)
	switch {
	case topic == nil:
		return nil, reject(UnknownTopicOrPartition, "there is no topic %q: list the topics, or create it first", name)
	case id != 0 && topic.ID != id:
		return nil, reject(UnknownTopicOrPartition, "topic %s has the id %d, not %d: it was deleted and created again: look up its id", name, topic.ID, id)
	}
	return topic, nil
}

// ReportDropped reports that a node has durably deleted its replica of a group whose topic is being
// deleted. Repeating it changes nothing. The answer is of type Done.
type ReportDropped struct {
	Node  env.NodeID
	Group env.GroupID
}

func (c ReportDropped) kind() kind { return kindReportDropped }

func (c ReportDropped) body(dst []byte) []byte {
	return binary.AppendUvarint(binary.AppendUvarint(dst, uint64(c.Node)), uint64(c.Group))
}

func readReportDropped(r *reader) Command {
	return ReportDropped{env.NodeID(r.Uvarint()), env.GroupID(r.Uvarint())}
}

func (c ReportDropped) apply(t *transaction) (Answer, *Error) {
	if _, known := t.Node(c.Node); !known {
		return nil, unknownNode(c.Node)
	}
	if c.Group < firstGroup || c.Group >= t.nextGroup {
		return nil, reject(UnknownTopicOrPartition, "node %d reports that it dropped group %d, which never existed: this is a bug of that node", c.Node, c.Group)
	}
	p := t.Partition(c.Group)
	if p == nil {
		return Done{}, nil
	}
	if !t.TopicByID(p.Topic).Deleting {
		return nil, reject(InvalidRequest, "node %d reports that it dropped %s, whose topic is not being deleted: this is a bug of that node", c.Node, t.describe(p))
	}
	t.drop(p, c.Node)
	return Done{Changed: t.changed}, nil
}

// AlterTopic changes settings of a topic. The settings in Unset return to the cluster's defaults. A
// setting that is not in Given loses its text if it is in Set, Unset or Forget.
// Repeating the command changes nothing. The answer is of type Done.
type AlterTopic struct {
	Name  string
	ID    TopicID // 0 means any topic with that name
	Set   []Setting
	Unset []Key
	// Given has the texts of settings whose values in Set do not show what was given (see Split),
	// ordered by name.
	Given  []Given
	Forget []string // settings that have only a text, and return to their defaults
}

func (c AlterTopic) kind() kind {
	switch {
	case len(c.Given)+len(c.Forget) > 0:
		return kindAlterTopicGiven
	case anyLater(c.Set, c.Unset):
		return kindAlterTopicLater
	default:
		return kindAlterTopic
	}
}

func (c AlterTopic) body(dst []byte) []byte {
	dst = binary.AppendUvarint(appendText(dst, c.Name), uint64(c.ID))
	dst = appendSettings(dst, c.Set)
	dst = binary.AppendUvarint(dst, uint64(len(c.Unset)))
	for _, k := range c.Unset {
		dst = append(dst, byte(k))
	}
	if c.kind() != kindAlterTopicGiven {
		return dst
	}
	dst = binary.AppendUvarint(appendGiven(dst, c.Given), uint64(len(c.Forget)))
	for _, name := range c.Forget {
		dst = appendText(dst, name)
	}
	return dst
}

func readAlterTopic(r *reader) Command { return r.alterTopic() }

func readAlterTopicGiven(r *reader) Command {
	c := r.alterTopic()
	c.Given = r.given()
	c.Forget = list(r, maxList, func() string { return r.Text(maxText) })
	return c
}

func (r *reader) alterTopic() AlterTopic {
	return AlterTopic{
		Name: r.Text(maxText), ID: TopicID(r.Uvarint()), Set: r.settings(),
		Unset: list(r, maxList, func() Key { return Key(r.Byte()) }),
	}
}

func (c AlterTopic) apply(t *transaction) (Answer, *Error) {
	topic, bad := t.find(c.Name, c.ID)
	if bad != nil {
		return nil, bad
	}
	if bad := checkSettings(c.Set, c.Unset, t.maxMessage); bad != nil {
		return nil, inTopic(c.Name, bad)
	}
	if bad := checkGiven(c.Given); bad != nil {
		return nil, inTopic(c.Name, bad)
	}
	next := *topic
	next.Configs, next.ConfigVersion, next.Given = topic.Configs.with(c.Set, c.Unset), t.index, topic.givenAfter(c)
	if next.Configs == topic.Configs && slices.Equal(next.Given, topic.Given) {
		return Done{}, nil
	}
	if bad := checkGiven(next.Given); bad != nil {
		return nil, inTopic(c.Name, bad)
	}
	if bad := next.checkUnreplicated(); bad != nil {
		return nil, bad
	}
	t.putTopic(&next)
	return Done{Changed: true}, nil
}

// AddPartitions increases the number of partitions of a topic to Total. Placement lists the nodes
// of the new partitions. If it is nil, the state chooses the nodes. Either way, each new partition has
// Topic.Factor replicas. The answer is of type PartitionsAdded.
type AddPartitions struct {
	Name      string
	ID        TopicID // 0 means any topic with that name
	Total     int32
	Placement [][]env.NodeID
	// Revised is set by the controller. The first version takes Topic.FirstFactor, whatever min.insync.replicas is.
	Revised bool
}

func (c AddPartitions) kind() kind {
	if c.Revised {
		return kindAddPartitionsRevised
	}
	return kindAddPartitions
}

func (c AddPartitions) body(dst []byte) []byte {
	dst = binary.AppendUvarint(appendText(dst, c.Name), uint64(c.ID))
	return appendPlacement(binary.AppendVarint(dst, int64(c.Total)), c.Placement)
}

func readAddPartitions(r *reader) Command {
	return AddPartitions{Name: r.Text(maxText), ID: TopicID(r.Uvarint()), Total: r.Int32(), Placement: r.placement()}
}

func (c AddPartitions) apply(t *transaction) (Answer, *Error) {
	topic, bad := t.find(c.Name, c.ID)
	if bad != nil {
		return nil, bad
	}
	has := topic.Partitions()
	more := int(c.Total) - has
	if more < 1 {
		return nil, reject(InvalidPartitions, "topic %s has %d partitions and cannot be changed to %d: the number can only grow", c.Name, has, c.Total)
	}
	if bad := t.checkRoom(c.Name, more); bad != nil {
		return nil, bad
	}
	factor := topic.Factor
	if !c.Revised {
		factor = topic.FirstFactor
		t.unjudged = true
	}
	var targets [][]env.NodeID
	switch {
	case c.Placement == nil:
		targets, bad = t.place(c.Name, topic, more, factor, None)
	case len(c.Placement) != more:
		bad = reject(InvalidReplicaAssignment, "topic %s grows by %d partitions, and the placement has %d: give one list of nodes for each new partition", c.Name, more, len(c.Placement))
	default:
		targets = c.Placement
		bad = t.checkPlacement(c.Name, has, factor, c.Placement)
	}
	if bad != nil {
		return nil, bad
	}
	first := t.addPartitions(topic, targets)
	return PartitionsAdded{first, int32(has), more}, nil
}

// addPartitions adds partitions with the given target replicas to a topic. Their groups get new,
// consecutive ids. The result is the first of these ids.
func (t *transaction) addPartitions(topic *Topic, targets [][]env.NodeID) (first env.GroupID) {
	first = t.nextGroup
	t.nextGroup += env.GroupID(len(targets))
	number := int32(topic.Partitions())
	t.putTopic(topic.grown(first, len(targets)))
	for i, nodes := range targets {
		p := &Partition{
			Topic: topic.ID, Number: number + int32(i), Group: first + env.GroupID(i), Unreplicated: topic.Unreplicated,
			Targets: slices.Clone(nodes), TargetsVersion: t.index, Genesis: make([]Origin, len(nodes)),
		}
		for j, n := range nodes {
			node, _ := t.Node(n)
			p.Genesis[j] = Origin{Node: n, Replica: env.ReplicaID(j + 1), Disk: node.Disk}
		}
		t.putPartition(nil, p)
	}
	return first
}
