package groups

import (
	"cmp"
	"errors"
	"fmt"
	"hash/fnv"
	"slices"

	"github.com/lockstep-log/lockstep/engine/internal/ordered"
	"github.com/lockstep-log/lockstep/engine/internal/transactions"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/varints"
)

// Group is the replicated part of a consumer group. It has everything that another coordinator
// needs to continue the group.
type Group struct {
	ID           string
	ProtocolType string   // "consumer" if the members are consumers; other clients use other names
	Protocol     string   // the chosen assignor, empty if there are no members
	Generation   int32    // in the consumer protocol, the epoch of the group
	Leader       string   // id of the member that assigns the partitions
	Members      []Member // in the order in which they joined
	EmptySinceMs int64    // time of day at which the last member left; 0 if there are members
	Offsets      []Offset // sorted by topic and partition

	// Consumers is nil if the group uses the classic protocol. Otherwise Protocol, Leader and Members
	// are empty.
	Consumers *Consumers
}

// Member is a member of a group.
type Member struct {
	ID         string
	Instance   string // group.instance.id, empty if the member is not static
	ClientID   string
	Host       string
	SessionMs  int32 // session timeout; 0 after the member has left, until a rebalance removes it
	RebalMs    int32
	Protocols  []Protocol // the assignors that the member supports, the preferred one first; see group.needed
	Metadata   []byte     // the member's subscription in the format of the chosen assignor
	Assignment []byte
}

// Offset is what a group has committed for one partition.
type Offset struct {
	Topic       string
	TopicID     uint64 // distinguishes the topic from a later one with the same name
	Partition   int32
	Offset      int64
	LeaderEpoch int32 // -1 if the client did not give one
	Metadata    string
	CommittedMs int64 // time of day
	ExpiresMs   int64 // time of day at which the offset expires if the client has said so, otherwise 0
}

func (o *Offset) compare(topic string, partition int32) int {
	return cmp.Or(cmp.Compare(o.Topic, topic), cmp.Compare(o.Partition, partition))
}

// Find returns the committed offset of a partition, or nil.
func (g *Group) Find(topic string, partition int32) *Offset {
	i, found := g.find(topic, partition)
	if !found {
		return nil
	}
	return &g.Offsets[i]
}

func (g *Group) find(topic string, partition int32) (int, bool) {
	return slices.BinarySearchFunc(g.Offsets, 0, func(o Offset, _ int) int { return o.compare(topic, partition) })
}

// State has the groups of one coordinator. It implements memstate.State. Its zero value is not ready
// to use; see NewState.
type State struct {
	groups       map[string]*Group
	ids          ordered.Set // the keys of groups
	pending      pending
	transactions transactions.State
}

// Transactions returns the transactional ids that are stored together with these groups.
func (s *State) Transactions() *transactions.State { return &s.transactions }

// NewState returns a state without groups.
func NewState() *State { return &State{groups: map[string]*Group{}} }

// Group returns a group, or nil if there is none. The caller must not change it.
func (s *State) Group(id string) *Group { return s.groups[id] }

// IDs returns the ids of all groups in ascending order.
func (s *State) IDs() []string { return slices.Clone(s.ids.All()) }

// set adds or replaces a group.
func (s *State) set(g *Group) {
	if s.groups[g.ID] == nil {
		s.ids.Add(g.ID)
	}
	s.groups[g.ID] = g
}

// ErrCommand means that a command cannot be read.
var ErrCommand = errors.New("malformed command of a consumer group")

// Apply implements memstate.State. An entry has one or more commands.
func (s *State) Apply(e machine.Entry) machine.Result {
	if transactions.IsCommand(e.Data) {
		return s.transactions.Apply(e)
	}
	commands, err := decode(e.Data)
	if err != nil {
		return machine.Result{Err: err}
	}
	for _, c := range commands {
		c.apply(s)
	}
	return machine.Result{}
}

// Save implements memstate.State.
func (s *State) Save(dst []byte) []byte {
	b, transactional := s.saveGroups(dst)
	if transactional {
		return s.transactions.Save(b)
	}
	return b
}

// saveGroups appends all but the transactional ids, and reports whether these have to follow.
func (s *State) saveGroups(dst []byte) (_ []byte, transactional bool) {
	w := writer{b: append(dst, stateVersion)}
	transactional = s.pending.used() || s.transactions.Len() > 0
	if transactional {
		w.b[len(dst)], w.expires = transactionalStateVersion, true
	} else if s.expires() {
		w.b[len(dst)], w.expires = expiringStateVersion, true
	}
	w.count(len(s.groups))
	for _, id := range s.ids.All() {
		g := s.groups[id]
		w.group(g)
		w.offsets(g.Offsets)
		w.consumers(g.Consumers)
	}
	if transactional {
		w.pending(&s.pending)
	}
	return w.b, transactional
}

// expires reports whether a client has said how long an offset is kept.
func (s *State) expires() bool {
	for _, g := range s.groups { //lockstep:unordered the result does not depend on the order
		if slices.ContainsFunc(g.Offsets, func(o Offset) bool { return o.ExpiresMs != 0 }) {
			return true
		}
	}
	return false
}

// Load implements memstate.State.
func (s *State) Load(b []byte) error {
	if len(b) == 0 || b[0] < stateVersion || b[0] > transactionalStateVersion {
		return fmt.Errorf("%w: unknown version", ErrCommand)
	}
	r := reader{Reader: varints.Reader{B: b[1:]}, expires: b[0] >= expiringStateVersion}
	for range r.count() {
		g := r.group()
		g.Offsets = r.offsets()
		g.Consumers = r.consumers()
		s.set(g)
	}
	if b[0] == transactionalStateVersion && !r.Bad {
		if s.pending = r.pending(); !r.Bad {
			return s.transactions.Load(r.B)
		}
	}
	return r.end()
}

// Fingerprint implements memstate.State. Its cost does not depend on the number of transactional ids.
func (s *State) Fingerprint() uint64 {
	h := fnv.New64a()
	b, _ := s.saveGroups(nil)
	_, _ = h.Write(b) // writing to a hash never fails
	return h.Sum64() + s.transactions.Fingerprint()
}
