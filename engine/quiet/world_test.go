package quiet

import (
	"bytes"
	crand "crypto/rand"
	"io"
	"log"
	"math/rand/v2"
	"testing"
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/test/simulated"
)

// The simulated nodes run raft's own RawNode, because its behaviour matters here: a follower that
// does not tick refuses votes for ever. Links lose, delay and repeat messages, pairs of nodes are
// cut in one or both directions, and nodes pause and restart.

const (
	ms                = time.Millisecond
	timeStep          = 5 * ms
	tickEvery         = 50 * ms
	nodeCount         = 4
	groups            = 6
	replicationFactor = 3
	// maxTimeWithoutLeader is how long a group may have no leader although a majority of its
	// members is connected. That is enough for PeerTimeout and for raft's elections when messages
	// are lost.
	maxTimeWithoutLeader = 8 * time.Second
)

func TestMain(m *testing.M) {
	raft.SetLogger(&raft.DefaultLogger{Logger: log.New(io.Discard, "", 0)})
	simulated.Main(m)
}

type world struct {
	r       *rand.Rand
	missing missingRules
	cfg     Config
	now     time.Duration
	nodes   [nodeCount]*node
	flights map[time.Duration][]flight
	cut     [nodeCount][nodeCount]bool
	loss    int // percentage of messages that are lost
	slow    time.Duration

	// leaderlessSince says, by node and group, since when a follower has been quiescent without a
	// leader.
	leaderlessSince map[[2]int]time.Duration
	// connectedSince says for each group since when two of its members have been connected. The
	// second index identifies the pair: it is the sum of their places among the three members.
	connectedSince [groups][8]time.Duration
	noLeaderSince  [groups]time.Duration // since when each group has had no leader
	ticks          int
	woken          [reasons]int
	quiesced       int
	// longestWithoutLeader is the longest time that a group had no leader although a majority of
	// its members was connected.
	longestWithoutLeader time.Duration
	fault                string
}

// missingRules says which rules of package quiet a run leaves out. The comment of each field says
// what happens without the rule.
type missingRules struct {
	timeout   bool // if true, a silent peer is down after ten seconds, not after PeerTimeout
	echo      bool // if true, a node that sends beats counts as up, even if it answers none
	digest    bool // if true, a wrong digest is ignored in beats without changes
	toldOfEnd bool // if true, followers do not notice that their leader is out of service
}

type flight struct {
	from, to int
	life     uint64
	beat     []byte
	group    env.GroupID
	raft     *raftpb.Message
}

type node struct {
	w           *world
	id          int
	life        uint64
	startedAt   time.Duration // world time at which the node started; its own clock showed 1 s then
	up          bool
	pausedUntil time.Duration // end of the current pause; 0 if the node is not paused
	resumedAt   time.Duration // end of the last pause, or the start of the node
	inbox       []flight
	q           *Groups
	replicas    [groups]*replica
	lives       [nodeCount]uint64
	tickAt      time.Duration
	beatAt      time.Duration
}

type replica struct {
	group   env.GroupID
	id      env.ReplicaID
	storage *raft.MemoryStorage
	rn      *raft.RawNode
	applied uint64
	active  time.Duration
	quiet   bool
	fenced  bool
	term    uint64
	role    raft.StateType
	lead    uint64
}

func hosts(node, group int) bool { return (node-group+groups*nodeCount)%nodeCount < replicationFactor }

func newWorld(seed uint64, cfg Config, b missingRules) *world {
	crand.Reader = rand.NewChaCha8([32]byte{byte(seed), byte(seed >> 8), byte(seed >> 16)})
	w := &world{r: rand.New(rand.NewPCG(seed, 6)), cfg: cfg, missing: b, flights: map[time.Duration][]flight{}, leaderlessSince: map[[2]int]time.Duration{}}
	for i := range w.nodes {
		n := &node{w: w, id: i}
		w.nodes[i] = n
		for g := range groups {
			if !hosts(i, g) {
				continue
			}
			s := raft.NewMemoryStorage()
			var voters []uint64
			for other := range nodeCount {
				if hosts(other, g) {
					voters = append(voters, uint64(other+1))
				}
			}
			one := uint64(1)
			if err := s.ApplySnapshot(&raftpb.Snapshot{Metadata: &raftpb.SnapshotMetadata{
				ConfState: &raftpb.ConfState{Voters: voters}, Index: &one, Term: &one,
			}}); err != nil {
				panic(err)
			}
			n.replicas[g] = &replica{group: env.GroupID(g + 1), id: env.ReplicaID(i + 1), storage: s}
		}
		n.start()
	}
	return w
}

func (n *node) start() {
	w := n.w
	n.life++
	n.up, n.startedAt, n.resumedAt, n.pausedUntil, n.inbox = true, w.now, w.now, 0, nil
	n.tickAt, n.beatAt = w.now+time.Duration(w.r.IntN(10))*timeStep, w.now+time.Duration(w.r.IntN(20))*timeStep
	cfg := w.cfg
	cfg.Life = n.life
	if w.missing.timeout {
		cfg.PeerTimeout = 10 * time.Second
	}
	if err := cfg.Validate(); err != nil {
		panic(err)
	}
	n.q = New(cfg, n)
	for _, r := range n.replicas {
		if r == nil {
			continue
		}
		hs, _, err := r.storage.InitialState()
		if err != nil {
			panic(err)
		}
		r.applied = max(1, hs.GetCommit())
		r.rn, err = raft.NewRawNode(&raft.Config{
			ID: uint64(r.id), ElectionTick: 10, HeartbeatTick: 1, Storage: r.storage, Applied: r.applied,
			MaxSizePerMsg: 1 << 20, MaxInflightMsgs: 16, CheckQuorum: true, PreVote: true, DisableProposalForwarding: true,
		})
		if err != nil {
			panic(err)
		}
		r.quiet, r.fenced, r.active = false, false, n.clock()
		r.term, r.role, r.lead = hs.GetTerm(), raft.StateFollower, 0
	}
}

func (n *node) clock() time.Duration { return n.w.now - n.startedAt + time.Second }

func (n *node) isRunning() bool { return n.up && n.pausedUntil <= n.w.now }

// Rest implements Host.
func (n *node) Rest(from env.NodeID, g Grant) bool {
	r := n.replicas[g.Group-1]
	if r == nil || r.fenced {
		return false
	}
	last, err := r.storage.LastIndex()
	if err != nil {
		panic(err)
	}
	st := r.rn.BasicStatus()
	f := Following{
		Term: st.GetTerm(), Replica: r.id, Last: last, Commit: st.GetCommit(), Applied: r.applied,
	}
	if st.RaftState == raft.StateFollower {
		f.Node = env.NodeID(st.Lead)
	}
	r.quiet = g.Fits(from, f)
	if r.quiet {
		n.w.quiesced++
	}
	return r.quiet
}

// Wake implements Host.
func (n *node) Wake(g env.GroupID, _ env.NodeID, why Reason) {
	r := n.replicas[g-1]
	if !r.quiet {
		panic("Wake was called for a replica that ticks")
	}
	r.quiet, r.active = false, n.clock()
	n.w.woken[why]++
}

func (n *node) wake(r *replica) {
	if n.q.Quiet(r.group) != r.quiet {
		panic("Quiet is wrong about a replica")
	}
	n.q.Wake(r.group)
	if r.quiet {
		panic("Wake did not wake the replica")
	}
}

// ready processes raft's Ready without a delay, because the log is in memory.
func (n *node) ready(r *replica) {
	for r.rn.HasReady() {
		rd := r.rn.Ready()
		if !raft.IsEmptyHardState(rd.HardState) {
			if err := r.storage.SetHardState(rd.HardState); err != nil {
				panic(err)
			}
		}
		if err := r.storage.Append(rd.Entries); err != nil {
			panic(err)
		}
		if len(rd.Entries) > 0 || len(rd.CommittedEntries) > 0 {
			r.active = n.clock()
		}
		if k := len(rd.CommittedEntries); k > 0 {
			r.applied = rd.CommittedEntries[k-1].GetIndex()
		}
		for _, m := range rd.Messages {
			n.w.send(flight{from: n.id, to: int(m.GetTo()) - 1, life: n.life, group: r.group, raft: m})
		}
		r.rn.Advance(rd)
	}
	st := r.rn.BasicStatus()
	if st.GetTerm() != r.term || st.RaftState != r.role || st.Lead != r.lead {
		r.term, r.role, r.lead, r.active = st.GetTerm(), st.RaftState, st.Lead, n.clock()
		n.wake(r)
	}
}

// fenceSilently takes a leader out of service without telling the followers' nodes. It only removes
// the grants that allow the followers to stop ticking. The next heartbeats contain a digest of all
// grants, so the other nodes notice that some are gone. If `missing.toldOfEnd` is set, the grants
// stay, and the other nodes notice nothing.
func (n *node) fenceSilently(r *replica) {
	if l := n.q.led[r.group]; l != nil {
		r.fenced, r.quiet, r.role = true, false, raft.StateFollower
		if n.w.missing.toldOfEnd {
			return
		}
		for _, f := range l.followers {
			out := &n.q.peer(f.Node).out
			out.digest.toggle(n.q.cfg.Key, out.grants[r.group].grant)
			delete(out.grants, r.group)
		}
		delete(n.q.led, r.group)
	}
}

func (n *node) tick() {
	n.q.Tick(n.clock())
	for _, r := range n.replicas {
		if r == nil || r.quiet || r.fenced {
			continue
		}
		n.w.ticks++
		r.rn.Tick()
		n.ready(r)
		if r.role == raft.StateLeader && !r.quiet {
			n.offer(r)
		}
	}
}

func (n *node) offer(r *replica) {
	st := r.rn.Status()
	last, _ := r.storage.LastIndex()
	lastTerm, _ := r.storage.Term(last)
	l := Leader{
		Term: st.GetTerm(), Last: last, Commit: st.GetCommit(), Applied: r.applied,
		Ready: lastTerm == st.GetTerm(), Active: r.active,
	}
	for other := range nodeCount {
		if id := uint64(other + 1); other != n.id && hosts(other, int(r.group)-1) {
			l.Followers = append(l.Followers, Follower{Node: env.NodeID(id), Replica: env.ReplicaID(id), Match: st.Progress[id].Match})
		}
	}
	r.quiet = n.w.cfg.MayRest(n.clock(), l) && n.q.Offer(n.clock(), r.group, l)
}

func (n *node) beat(to int) {
	b := n.q.Beat(n.clock(), env.NodeID(to+1))
	n.w.send(flight{from: n.id, to: to, life: n.life, beat: b.Append(nil)})
}

func (n *node) receive(f flight) {
	if f.life < n.lives[f.from] {
		// The sender has restarted since it sent this message.
		return
	}
	n.lives[f.from] = f.life
	if f.beat != nil {
		b, err := Decode(f.beat)
		if err != nil || !bytes.Equal(b.Append(nil), f.beat) {
			panic("a beat changed by its encoding")
		}
		n.tamper(f.from, &b)
		if n.q.Receive(n.clock(), env.NodeID(f.from+1), f.life, &b) {
			n.beat(f.from)
		}
		return
	}
	r := n.replicas[f.group-1]
	if m := f.raft; r.fenced || m.GetType() == raftpb.MsgAppResp && m.GetIndex() == 0 && m.GetTerm() == r.term {
		// Package replica also drops an acknowledgement of index 0, because raft would conclude
		// from it that the follower has no log.
		return
	}
	if !isPlainHeartbeat(f.raft, r.term) {
		n.wake(r)
	}
	_ = r.rn.Step(f.raft)
	n.ready(r)
}

// tamper changes a received beat, so that it passes the checks that this run leaves out (see
// missingRules).
func (n *node) tamper(from int, b *Beat) {
	if n.w.missing.echo {
		b.Echo = uint64(n.clock())
	}
	if in := n.q.peer(env.NodeID(from + 1)).in; n.w.missing.digest && len(b.Changes) == 0 {
		b.Digest = uint64(in.digest)
	}
}

// isPlainHeartbeat reports whether a message of the given term is a heartbeat, a response to a
// heartbeat, or a positive response to an append. Such a message may still be on its way when a group
// quiesces. It changes nothing, so it does not wake the group.
func isPlainHeartbeat(m *raftpb.Message, term uint64) bool {
	switch m.GetType() {
	case raftpb.MsgHeartbeat, raftpb.MsgHeartbeatResp:
		return m.GetTerm() == term
	case raftpb.MsgAppResp:
		return m.GetTerm() == term && !m.GetReject()
	default:
		return false
	}
}

func (w *world) send(f flight) {
	if w.cut[f.from][f.to] || w.r.IntN(100) < w.loss {
		return
	}
	copies := 1
	if w.loss > 0 && w.r.IntN(50) == 0 {
		copies = 2
	}
	for range copies {
		at := w.now + timeStep*time.Duration(1+w.r.IntN(3))
		if w.slow > 0 {
			at += time.Duration(w.r.IntN(int(w.slow/timeStep))) * timeStep
		}
		w.flights[at] = append(w.flights[at], f)
	}
}

// step lets one time step pass.
func (w *world) step() {
	w.now += timeStep
	for _, f := range w.flights[w.now] {
		n := w.nodes[f.to]
		switch {
		case !n.up || w.cut[f.from][f.to]:
		case !n.isRunning():
			n.inbox = append(n.inbox, f)
		default:
			n.receive(f)
		}
	}
	delete(w.flights, w.now)
	for _, n := range w.nodes {
		if !n.isRunning() {
			continue
		}
		if n.pausedUntil == w.now {
			n.resumedAt = w.now
			inbox := n.inbox
			n.inbox = nil
			for _, f := range inbox {
				n.receive(f)
			}
		}
		if w.now >= n.tickAt {
			n.tickAt = w.now + tickEvery
			n.tick()
		}
		if w.now >= n.beatAt {
			n.beatAt = w.now + w.cfg.BeatEvery
			for to := range nodeCount {
				if to != n.id {
					n.beat(to)
				}
			}
		}
	}
	w.check()
	for _, n := range w.nodes {
		if fault := n.q.invalid(); fault != "" {
			w.failf("%s", fault)
		}
	}
}

// work proposes an entry to a random group.
func (w *world) work() {
	g := w.r.IntN(groups)
	for _, n := range w.nodes {
		if r := n.replicas[g]; r != nil && n.isRunning() && !r.fenced && r.role == raft.StateLeader {
			n.wake(r)
			_ = r.rn.Propose([]byte("x"))
			n.ready(r)
			return
		}
	}
}

// run lets time pass. faultEvery and workEvery are the average times between two faults and between
// two proposals; 0 means none.
func (w *world) run(d, faultEvery, workEvery time.Duration) {
	for end := w.now + d; w.now < end && w.fault == ""; {
		w.step()
		if faultEvery > 0 && w.r.IntN(int(faultEvery/timeStep)) == 0 {
			w.disturb()
		}
		if workEvery > 0 && w.r.IntN(int(workEvery/timeStep)) == 0 {
			w.work()
		}
	}
}

// quiescentReplicas returns the number of quiescent replicas.
func (w *world) quiescentReplicas() int {
	total := 0
	for _, n := range w.nodes {
		total += n.q.QuiescentCount()
	}
	return total
}
