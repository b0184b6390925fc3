package rollback

import (
	"encoding/binary"
	"math"
	"slices"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/internal/peers"
	"github.com/lockstep-log/lockstep/engine/journal"
	"github.com/lockstep-log/lockstep/engine/wire"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/eventloop"
)

// fakeJournal has the marks at which the processes on a disk have ended, and that of the present one last. A copy of
// the value is a snapshot of the disk.
type fakeJournal struct {
	disk    uint64
	ended   []journal.Mark
	present journal.Mark
}

func (j *fakeJournal) Disk() uint64        { return j.disk }
func (j *fakeJournal) Life() uint64        { return j.disk }
func (j *fakeJournal) Incarnation() uint64 { return j.present.Incarnation }
func (j *fakeJournal) Mark() journal.Mark  { return j.present }

func (j *fakeJournal) History() []byte {
	le := binary.LittleEndian
	b := le.AppendUint32(le.AppendUint32(nil, 0), 1) // the era, and the first file
	for _, m := range j.ended {
		b = le.AppendUint64(le.AppendUint64(b, m.Incarnation), m.Position+1)
	}
	return le.AppendUint64(le.AppendUint64(b, j.present.Incarnation), math.MaxUint64)
}

// begin starts a process, which writes once.
func (j *fakeJournal) begin(random uint64) {
	if j.present.Incarnation != 0 {
		j.ended = append(slices.Clip(j.ended), j.present)
	}
	file := uint64(len(j.ended)+1) << 32
	j.present = journal.Mark{Incarnation: file | random, Position: file | 1}
}

// identifiedDisk gives all its files one identity.
type identifiedDisk struct {
	env.Disk
	identity uint64
}

type identifiedFile struct {
	env.File
	identity uint64
}

func (d identifiedDisk) Open(name string, mode env.OpenMode, done func(env.File, error)) {
	d.Disk.Open(name, mode, func(f env.File, err error) { done(identifiedFile{File: f, identity: d.identity}, err) })
}

func (f identifiedFile) Identity() uint64 { return f.identity }

// world is a few detectors, each with a disk, between which a test carries frames.
type world struct {
	t          *testing.T
	scheduler  *sim.Scheduler
	ids        []env.NodeID
	registered map[env.NodeID]uint64 // the incarnations in the metadata
	starts     uint64
}

type host struct {
	*Detector
	w       *world
	id      env.NodeID
	disk    *diskmodel.Disk
	copies  uint64 // how often its files were copied
	journal fakeJournal
	loop    *eventloop.Loop
	tasks   *env.Tasks
	outbox  map[env.NodeID][]wire.Message

	proofs    []string
	mayReturn bool
}

func threeHosts(t *testing.T) (one, two, three *host) {
	w := &world{t: t, scheduler: sim.New(1), ids: []env.NodeID{1, 2, 3}, registered: map[env.NodeID]uint64{}}
	var hosts []*host
	for _, id := range w.ids {
		disk := diskmodel.New(w.scheduler, uint64(id), diskmodel.DefaultConfig())
		h := &host{w: w, id: id, disk: disk, journal: fakeJournal{disk: diskOf(id)}}
		h.start()
		t.Cleanup(h.crash)
		hosts = append(hosts, h)
	}
	return hosts[0], hosts[1], hosts[2]
}

func diskOf(node env.NodeID) uint64 { return 100 + uint64(node) }

func (h *host) start() {
	w := h.w
	w.starts++
	h.journal.begin(w.starts)
	h.loop = eventloop.New(w.scheduler)
	h.tasks = &env.Tasks{}
	h.outbox = map[env.NodeID][]wire.Message{}
	h.Detector = New(Env{
		Self: h.id, Clock: h.loop, Tasks: h.tasks,
		Disk:       identifiedDisk{Disk: h.disk.Mount(h.loop.Do), identity: h.copies + 1},
		Peers:      peers.New(peers.Config{Self: h.id, Tick: 50 * time.Millisecond}),
		Members:    func() peers.Members { return peers.Members{Nodes: w.ids, Voters: w.ids} },
		TakesPart:  func(env.NodeID) bool { return true },
		Registered: func(node env.NodeID) (uint64, uint64) { return diskOf(node), w.registered[node] },
		Send:       func(to env.NodeID, m wire.Message) { h.outbox[to] = append(h.outbox[to], m) },
		Announce:   func(env.NodeID) {},
		SaveClock:  func(dst []byte) []byte { return append(dst, "clock"...) },
		RolledBack: func(proof string, mayReturn bool) {
			h.proofs = append(h.proofs, proof)
			h.mayReturn = mayReturn
		},
		Fail: func(err error) { w.t.Error(err) },
	})
	h.run(func(t *env.Task) { h.Open(t, &h.journal) })
}

func (h *host) crash() {
	h.loop.End()
	h.tasks.Stop()
	h.disk.Crash()
}

func (h *host) restart() {
	h.crash()
	h.start()
}

// restore restarts the host on a snapshot of its journal.
func (h *host) restore(snapshot fakeJournal) {
	h.journal = snapshot
	h.restart()
}

func (h *host) run(f func(*env.Task)) {
	done := false
	h.tasks.Go("test", func(t *env.Task) {
		f(t)
		done = true
	})
	if !h.loop.Until(func() bool { return done }) {
		h.w.t.Fatal("a task has not ended")
	}
}

func (h *host) sleep(d time.Duration) { h.run(func(t *env.Task) { t.Sleep(h.loop, d) }) }

func (h *host) write() { h.journal.present.Position++ }

// frame returns the next frame to another host, with the messages that wait for it.
func (h *host) frame(to *host, more ...wire.Message) *wire.Frame {
	f := &wire.Frame{
		From: h.id, To: to.id, Disk: h.journal.disk, Incarnation: h.journal.Incarnation(),
		Messages: slices.Concat(h.outbox[to.id], more),
	}
	delete(h.outbox, to.id)
	h.Prepare(f)
	return f
}

// receive handles a frame as a node does, and reports whether its messages were delivered.
func (h *host) receive(f *wire.Frame) bool {
	now := h.loop.Monotonic()
	if _, ok := h.Admit(f, now); !ok || !h.Accept(f, now) {
		return false
	}
	for _, m := range f.Messages {
		if r, ok := m.Control.(*wire.IncarnationReminder); ok {
			h.Receive(r)
		}
	}
	return true
}

// talk sends a frame to another host and one back, and reports whether the first one was delivered.
func (h *host) talk(to *host) bool {
	delivered := to.receive(h.frame(to))
	h.receive(to.frame(h))
	return delivered
}
