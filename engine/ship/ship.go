package ship

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/wire"
)

// Port has the functions of the node that this package uses.
type Port interface {
	// Send queues a message to another node.
	Send(to env.NodeID, m wire.Message)
	// Local returns the files of this node's replica of a group. It returns false if the node has
	// no replica of the group, or if the replica is out of service.
	Local(g env.GroupID) (machine.Source, bool)
	// Nodes returns the nodes of the group's other members. Nodes that were silent lately come last.
	Nodes(g env.GroupID) []env.NodeID
	// Replica returns the id of this node's replica of the group, or 0 if the id is unknown.
	// Package ship puts the id into its trace events.
	Replica(g env.GroupID) env.ReplicaID
	// Suspect is called when another node reports that this node's copy of a file is damaged.
	// The file should be scrubbed next. The report may be wrong, and may be repeated often.
	Suspect(g env.GroupID, file string)
	// HeardSince reports whether any message of the node has arrived after this time of the monotonic clock. With that,
	// a transfer leaves a dead source after one timeout instead of two.
	HeardSince(node env.NodeID, since time.Duration) bool
}

// Ship does all transfers of one node: the files that it serves and those that it fetches. All
// methods must be called on the event loop.
type Ship struct {
	env   env.Env
	tasks *env.Tasks
	cfg   Config
	port  Port

	server      server
	receive     budget
	transfers   []*transfer // running transfers, in the order in which they began
	downloads   []*download // running downloads, in the order in which they began
	staged      []*Staged   // complete snapshots and repairs that can still be used
	registry    registry
	preferred   env.GroupID // see Prefer; 0 if there is none
	unthrottled []exemption
	ids         uint64 // the id of the last request; 0 before the first
	stats       Stats
	closed      bool
}

// Stats has counters since the start of the process, and the current use of the limits.
type Stats struct {
	SentBytes     int64 // bytes of files and manifests that this node has served
	ReceivedBytes int64 // bytes of files and manifests that this node has fetched
	Switched      int64 // how often a download switched to another source
	Busy          int64 // "busy" answers that were received
	Refused       int64 // "busy" answers that were sent

	// How many transfers of each kind are running, and how many requests of other nodes wait. Each
	// number is followed by its limit from Config.
	Stages, StagesLimit   int64
	Repairs, RepairsLimit int64
	Queued, QueueLimit    int64
}

// New returns a Ship, which does the transfers of one node. It panics if the configuration is
// invalid.
func New(e env.Env, tasks *env.Tasks, cfg Config, p Port) *Ship {
	if err := cfg.Validate(); err != nil {
		panic(err)
	}
	cfg = cfg.WithDefaults()
	s := &Ship{env: e, tasks: tasks, cfg: cfg, port: p, registry: newRegistry(e.Disk)}
	s.receive.rate = cfg.ReceiveBytes
	s.server = server{s: s, send: budget{rate: cfg.SendBytes}}
	return s
}

// Prefer lets the snapshot of a group go first. It begins even if StagesAtOnce others are being fetched, and does not
// count for that limit.
func (s *Ship) Prefer(g env.GroupID) { s.preferred = g }

// limited reports whether a transfer counts for StagesAtOnce or RepairsAtOnce.
func (x *transfer) limited() bool {
	return !x.clearOnly && (x.group != x.s.preferred || x.at.only != "")
}

// Close stops everything. No callback runs afterwards.
func (s *Ship) Close() {
	s.closed = true
	for _, d := range s.downloads {
		d.stopTimer()
	}
	s.server.stop()
}

// Stats returns the counters and the current use of the limits.
func (s *Ship) Stats() Stats {
	now := s.stats
	now.StagesLimit, now.RepairsLimit = int64(s.cfg.StagesAtOnce), int64(s.cfg.RepairsAtOnce)
	now.Queued = int64(min(len(s.server.queue), s.cfg.ServeQueue))
	now.QueueLimit = int64(s.cfg.ServeQueue)
	for _, x := range s.transfers {
		switch {
		case !x.limited(), x.urgent():
		case x.at.only == "":
			now.Stages++
		default:
			now.Repairs++
		}
	}
	// A transfer that began beyond the limit goes on when it is throttled again.
	now.Stages = min(now.Stages, now.StagesLimit)
	return now
}

// Receive handles a request for a piece of a file (a fetch), the answer to such a request (a
// chunk), or a report of damage. It ignores other messages.
func (s *Ship) Receive(from env.NodeID, m wire.Message) {
	if s.closed {
		return
	}
	switch o := m.Control.(type) {
	case *wire.DamageReport:
		s.server.handleDamageReport(m.Group, o)
	case *wire.Fetch:
		s.server.handleFetch(from, m.Group, o)
	case *wire.Chunk:
		for _, d := range slices.Clone(s.downloads) {
			if d.group == m.Group && d.answer(from, o) {
				return
			}
		}
	}
}

// PeerDown is called when the connection to a node is lost.
func (s *Ship) PeerDown(node env.NodeID) {
	if s.closed {
		return
	}
	s.server.down(node)
	for _, d := range slices.Clone(s.downloads) {
		d.down(node)
	}
}

// Stage fetches a snapshot into dir, the directory of the state machine. The parameter `ref` names
// the snapshot. The parameter `first` is a node that has offered the snapshot. Stage requests the
// files from this node before it asks others. The parameter `keep` is the state machine. If the
// state machine already has a file and can verify it, the file is not fetched.
//
// A snapshot may already be in transfer for the group. If that transfer has the same ref, this call
// joins it. From then on, the transfer prefers the node that this call names as `first`. If the ref
// differs, the earlier transfer ends with ErrSuperseded.
//
// done is called once, on the event loop, never inside Stage. Its error is one of the errors of
// this package or env.ErrNoSpace.
func (s *Ship) Stage(ref Ref, dir string, keep machine.StateMachine, first env.NodeID, done func(*Staged, error)) {
	x := &transfer{s: s, group: ref.Group, at: stagePlace(dir), ref: ref, keep: keep, first: first, offered: []env.NodeID{first}, done: []func(*Staged, error){done}}
	switch {
	case ref.Bytes < manifestHeader || ref.Bytes > MaxManifestBytes:
		s.refuse(x, fmt.Errorf("%w: it would have %d bytes", ErrManifest, ref.Bytes))
	case first == 0:
		s.refuse(x, fmt.Errorf("%w: there is no other node", ErrSources))
	default:
		s.admit(x, s.cfg.StagesAtOnce)
	}
}

// Fetch fetches one file into dir, from any of the group's other members, to replace a damaged
// copy. It calls the function `done` in the same way as Stage does.
func (s *Ship) Fetch(g env.GroupID, dir string, f machine.FileInfo, done func(*Staged, error)) {
	s.fetch(&transfer{s: s, group: g, at: repairPlace(dir, f.Name), file: f, done: []func(*Staged, error){done}})
}

func (s *Ship) fetch(x *transfer) {
	if err := validate(machine.Manifest{Files: []machine.FileInfo{x.file}}); err != nil {
		s.refuse(x, err)
		return
	}
	s.admit(x, s.cfg.RepairsAtOnce)
}

// admit starts the transfer x. If another transfer writes to the same files, the method `follow`
// decides what happens to x. Otherwise, admit refuses x with ErrBusy if too many transfers of the
// same kind (snapshots or repairs) are running. The parameter `most` is the limit.
func (s *Ship) admit(x *transfer, most int) {
	running := 0
	for _, o := range s.transfers {
		if o.limited() && (o.at.only == "") == (x.at.only == "") && (o.urgent() || !x.urgent()) {
			running++
		}
		if o.at.same(x.at) {
			s.follow(o, x)
			return
		}
	}
	if running >= most && x.limited() {
		s.refuse(x, ErrBusy)
		return
	}
	s.begin(x)
}

// follow is called if a running transfer o writes to the same files as x. If both transfers do the
// same work, x joins o. If not, x begins when o has ended. So that x can begin soon, follow stops o
// if o fetches files. If o only removes files, o is not stopped.
func (s *Ship) follow(o, x *transfer) {
	if o.stopped == nil && o.equal(x) {
		o.join(x)
		return
	}
	if o.next != nil && o.next.equal(x) {
		o.next.join(x)
		return
	}
	if o.next != nil {
		s.refuse(o.next, ErrSuperseded)
	}
	o.next = x
	if !o.clearOnly {
		o.stop(ErrSuperseded)
	}
}

func (s *Ship) begin(x *transfer) {
	s.voidStaged(x.at)
	s.transfers = append(s.transfers, x)
	s.tasks.Go("ship "+x.at.dir, x.run)
}

// refuse reports an error to the callers of a transfer that has never run.
func (s *Ship) refuse(x *transfer, err error) {
	s.env.Clock.Post(func() {
		if !s.closed {
			x.callBack(nil, err)
		}
	})
}

func (x *transfer) callBack(g *Staged, err error) {
	for _, done := range x.done {
		done(g, err)
	}
}

// ended is called when a transfer has ended. It removes the transfer, starts the one that waited
// for its end, and calls the callbacks.
func (s *Ship) ended(x *transfer, err error) {
	s.transfers = slices.DeleteFunc(s.transfers, func(o *transfer) bool { return o == x })
	if s.closed {
		return
	}
	if err == nil && x.stopped != nil {
		err = x.stopped // the last file was complete before the transfer noticed that it was stopped
	}
	if x.next != nil {
		s.begin(x.next)
	}
	if err != nil || x.clearOnly {
		x.callBack(nil, err)
		return
	}
	g := &Staged{Manifest: x.manifest, Bytes: x.bytes, Resumed: x.resumed, s: s, group: x.group, at: x.at, keep: x.keep, kept: x.kept, total: x.total}
	s.staged = append(s.staged, g)
	if x.at.only == "" {
		x.trace()
	}
	x.callBack(g, nil)
}

// Cancel ends all transfers of a group with ErrCanceled. The staged files stay, and the next
// transfer can use them.
func (s *Ship) Cancel(g env.GroupID) {
	for _, x := range s.transfers {
		if x.group == g {
			x.cancel()
		}
	}
}

// CancelFetch ends the transfer that Fetch has started for a file of a group. The transfer fails with
// ErrCanceled. CancelFetch does nothing if there is no such transfer.
func (s *Ship) CancelFetch(g env.GroupID, f machine.FileInfo) {
	for _, x := range s.transfers {
		if x.group == g && x.at.only != "" && x.file == f {
			x.cancel()
		}
	}
}

func (x *transfer) cancel() {
	if x.next != nil {
		x.s.refuse(x.next, ErrCanceled)
		x.next = nil
	}
	x.stop(ErrCanceled)
}

// Abandon is called when this node's replica of a group has ended and its state machine is idle. It
// ends all transfers of the group, as Cancel does. It also makes a staged snapshot void, because nobody
// will install it. The files stay until the next replica uses them or Clean removes them.
func (s *Ship) Abandon(g env.GroupID) {
	s.Cancel(g)
	for _, one := range slices.Clone(s.staged) {
		if one.group == g && one.at.only == "" {
			s.voidStaged(one.at)
		}
	}
}

// Progress returns a number that grows while the transfer of a group's snapshot makes progress. It
// counts the bytes that were received, reused, or read for verification.
func (s *Ship) Progress(g env.GroupID) int64 {
	for _, x := range s.transfers {
		if x.group == g && x.at.only == "" {
			return x.bytes + x.verified
		}
	}
	return 0
}

// Clean removes the staged files in dir. The parameter `applied` is the last index that the group
// has applied.
//
// In these cases, Clean itself removes nothing, and calls the function `done` with kept = true:
//
//   - A snapshot is being staged, or waits to be installed.
//   - The staged snapshot is newer than the index `applied`, so the leader may offer it again.
//   - Two earlier calls have not ended yet: one is removing files in dir, and the other waits for
//     the end of that removal.
//
// If a snapshot that is not newer than `applied` is being staged, Clean ends the transfer with
// ErrCanceled, and a later call removes its files.
//
// Clean never removes the files of repairs that are running or staged. The function `done` is
// called once, on the event loop, never inside Clean.
func (s *Ship) Clean(dir string, applied uint64, done func(kept bool, err error)) {
	at := stagePlace(dir)
	at.all = true
	for _, x := range s.transfers {
		if x.at.same(at) && !x.clearOnly && x.ref.Index <= applied {
			x.stop(ErrCanceled)
		}
	}
	if s.stages(at) {
		s.env.Clock.Post(func() {
			if !s.closed {
				done(true, nil)
			}
		})
		return
	}
	x := &transfer{s: s, at: at, clearOnly: true, keepNewer: true, applied: applied}
	s.startClearing(x, func(err error) { done(x.keptNewer, err) })
}

// Leave is called when this node gives up its replica of a group. It removes the staged files in
// dir. If a snapshot is being transferred, Leave ends that transfer first. Leave keeps the files
// that a repair still uses. The function `done` is called once, on the event loop, never inside
// Leave.
func (s *Ship) Leave(dir string, done func(error)) {
	at := stagePlace(dir)
	at.all = true
	s.startClearing(&transfer{s: s, at: at, clearOnly: true}, done)
}

// stages reports whether a snapshot is being staged in the given place, or is staged there and
// waits to be installed. It also returns true if files are being removed there and another transfer
// waits for the end of the removal.
func (s *Ship) stages(at place) bool {
	return slices.ContainsFunc(s.transfers, func(x *transfer) bool {
		return x.at.same(at) && (!x.clearOnly || x.next != nil)
	}) || slices.ContainsFunc(s.staged, func(g *Staged) bool { return g.at.same(at) })
}

// startClearing starts the removal of files. The removal is a transfer too, so it never runs at the
// same time as another transfer that writes to these files.
func (s *Ship) startClearing(x *transfer, done func(error)) {
	x.done = []func(*Staged, error){func(_ *Staged, err error) {
		if errors.Is(err, ErrSuperseded) {
			// ErrSuperseded means that the removal was skipped, because a newer transfer will write
			// to the same files. The newer transfer verifies or removes the files itself, so the
			// skipped removal counts as a success.
			err = nil
		}
		done(err)
	}}
	s.admit(x, math.MaxInt)
}

// taken reports whether a file name in the directory `dir` belongs to a repair that is running or
// staged.
func (s *Ship) taken(dir, name string) bool {
	return slices.ContainsFunc(s.transfers, func(x *transfer) bool { return x.at.only != "" && x.at.dir == dir && x.at.owns(name) }) ||
		slices.ContainsFunc(s.staged, func(g *Staged) bool { return g.at.only != "" && g.at.dir == dir && g.at.owns(name) })
}

func (s *Ship) voidStaged(at place) {
	s.staged = slices.DeleteFunc(s.staged, func(g *Staged) bool {
		g.void = g.void || g.at.same(at)
		return g.void
	})
}

func (s *Ship) now() time.Duration { return s.env.Clock.Monotonic() }

// nextID returns the id of a new request. The first id is random, so that answers to requests of an
// earlier process of this node are not accepted.
func (s *Ship) nextID() uint64 {
	if s.ids == 0 {
		s.ids = s.env.Entropy.Uint64() &^ (1<<32 - 1)
	}
	s.ids++
	return s.ids
}
