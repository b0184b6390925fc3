package transactions

import (
	"cmp"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/producer"
)

// Host is what a coordinator needs of its node.
type Host struct {
	Clock env.Clock
	Group env.GroupID // the raft group that replicates the state
	// State returns the replicated state, to which all committed entries are applied already.
	State func() *State
	// Propose replicates an entry, and calls `done` once. Entries are applied in the order of the calls.
	Propose func(entry []byte, done func(Answer))
	// Mark replicates a marker in a partition, and calls `done` once. The result `ok` is also true if the
	// partition was deleted.
	Mark func(p Partition, m producer.Marker, done func(ok bool))
	// NewProducerID calls `done` once, with an id below 2^62 that no producer has, or with -1.
	NewProducerID func(done func(id int64))
	// Takeovers is how often the raft group has continued from a single copy (takeover.go).
	Takeovers int
	// NowMs returns the time of day in milliseconds since the Unix epoch.
	NowMs func() int64
	// EarliestMs returns a lower bound for the time of day, or 0 if none is known.
	EarliestMs func() int64
	// MaxIDs limits the transactional ids. 0 means MostIDs, which is also the largest value.
	MaxIDs int
	// MaxTimeout is the longest timeout that a producer may ask for. 0 means UsualMaxTimeout.
	MaxTimeout time.Duration
	// Expiry is how long a transactional id is remembered after its last use. 0 means 7 days, as in Kafka.
	Expiry time.Duration
	// FirstEpoch is the epoch of a new transactional id. Tests raise it, so that the epochs are soon used up.
	FirstEpoch int16
}

// UsualMaxTimeout is the default of Kafka's setting transaction.max.timeout.ms.
const UsualMaxTimeout = 15 * time.Minute

// Coordinator serves the transactional ids that one partition of __consumer_offsets stores, while its node
// leads that partition. All methods must be called on the event loop.
type Coordinator struct {
	host   Host
	jobs   map[string]*job
	closed bool

	creating int // new ids that have got room, and whose command has no result yet
}

// New returns a coordinator that continues the transactions in the replicated state.
func New(h Host) *Coordinator {
	h.MaxTimeout, h.Expiry = cmp.Or(h.MaxTimeout, UsualMaxTimeout), cmp.Or(h.Expiry, 7*24*time.Hour)
	h.MaxIDs = cmp.Or(h.MaxIDs, MostIDs)
	return &Coordinator{host: h, jobs: map[string]*job{}}
}

// State returns the replicated state. The caller must not change it.
func (c *Coordinator) State() *State { return c.host.State() }

// NowMs returns the time of day in milliseconds since the Unix epoch.
func (c *Coordinator) NowMs() int64 { return c.host.NowMs() }

// Do executes a client's command, and calls `done` once.
//
// The answer to End waits for the markers, so that readers see the transaction and the producer can begin
// the next one at once. But it waits only for markerWait, because the decision is final without them.
func (c *Coordinator) Do(command Command, done func(Answer)) {
	switch {
	case command.ID == "":
		done(Refused(InvalidRequest))
	case command.Kind == Init && (command.TimeoutMs <= 0 || int64(command.TimeoutMs) > c.host.MaxTimeout.Milliseconds()):
		done(Refused(InvalidTransactionTimeout))
	default:
		c.propose(command, func(a Answer) {
			if a.Code == OK && c.forgetsOutdated(&command, a) {
				a = Refused(ConcurrentTransactions)
			}
			j := c.work(command.ID)
			if command.Kind != End || a.Code != OK || j == nil || len(j.unmarked) == 0 {
				done(a)
				return
			}
			j.waiting = append(j.waiting, waiter{c.host.Clock.Monotonic() + markerWait, func() { done(a) }})
		})
	}
}

const markerWait = time.Second

// propose replicates a command. If the command may need a new producer id, propose first gets one.
func (c *Coordinator) propose(command Command, done func(Answer)) {
	switch t := c.State().Find(command.ID); {
	case t == nil && command.Kind == Init:
		c.create(command, done)
	case t != nil && t.Producer.Epoch == lastEpoch && command.mayBump(t):
		c.replicateWithID(command, done)
	default:
		c.replicate(command, -1, done)
	}
}

func (c *Coordinator) replicateWithID(command Command, done func(Answer)) {
	c.host.NewProducerID(func(id int64) {
		if id < 0 {
			done(Refused(CoordinatorNotAvailable))
			return
		}
		c.replicate(command, c.stamped(id), done)
	})
}

func (c *Coordinator) replicate(command Command, spare int64, done func(Answer)) {
	if c.closed {
		done(Refused(NotCoordinator))
		return
	}
	command.Spare, command.NowMs = spare, c.host.NowMs()
	c.host.Propose(command.Encode(), done)
}

func (c *Command) mayBump(t *Transaction) bool {
	return c.Kind == Init || c.NewEpoch || c.Kind == advance && t.Phase == Ongoing
}

// Close ends the coordinator, when the node stops or its term as leader has ended.
func (c *Coordinator) Close() {
	c.closed = true
	c.dropJobs()
}
