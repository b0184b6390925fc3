package engine_test

import (
	"crypto/rand"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/announce"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/lease"
	"github.com/lockstep-log/lockstep/engine/quiet"
	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/eventloop"
)

// world is a small cluster that runs on the simulator's models of disks and networks, without
// random faults.
type world struct {
	t     testing.TB
	k     *sim.Scheduler
	net   *netmodel.Net
	nodes []*host
	tune  func(*engine.Config)

	timersFirst bool // value of eventloop.Loop.TimersFirst for all nodes
	// watch is called with every frame that a node sends.
	watch func(from, to env.NodeID, lane env.Lane, frame []byte)
	// rewrite returns the frame that is sent instead of the given one.
	rewrite func(from env.NodeID, frame []byte) []byte
}

// host is a simulated computer: a disk, and the process that runs on it.
type host struct {
	w       *world
	id      env.NodeID
	disk    *diskmodel.Disk
	node    *engine.Node
	failed  error
	loop    *eventloop.Loop        // event loop of the host's newest process
	ready   int                    // number of calls of Events.Ready
	differs []string               // the differences that Events.Differs has reported
	shares  []string               // what Events.SharesAddress has reported
	onReady func()                 // called by Events.Ready
	admit   func(done func(error)) // Events.Admit
	onKnows func(bool)             // called by Events.KnowsCluster
	rand    *sim.Rand
	events  []env.Event

	roomUnknown bool          // the disk does not tell its free space
	stalled     time.Duration // what the disk returns from Stalled
	mostOpen    int           // the largest number of files of groups that a process has had open at once

	wallAhead time.Duration // how far the host's wall clock is ahead of the world's time
	copies    uint64        // how often the files were replaced by copies
}

func newWorld(t testing.TB, nodes int, tune func(*engine.Config)) *world {
	t.Helper()
	return newWorldOn(t, nodes, diskmodel.DefaultConfig(), tune)
}

func newWorldOn(t testing.TB, nodes int, disks diskmodel.Config, tune func(*engine.Config)) *world {
	t.Helper()
	k := sim.New(1)
	before := rand.Reader
	// Raft draws its election timeouts from rand.Reader.
	rand.Reader = k.Rand("raft", 0)
	t.Cleanup(func() { rand.Reader = before })
	w := &world{t: t, k: k, net: netmodel.New(k, netmodel.DefaultConfig()), tune: tune}
	for i := range nodes {
		id := env.NodeID(i + 1)
		w.nodes = append(w.nodes, &host{w: w, id: id, disk: diskmodel.New(k, uint64(id), disks), rand: k.Rand("test", uint64(id))})
	}
	t.Cleanup(func() { // A task that waits would keep its world in memory, so this stops all tasks.
		for _, h := range w.nodes {
			if h.node != nil {
				h.node.Kill()
			}
		}
	})
	return w
}

// config returns the configuration of a node. Topic "t" has one partition, with replicas on all
// nodes. Its min ISR is a majority.
func (w *world) config(id env.NodeID) engine.Config {
	cfg := engine.DefaultConfig()
	// Leases and quiescence are off, except in tests that turn them on.
	cfg.Lease, cfg.Idle = lease.Config{}, quiet.Config{}
	cfg.Cluster, cfg.Node = 7, id
	cfg.ISRLag = time.Second
	cfg.Journal.FileBytes, cfg.Journal.MaxBatchBytes = 1<<20, 256<<10
	cfg.MaxBatchBytes, cfg.Log.MaxBatchBytes = 64<<10, 64<<10
	p := engine.Partition{Group: 1, Topic: "t", MinISR: len(w.nodes)/2 + 1}
	for _, h := range w.nodes {
		cfg.Topology.Nodes = append(cfg.Topology.Nodes, engine.NodeInfo{ID: h.id})
		p.Replicas = append(p.Replicas, engine.ReplicaInfo{Node: h.id, ID: env.ReplicaID(100 + h.id)})
	}
	cfg.Topology.Partitions = []engine.Partition{p}
	if w.tune != nil {
		w.tune(&cfg)
	}
	return cfg
}

// env returns the clock, disk, network and other interfaces for a new process of the host.
func (h *host) env() env.Env {
	h.loop = eventloop.New(h.w.k)
	h.loop.TimersFirst = h.w.timersFirst
	return env.Env{
		Clock: clock{h.loop, h}, Network: network{h.w.net.Attach(h.id, h.loop.Do), h}, Disk: &observedDisk{Disk: h.disk.Mount(h.loop.Do), h: h},
		Tracer: tracer{h}, Entropy: h.rand,
	}
}

// do runs f on the event loop of the host.
func (h *host) do(f func()) { h.loop.Do(f) }

func (h *host) format() error { return h.formatAs(engine.FormatFirst) }

func (h *host) formatAs(mode engine.FormatMode) error {
	e := h.env()
	var err error
	done := false
	var tasks env.Tasks
	h.do(func() {
		tasks.Go("format", func(t *env.Task) {
			err = engine.Format(t, e, h.w.config(h.id), mode)
			done = true
		})
	})
	h.w.until(func() bool { return done }, "format")
	h.loop.End()
	return err
}

func (h *host) start() {
	e := h.env()
	h.failed, h.ready = nil, 0
	h.do(func() {
		h.node = engine.Start(e, h.w.config(h.id), engine.Events{
			Ready: func() {
				h.ready++
				if h.onReady != nil {
					h.onReady()
				}
			},
			Admit:         h.admit,
			Failed:        func(err error) { h.failed = err },
			Differs:       func(d []announce.Difference) { h.differs = append(h.differs, fmt.Sprint(d)) },
			SharesAddress: func(with []env.NodeID) { h.shares = append(h.shares, fmt.Sprint(with)) },
			KnowsCluster: func(knows bool) {
				if h.onKnows != nil {
					h.onKnows(knows)
				}
			},
		})
	})
}

// crash ends the process as a kill does.
func (h *host) crash() {
	h.node.Kill()
	h.loop.End()
	h.disk.Crash()
	h.w.net.Close(h.id)
}

func (w *world) formatAndStart() {
	w.t.Helper()
	for _, h := range w.nodes {
		if err := h.format(); err != nil {
			w.t.Fatal(err)
		}
	}
	for _, h := range w.nodes {
		h.start()
	}
}

// partitions sets the number of partitions of topic "t". Partition i has group i+1.
func partitions(c *engine.Config, count int) {
	first := c.Topology.Partitions[0]
	for i := 1; i < count; i++ {
		p := first
		p.Group, p.Partition = env.GroupID(i+1), int32(i)
		c.Topology.Partitions = append(c.Topology.Partitions, p)
	}
}

// journalFiles returns the number of journal files in use, without spare ones.
func (h *host) journalFiles() int { return h.countFiles("journal/j-") }

func (h *host) countFiles(prefix string) int {
	n := 0
	for _, name := range h.disk.Files() {
		if strings.HasPrefix(name, prefix) {
			n++
		}
	}
	return n
}

// until runs the world until done returns true, for at most one virtual minute.
func (w *world) until(done func() bool, what string) {
	w.t.Helper()
	for end := w.k.Now() + int64(time.Minute); !done(); {
		if w.k.Now() > end || !w.k.Step() {
			w.t.Fatalf("within a minute: no %s", what)
		}
	}
}

// sleep lets virtual time pass.
func (w *world) sleep(d time.Duration) { w.k.Run(w.k.Now() + int64(d)) }

// leader waits for a leader that has committed in its term, and returns it.
func (w *world) leader() *host {
	w.t.Helper()
	return w.leaderOf(1)
}

func (w *world) leaderOf(group env.GroupID) *host {
	w.t.Helper()
	var found *host
	w.until(func() bool {
		for _, h := range w.nodes {
			if h.loop.Alive() && h.node != nil && h.node.Ready() && found == nil {
				h.do(func() {
					h.node.ReadBarrier(group, time.Second, func(code engine.Code) {
						if code == engine.None && found == nil {
							found = h
						}
					})
				})
			}
		}
		return found != nil
	}, "leader")
	return found
}

// clock is the clock of the event loop, but with a wall clock that may be wrong.
type clock struct {
	*eventloop.Loop
	h *host
}

func (c clock) Wall() int64 { return c.Loop.Wall() + int64(c.h.wallAhead) }

type network struct {
	env.Network
	h *host
}

func (n network) Send(to env.NodeID, lane env.Lane, pieces ...[]byte) {
	if watch := n.h.w.watch; watch != nil {
		watch(n.h.id, to, lane, env.Join(pieces))
	}
	if rewrite := n.h.w.rewrite; rewrite != nil {
		pieces = [][]byte{rewrite(n.h.id, env.Join(pieces))}
	}
	n.Network.Send(to, lane, pieces...)
}

type tracer struct{ h *host }

func (t tracer) Trace(e env.Event) { t.h.events = append(t.h.events, e) }

func (h *host) traced(kind env.EventKind) int {
	n := 0
	for i := range h.events {
		if h.events[i].Kind == kind {
			n++
		}
	}
	return n
}

// eachOther calls f for all hosts except the given one.
func (w *world) eachOther(than *host, f func(*host)) {
	for _, h := range w.nodes {
		if h != than {
			f(h)
		}
	}
}

// led returns the groups that a node leads.
func (h *host) led() []env.GroupID {
	var out []env.GroupID
	for _, p := range h.node.Metadata(nil).Partitions {
		if p.Leader == h.id {
			out = append(out, p.Group)
		}
	}
	return out
}

func (w *world) restartAll() {
	for _, h := range w.nodes {
		h.crash()
	}
	for _, h := range w.nodes {
		h.start()
	}
}
