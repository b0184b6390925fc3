package groups

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/varints"
)

// Code is an error code of Kafka's protocol.
type Code int16

// These are the error codes that a coordinator returns for both protocols.
const (
	OK                        Code = 0
	MessageTooLarge           Code = 10
	OffsetMetadataTooLarge    Code = 12
	CoordinatorLoadInProgress Code = 14
	CoordinatorNotAvailable   Code = 15
	NotCoordinator            Code = 16
	IllegalGeneration         Code = 22
	InconsistentGroupProtocol Code = 23
	InvalidGroupID            Code = 24
	UnknownMemberID           Code = 25
	InvalidSessionTimeout     Code = 26
	RebalanceInProgress       Code = 27
	InvalidCommitOffsetSize   Code = 28
	NonEmptyGroup             Code = 68
	GroupIDNotFound           Code = 69
	MemberIDRequired          Code = 79
	GroupMaxSizeReached       Code = 81
	FencedInstanceID          Code = 82
	GroupSubscribedToTopic    Code = 86
)

// Host is what a coordinator needs of its node.
type Host struct {
	Clock   env.Clock
	Entropy env.Entropy
	// State returns the replicated state, to which all committed entries are applied already.
	State func() *State
	// Propose replicates an entry. It calls the function `done` once, with OK or the error code for
	// clients.
	Propose func(data []byte, done func(Code))
	// InDoubt reports whether an entry for which Propose has reported a failure may still be applied. It may be nil
	// if that never happens.
	InDoubt func() bool
	// MaxBytes returns the size of the largest entry that all replicas accept.
	MaxBytes func() int
	// Deleted reports whether the topic with this id has existed and was deleted.
	Deleted func(topic uint64) bool
	// Topics returns the topics of the cluster.
	Topics func() Topics
	// Session is the session timeout of the consumer protocol. A member that sends no request for
	// this long is removed.
	Session time.Duration
	// Retention is how long committed offsets stay after the last member has left the group, or after
	// the last commit if the group never had members. 0 means usualRetention.
	Retention time.Duration
	// NowMs returns the time of day in milliseconds since the Unix epoch.
	NowMs func() int64
}

// These are the limits of a coordinator. The first three are the defaults of Kafka's settings
// group.min.session.timeout.ms, group.max.session.timeout.ms and group.initial.rebalance.delay.ms.
const (
	minSession   = 6 * time.Second
	maxSession   = 30 * time.Minute
	initialDelay = 3 * time.Second
	mostMembers  = 10_000 // members of a group

	// usualRetention is the default of Kafka's setting offsets.retention.minutes.
	usualRetention = 7 * 24 * time.Hour

	mostMetadata = 4096 // maximum length of the text that a client stores with an offset (see varints.UTF16Length)
)

// Coordinator coordinates the consumer groups that one partition of __consumer_offsets stores,
// while its node leads that partition. It has the timers of these groups, and the requests that are
// not answered yet. Everything else is in the replicated state. All methods must be called on the
// event loop.
type Coordinator struct {
	host    Host
	groups  map[string]*group // groups of the classic protocol
	timer   env.Timer
	timerAt time.Duration
	closed  bool

	batch  []change       // changes of this turn of the event loop
	flying map[string]int // number of changes of each group that have no outcome yet
	// unsure has the generations in which groups lost their last member, if the replication of this has failed. It may
	// still succeed, so the next generation must be higher.
	unsure map[string]int32
	large  map[string]int // sizes of the groups that come near Host.MaxBytes

	consumers map[string]*consumerGroup
	reviews   reviews
}

// change is a command that is not applied to the replicated state yet.
type change struct {
	group   string
	command command
	done    func(Code) // called with the outcome
}

// New returns a coordinator that continues the groups in the replicated state. All members get a
// new session, because this node does not know when they sent their last requests to the previous
// coordinator.
func New(h Host) *Coordinator {
	h.Retention = cmp.Or(h.Retention, usualRetention)
	c := &Coordinator{host: h, groups: map[string]*group{}, flying: map[string]int{}, unsure: map[string]int32{}, consumers: map[string]*consumerGroup{}}
	c.reviews.topics = map[uint64]bool{}
	state := h.State()
	for _, id := range state.ids.All() {
		if stored := state.Group(id); len(stored.Members) > 0 {
			c.groups[id] = c.resume(stored)
		} else if stored.Consumers != nil && len(stored.Consumers.Members) > 0 {
			c.consumerGroup(id)
		}
	}
	c.arm()
	return c
}

// Close ends the coordinator. It is called when the node stops, or when the node's term as leader
// of the partition has ended. All waiting requests get an error, after which the clients look for
// the new coordinator.
func (c *Coordinator) Close() {
	c.closed = true
	if c.timer != nil {
		c.timer.Stop()
	}
	for _, id := range c.running() {
		c.groups[id].answerAll(NotCoordinator)
	}
	c.closeConsumers()
}

// running returns the ids of all groups of the classic protocol that have members or expect some,
// in ascending order.
func (c *Coordinator) running() []string {
	ids := make([]string, 0, len(c.groups))
	for id := range c.groups { //lockstep:unordered the ids are sorted below
		ids = append(ids, id)
	}
	slices.Sort(ids)
	return ids
}

// replicate adds a change to those that are proposed at the end of this turn of the event loop.
func (c *Coordinator) replicate(group string, command command, done func(Code)) {
	c.noteSize(group, command)
	if whole, ok := command.(put); ok && c.groups[group] != nil {
		c.groups[group].proposed = whole.group.Members
	}
	c.flying[group]++
	c.batch = append(c.batch, change{group, command, done})
	if len(c.batch) == 1 {
		c.host.Clock.Post(c.flush)
	}
}

// flush proposes all collected changes, in as few log entries as their size allows.
func (c *Coordinator) flush() {
	batch, limit := c.batch, c.host.MaxBytes()
	c.batch = nil
	for len(batch) > 0 {
		entry, n := encode(batch, limit)
		changes := batch[:n]
		batch = batch[n:]
		outcome := func(code Code) {
			for i := range changes {
				c.landed(&changes[i], code)
			}
		}
		switch {
		case c.closed:
			outcome(NotCoordinator)
		case len(entry) > limit:
			outcome(MessageTooLarge)
		default:
			c.host.Propose(entry, outcome)
		}
	}
}

// landed is called with the outcome of a change.
func (c *Coordinator) landed(change *change, code Code) {
	if c.flying[change.group]--; c.flying[change.group] == 0 {
		delete(c.flying, change.group)
	}
	c.reviews.changed(change.group)
	change.done(code)
	if g := c.groups[change.group]; g != nil {
		g.tidy()
	}
}

// inDoubt reports whether the replicated state may still change because of an entry whose failure was reported. The
// coordinator has forgotten that change, so it cannot know whether a group has members.
func (c *Coordinator) inDoubt() bool { return c.host.InDoubt != nil && c.host.InDoubt() }

func (c *Coordinator) now() time.Duration { return c.host.Clock.Monotonic() }

// arm sets the timer to the earliest deadline of all groups.
func (c *Coordinator) arm() {
	next := c.consumersDue()
	for _, g := range c.groups { //lockstep:unordered the smallest value does not depend on the order
		if at := g.due(); at > 0 && (next == 0 || at < next) {
			next = at
		}
	}
	if c.closed || next == 0 || c.timer != nil && c.timerAt <= next {
		return
	}
	if c.timer != nil {
		c.timer.Stop()
	}
	c.timerAt = next
	c.timer = c.host.Clock.AfterFunc(max(next-c.now(), 0), func() {
		c.timer = nil
		if c.now()-next > standstill {
			c.renewSessions()
		}
		for _, id := range c.running() {
			if g := c.groups[id]; g != nil && !c.closed {
				g.expire(c.now())
			}
		}
		c.expireConsumers(c.now())
		c.arm()
	})
}

// standstill is how late a timer may fire before the coordinator concludes that its process stood
// still, for example because the machine was paused.
const standstill = time.Second

// renewSessions starts the session timeouts of all members again. It is called after the process
// stood still, because the members may have sent heartbeats during this time. Either this node has
// not handled these heartbeats yet, or they went to another node, which coordinates the groups now.
func (c *Coordinator) renewSessions() {
	for _, g := range c.groups { //lockstep:unordered the members do not depend on each other
		for _, m := range g.members {
			g.heard(m)
		}
	}
	for _, g := range c.consumers { //lockstep:unordered the members do not depend on each other
		for _, t := range g.timers { //lockstep:unordered the members do not depend on each other
			t.session = c.now() + c.host.Session
		}
	}
}

// newMemberID returns an id for a new member. As in Kafka, it begins with the client id, or with the
// instance id of a static member.
func (c *Coordinator) newMemberID(prefix string) string {
	return fmt.Sprintf("%s-%016x%016x", prefix, c.host.Entropy.Uint64(), c.host.Entropy.Uint64())
}

// CommitRequest asks to store offsets.
type CommitRequest struct {
	Group, Member, Instance string
	Generation              int32 // negative for consumers that choose their partitions themselves
	KnowsEpochs             bool  // whether the client understands StaleMemberEpoch and GroupIDNotFound
	// RetentionMs is how long the offsets are kept, also if the group has no members. If it is nil, they
	// are kept as long as all others.
	RetentionMs *int64
	Offsets     []Offset
	// Transaction is nil unless the offsets are committed within a transaction.
	Transaction *Transactional
}

// Commit stores offsets of a group. The function `done` gets one code for each offset.
func (c *Coordinator) Commit(r CommitRequest, done func([]Code)) {
	r.Group = c.stored(r.Group)
	codes := make([]Code, len(r.Offsets))
	may := c.mayCommit
	if r.Transaction != nil {
		may = c.mayHold
	}
	code := may(&r)
	accepted, nowMs := make([]Offset, 0, len(r.Offsets)), c.host.NowMs()
	expiresMs := c.expiry(&r, nowMs)
	for i, o := range r.Offsets {
		codes[i] = code
		if code == OK && varints.UTF16Length(o.Metadata) > mostMetadata {
			codes[i] = OffsetMetadataTooLarge
		}
		if code == OK && c.outdated(&r, &o) {
			codes[i] = StaleMemberEpoch
		}
		if codes[i] == OK {
			o.CommittedMs, o.ExpiresMs = nowMs, expiresMs
			accepted = append(accepted, o)
		}
	}
	if len(accepted) == 0 {
		done(codes)
		return
	}
	answer := func(code Code) {
		if code == MessageTooLarge {
			code = InvalidCommitOffsetSize
		}
		for i := range codes {
			codes[i] = cmp.Or(codes[i], code)
		}
		done(codes)
	}
	if r.Transaction != nil {
		c.holdOffsets(hold{r.Group, *r.Transaction, accepted}, answer)
		return
	}
	c.replicate(r.Group, commit{r.Group, nowMs, accepted}, answer)
}

// expiry returns the value of Offset.ExpiresMs for a commit.
func (c *Coordinator) expiry(r *CommitRequest, nowMs int64) int64 {
	if r.RetentionMs == nil {
		return 0
	}
	return nowMs + min(*r.RetentionMs, math.MaxInt64-nowMs)
}

// mayCommit returns an error code if the sender may not commit offsets of the group. If a group has
// members, only they may commit its offsets.
func (c *Coordinator) mayCommit(r *CommitRequest) Code {
	g := c.groups[r.Group]
	stored := c.host.State().Group(r.Group)
	switch {
	case g == nil && stored != nil && stored.Consumers != nil:
		return c.mayCommitConsumer(r)
	case g == nil && stored == nil && r.Generation >= 0 && r.KnowsEpochs:
		return GroupIDNotFound
	case r.Generation < 0 && (g == nil || len(g.members) == 0):
		if stored.mayResume() {
			c.repeatEmptying(stored)
			return CoordinatorNotAvailable
		}
		if len(c.consumerState(r.Group).Members) > 0 {
			return CoordinatorNotAvailable // the first member is just joining
		}
		return OK
	case g == nil:
		return IllegalGeneration
	}
	m, code := g.find(r.Member, r.Instance)
	switch {
	case code != OK:
		return code
	case m.session == 0: // it has left under the last coordinator, and a tool may have set offsets since
		return UnknownMemberID
	case r.Generation != g.generation:
		return IllegalGeneration
	case g.phase == syncing:
		return RebalanceInProgress
	}
	if r.Transaction == nil { // the producer of a transaction may outlive the member
		g.heard(m)
	}
	return OK
}

// Delete deletes a group without members.
func (c *Coordinator) Delete(id string, done func(Code)) {
	id = c.stored(id)
	c.noticeLateMembers(id)
	g := c.groups[id]
	switch {
	case g != nil && len(g.members) > 0, c.consumers[id] != nil:
		done(NonEmptyGroup)
	case c.inDoubt():
		done(CoordinatorNotAvailable)
	case c.host.State().Group(id) == nil:
		done(GroupIDNotFound)
	default:
		if g != nil {
			g.pending = nil // the group itself stays until the deletion has an outcome (see tidy)
		}
		c.replicate(id, remove{id}, done)
	}
}
