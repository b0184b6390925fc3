package cluster

import (
	"crypto/rand"
	"encoding/binary"
	"fmt"
	"io"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/internal/oracles"
	"github.com/lockstep-log/lockstep/internal/stack"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/eventloop"
)

// process is one process of a node. A crash destroys everything in its fields. The engine and all
// callbacks of its ports run on the event loop of the process. The loop is paused while the host is
// paused.
//
// Invariant: the random numbers that the process gets from crypto/rand.Reader depend only on the seed,
// on the node, on how many processes the node had before, and on how many events the process has
// handled. Raft draws its election timeouts from this Reader.
type process struct {
	c           *Cluster
	host        *host
	loop        *eventloop.Loop
	incarnation uint64
	announced   uint64 // the incarnation by which other nodes know the process
	origin      int64  // time that the host's clock showed when the process began
	key         uint64 // together with `turn`, determines what crypto/rand.Reader returns
	turn        uint64

	node       *engine.Node // nil while formatting
	formatting *env.Tasks
	abort      func() // interrupts engine.TakeOver; nil if it is not running
	ready      bool
	failed     error // why the node stopped itself
	stopping   bool  // the node was asked to stop
	full       bool  // the node has found its disk full
	invalid    bool  // a violation was reported because a partition of the node is in an invalid state

	// The fields below say which time the process has learnt after its start, see learnTime.
	startedAheadNs int64
	believedBehind int64 // how far behind the time was that the process has believed possible, in nanoseconds
	connectedNs    sim.Time
	knowsTime      bool
	clocksSince    []sim.Time // from when on the process certainly knows the clock of each host; 0 if it may not

	staged []env.GroupID // groups for which a snapshot was fetched but not installed yet

	heldTimers []*timer       // timers that became due while the host's clock stood still
	calls      []*pendingCall // client requests that the process has not answered
	kafka      *kafkaListener // nil until a Kafka client sends a request

	settingsReport settingsReport // the node's last report about differing settings
	readiness      readiness
	onlyFullNs     sim.Time // since when nothing is wrong but that all disks are full; see judgeReserve

	members  []*member // the index is the group id - 1; nil if the host has no replica
	reported oracles.Reported
	buf      []byte // memory that the tracer reuses
}

// newProcess returns a new process for the host. The caller must run an engine in it.
func (h *host) newProcess() *process {
	p := &process{c: h.c, host: h, incarnation: h.boots, origin: h.clock.local(h.c.k.Now())}
	p.key = sim.Mix(h.c.k.Seed(), uint64(h.id), h.boots)
	p.readiness.owed = h.c.committed(h)
	p.loop = eventloop.New(h.c.k)
	p.loop.Gather = time.Duration(h.c.schedule.Engine.TurnNs)
	p.loop.Before, p.loop.After = p.beginTurn, h.c.entropy.clearKey
	p.loop.Panicked = p.panicked
	if h.paused > 0 {
		p.loop.Pause()
	}
	return p
}

func (p *process) beginTurn() {
	p.turn++
	p.c.entropy.setKey(p.key, p.turn)
}

// panicked ends the process after a panic of the engine. The run continues and reports the panic as
// a violation.
func (p *process) panicked(value any) {
	p.c.found.ViolateWith(oracleCrash, fmt.Sprintf("node %d panicked: %v", p.host.id, value), stack.Of(stack.Recovered(value)))
	p.c.mark(Mark{Kind: MarkPanic, Node: uint64(p.host.id), Text: fmt.Sprint(value)})
	p.failed = errPanicked
	p.c.k.After(0, func() { p.host.restartLater(p) })
}

// kill ends the process. Nothing runs on its event loop afterwards.
func (p *process) kill() {
	p.loop.End()
	if p.c.guests != nil {
		p.c.guests.Kill(p.host.id)
		return
	}
	if p.formatting != nil {
		p.formatting.Stop()
	}
	end := p.abort
	if p.node != nil {
		end = p.node.Kill
	}
	if end == nil {
		return
	}
	defer func() {
		if r := recover(); r != nil {
			p.c.found.ViolateWith(oracleCrash, fmt.Sprintf("node %d panicked when killed: %v", p.host.id, r), stack.Of(stack.Recovered(r)))
		}
	}()
	p.c.entropy.setKey(p.key, p.turn+1)
	end()
	p.c.entropy.clearKey()
}

// world returns the simulated clock, network and disk that the engine uses.
func (p *process) world() env.Env {
	return env.Env{
		Clock:   (*clock)(p),
		Network: p.c.attach(p),
		Disk:    p.host.disk.Mount(p.loop.Do),
		Tracer:  (*tracer)(p),
		Entropy: p.c.k.Rand("engine", sim.Mix(uint64(p.host.id), p.incarnation)),
	}
}

// entropy replaces crypto/rand.Reader during a run, because raft draws its
// election timeouts from there and offers no other way to control them. The
// variable is global, so only one simulation can run in a process.
type entropy struct {
	key   uint64
	drawn uint64
	keyed bool
}

// install replaces crypto/rand.Reader and returns a function that restores it.
func (e *entropy) install() (restore func()) {
	before := rand.Reader
	if _, busy := before.(*entropy); busy {
		panic("cluster: a simulation runs already in this process")
	}
	rand.Reader = e
	return func() { rand.Reader = before }
}

// setKey is called before a simulated process handles an event. The random numbers that the process
// then reads depend only on the two parameters.
func (e *entropy) setKey(key, turn uint64) {
	e.key, e.drawn, e.keyed = sim.Mix(key, turn), 0, true
}

// clearKey is called after a process has handled an event. Until the next call of setKey, Read
// panics, because only simulated processes may draw random numbers.
func (e *entropy) clearKey() { e.keyed = false }

// Read fills p with random bytes and never fails.
func (e *entropy) Read(p []byte) (int, error) {
	if !e.keyed {
		panic("cluster: randomness drawn outside of a node's loop")
	}
	n := len(p)
	for len(p) > 0 {
		var word [8]byte
		binary.LittleEndian.PutUint64(word[:], sim.Mix(e.key, e.drawn))
		e.drawn++
		p = p[copy(p, word[:]):]
	}
	return n, nil
}

var _ io.Reader = (*entropy)(nil)
