package groups_test

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine/groups"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/internal/shorttest"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/eventloop"
)

// world has a coordinator whose node replicates its entries at once, or not at all.
type world struct {
	t      *testing.T
	k      *sim.Scheduler
	loop   *eventloop.Loop
	state  *groups.State
	c      *groups.Coordinator
	refuse groups.Code // if this is not OK, entries fail with this code
	index  uint64

	elections uint64
	// If late is true, each proposal returns an error, but its entry is applied all the same, just
	// before the next entry.
	late    bool
	delayed [][]byte

	// If slow is true, proposals wait in the list `waiting`, whose functions replicate them.
	slow    bool
	waiting []func()

	session time.Duration // session timeout of the consumer protocol
	largest int           // size of the largest entry that the replicas accept
	deleted uint64        // id of a topic that was deleted
	topics  topics
}

func newWorld(t *testing.T) *world {
	w := &world{t: t, k: sim.New(1), state: groups.NewState(), largest: 1 << 20, session: 45 * time.Second}
	w.loop = eventloop.New(w.k)
	w.elect()
	return w
}

// elect makes another node the coordinator. The new coordinator knows only the replicated state.
func (w *world) elect() {
	if w.c != nil {
		w.c.Close()
	}
	w.apply()
	loaded := groups.NewState()
	if err := loaded.Load(w.state.Save(nil)); err != nil {
		w.t.Fatal(err)
	}
	if loaded.Fingerprint() != w.state.Fingerprint() {
		w.t.Fatal("the loaded state differs")
	}
	w.state = loaded
	w.elections++ // seeds the next coordinator, so that no two draw the same random numbers
	w.c = groups.New(groups.Host{
		Clock: w.loop, Entropy: w.k.Rand("ids", w.elections), State: func() *groups.State { return w.state },
		Session:  w.session,
		NowMs:    func() int64 { return w.k.Now() / 1e6 },
		MaxBytes: func() int { return w.largest },
		Topics:   func() groups.Topics { return &w.topics },
		Deleted:  func(topic uint64) bool { return topic != 0 && topic == w.deleted },
		InDoubt:  func() bool { return len(w.delayed) > 0 },
		Propose: func(data []byte, done func(groups.Code)) {
			if len(data) > w.largest {
				w.t.Errorf("an entry has %d bytes", len(data))
			}
			if w.slow {
				w.waiting = append(w.waiting, func() {
					w.delayed = append(w.delayed, data)
					w.apply()
					done(groups.OK)
				})
				return
			}
			if w.refuse != groups.OK {
				done(w.refuse)
				return
			}
			w.delayed = append(w.delayed, data)
			if w.late {
				done(groups.CoordinatorNotAvailable)
				return
			}
			w.apply()
			done(groups.OK)
		},
	})
}

// apply applies the entries that are not applied yet.
func (w *world) apply() {
	for _, data := range w.delayed {
		w.index++
		if r := w.state.Apply(machine.Entry{Index: w.index, Term: 1, Data: data}); r.Err != nil {
			w.t.Fatal(r.Err)
		}
	}
	w.delayed = nil
}

func (w *world) sleep(d time.Duration) { w.k.Run(w.k.Now() + int64(d)) }

// consumer is a client that follows the protocol: it joins, syncs and sends heartbeats until it is
// stopped.
type consumer struct {
	w          *world
	instance   string
	id         string
	generation int32
	assigned   string
	stopped    bool
	rounds     int // number of assignments that the consumer has received
	last       groups.Code
}

func (w *world) consumer(instance string) *consumer {
	c := &consumer{w: w, instance: instance}
	c.join()
	return c
}

func (c *consumer) join() {
	if c.stopped {
		return
	}
	c.assigned = ""
	c.w.c.Join(groups.JoinRequest{
		Group: "g", Member: c.id, Instance: c.instance, ClientID: "test", SessionMs: 10_000, RebalanceMs: 20_000,
		ProtocolType: "consumer", Protocols: []groups.Protocol{{Name: "range", Metadata: fmt.Append(nil, c.generation)}}, KnowsIDs: true,
	}, func(r groups.JoinResponse) {
		c.last = r.Code
		switch r.Code {
		case groups.OK:
			c.id, c.generation = r.Member, r.Generation
			c.sync(r)
		case groups.MemberIDRequired:
			c.id = r.Member
			c.join()
		case groups.UnknownMemberID:
			c.id = ""
			c.later(c.join)
		case groups.FencedInstanceID:
			c.stopped = true
		default:
			c.later(c.join)
		}
	})
}

func (c *consumer) later(f func()) { c.w.loop.AfterFunc(300*time.Millisecond, f) }

// sync sends the request for the assignment. If this consumer is the leader, it assigns to each
// member a text such as "2 of 3".
func (c *consumer) sync(r groups.JoinResponse) {
	var all []groups.Member
	for i, m := range r.Members {
		all = append(all, groups.Member{ID: m.ID, Assignment: fmt.Appendf(nil, "%d of %d", i+1, len(r.Members))})
	}
	c.w.c.Sync(groups.SyncRequest{Group: "g", Member: c.id, Instance: c.instance, Generation: c.generation, Assignments: all}, func(r groups.SyncResponse) {
		if r.Code != groups.OK {
			c.later(c.join)
			return
		}
		c.assigned = string(r.Assignment)
		c.rounds++
		c.later(c.beat)
	})
}

func (c *consumer) beat() {
	if c.stopped {
		return
	}
	if code := c.w.c.Heartbeat("g", c.id, c.instance, c.generation); code != groups.OK {
		if code == groups.UnknownMemberID {
			c.id = ""
		}
		c.join()
		return
	}
	c.later(c.beat)
}

// share checks that the n consumers were assigned the texts "1 of n" to "n of n", each of them
// once.
func (w *world) share(all ...*consumer) {
	w.t.Helper()
	var got, want []string
	for i, c := range all {
		got = append(got, c.assigned)
		want = append(want, fmt.Sprintf("%d of %d", i+1, len(all)))
	}
	slices.Sort(got)
	slices.Sort(want)
	if !slices.Equal(got, want) {
		w.t.Fatalf("after %v the consumers have %q", time.Duration(w.k.Now()), got)
	}
}

func TestConsumersShareTheirWork(t *testing.T) {
	w := newWorld(t)
	a, b := w.consumer(""), w.consumer("")
	w.sleep(7 * time.Second)
	w.share(a, b)
	c := w.consumer("")
	w.sleep(time.Second)
	w.share(a, b, c)

	b.stopped = true // a crash: the coordinator notices it when the session ends
	w.sleep(5 * time.Second)
	if a.rounds != 2 {
		t.Errorf("%d assignments before the session is over", a.rounds)
	}
	w.sleep(7 * time.Second)
	w.share(a, c)

	c.stopped = true
	var left *groups.Code
	w.c.Leave("g", c.id, "", func(code groups.Code) { left = &code })
	w.sleep(time.Second)
	if left == nil || *left != groups.OK {
		t.Errorf("the answer to a member that leaves: %v", left)
	}
	w.share(a)
	if d := w.c.Describe("g"); d.Phase != "Stable" || len(d.Members) != 1 || d.Members[0].ID != a.id {
		t.Errorf("%+v", d)
	}
}

// TestAnotherCoordinatorContinues makes another node the coordinator. The consumers must keep their
// assignments, and none must have to join again.
func TestAnotherCoordinatorContinues(t *testing.T) {
	w := newWorld(t)
	a, b := w.consumer(""), w.consumer("")
	w.sleep(7 * time.Second)
	rounds := a.rounds
	w.elect()
	w.sleep(20 * time.Second)
	w.share(a, b)
	if a.rounds != rounds {
		t.Errorf("%d more assignments", a.rounds-rounds)
	}
	a.stopped, b.stopped = true, true
	w.elect()
	w.sleep(20 * time.Second)
	if d := w.c.Describe("g"); d.Phase != "Empty" || len(w.state.Group("g").Members) > 0 || w.state.Group("g").EmptySinceMs == 0 {
		t.Errorf("%+v", d)
	}
}

// TestAMemberLeavesBeforeAnElection makes another node the coordinator while a group rebalances
// because a member has left. The new coordinator must not wait until the session of that member
// would have ended.
func TestAMemberLeavesBeforeAnElection(t *testing.T) {
	w := newWorld(t)
	a, b, c := w.consumer(""), w.consumer(""), w.consumer("")
	w.sleep(7 * time.Second)
	w.share(a, b, c)
	c.stopped = true
	answered := groups.Code(-1)
	w.c.Leave("g", c.id, "", func(code groups.Code) { answered = code })
	w.sleep(time.Millisecond)
	if answered != groups.OK {
		t.Errorf("the answer is %v", answered)
	}
	w.elect()
	w.sleep(2 * time.Second)
	w.share(a, b)

	// Now a member leaves when the old coordinator can no longer replicate changes. Its client must
	// get an error, and repeat the request at the new coordinator.
	b.stopped = true
	w.refuse = groups.NotCoordinator
	w.c.Leave("g", b.id, "", func(code groups.Code) { answered = code })
	w.sleep(time.Millisecond)
	if answered != groups.NotCoordinator {
		t.Errorf("the answer is %v", answered)
	}
	w.refuse = groups.OK
	w.elect()
	w.c.Leave("g", b.id, "", func(code groups.Code) { answered = code })
	w.sleep(2 * time.Second)
	w.share(a)
	if answered != groups.OK {
		t.Errorf("the answer of the new coordinator is %v", answered)
	}
}

// TestAStaticMemberRestarts checks that a static member gets its assignment back after a restart,
// without a rebalance. If its earlier process still runs, requests of that process must be refused.
func TestAStaticMemberRestarts(t *testing.T) {
	w := newWorld(t)
	a, b := w.consumer("a"), w.consumer("b")
	w.sleep(7 * time.Second)
	w.share(a, b)
	c := w.consumer("c")
	w.sleep(2 * time.Second)
	w.share(a, b, c)
	again := w.consumer("a")
	w.sleep(2 * time.Second)
	w.share(again, b, c)
	if b.rounds != 2 || !a.stopped {
		t.Errorf("%d assignments, the former self is stopped: %t", b.rounds, a.stopped)
	}
	// Two processes have the same instance id. Only the newer one may read.
	first, second := w.consumer("a"), w.consumer("a")
	w.sleep(2 * time.Second)
	w.share(second, b, c)
	if !again.stopped || !first.stopped || second.stopped {
		t.Errorf("stopped: %t, %t, %t", again.stopped, first.stopped, second.stopped)
	}
}

func TestCommittedOffsets(t *testing.T) {
	w := newWorld(t)
	commit := func(r groups.CommitRequest) (codes []groups.Code) {
		r.Group = "g"
		r.Offsets = []groups.Offset{
			{Topic: "t", Partition: 3, Offset: 7},
			{Topic: "t", Partition: 1, Offset: 5, Metadata: string(make([]byte, 5000))},
			{Topic: "t", Partition: 4, Metadata: strings.Repeat("ü", 4096)},
			{Topic: "t", Partition: 5, Metadata: strings.Repeat("😀", 2049)},
		}
		w.c.Commit(r, func(got []groups.Code) { codes = got })
		w.sleep(time.Millisecond)
		return codes
	}
	simple := groups.CommitRequest{Generation: -1}
	if got := commit(simple); got[0] != groups.OK || got[1] != groups.OffsetMetadataTooLarge || got[2] != groups.OK || got[3] != groups.OffsetMetadataTooLarge {
		t.Errorf("a consumer without a group protocol: %v", got)
	}
	w.elect()
	if o := w.c.Committed("g").Find("t", 3); o == nil || o.Offset != 7 || w.c.Committed("g").Find("t", 1) != nil {
		t.Errorf("%+v", w.c.Committed("g"))
	}
	a := w.consumer("")
	w.sleep(7 * time.Second)
	for name, c := range map[string]struct {
		r    groups.CommitRequest
		want groups.Code
	}{
		"a member":            {groups.CommitRequest{Member: a.id, Generation: a.generation}, groups.OK},
		"an old generation":   {groups.CommitRequest{Member: a.id, Generation: a.generation - 1}, groups.IllegalGeneration},
		"a stranger":          {groups.CommitRequest{Member: "x", Generation: a.generation}, groups.UnknownMemberID},
		"a simple consumer":   {simple, groups.UnknownMemberID},
		"an unknown instance": {groups.CommitRequest{Member: a.id, Instance: "i", Generation: a.generation}, groups.UnknownMemberID},
	} {
		if got := commit(c.r); got[0] != c.want {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
	w.refuse = groups.NotCoordinator
	if got := commit(groups.CommitRequest{Member: a.id, Generation: a.generation}); got[0] != groups.NotCoordinator {
		t.Errorf("while nothing is replicated: %v", got)
	}
	w.refuse = groups.OK
	var code groups.Code
	w.c.Delete("g", func(c groups.Code) { code = c })
	if code != groups.NonEmptyGroup {
		t.Errorf("a group with members was deleted: %v", code)
	}
	a.stopped = true
	w.sleep(15 * time.Second)
	w.c.Delete("g", func(c groups.Code) { code = c })
	w.sleep(time.Second)
	if code != groups.OK || w.state.Group("g") != nil {
		t.Errorf("%v, %+v", code, w.state.Group("g"))
	}
}

// TestOldOffsetsExpire checks that committed offsets stay as long as the group has members, and for
// a week after that.
func TestOldOffsetsExpire(t *testing.T) {
	shorttest.Skip(t)
	const day = 24 * time.Hour
	w := newWorld(t)
	w.sleep(time.Second)
	put := func(r groups.CommitRequest, partition int32) {
		r.Offsets = []groups.Offset{{Topic: "t", Partition: partition, Offset: 1}}
		w.c.Commit(r, func([]groups.Code) {})
		w.sleep(time.Second)
	}
	put(groups.CommitRequest{Group: "simple", Generation: -1}, 0)
	a := w.consumer("")
	w.sleep(7 * time.Second)
	put(groups.CommitRequest{Group: "g", Member: a.id, Generation: a.generation}, 0)
	w.sleep(4 * day)
	put(groups.CommitRequest{Group: "simple", Generation: -1}, 1)
	w.sleep(4 * day)
	expire := func() {
		w.c.Expire(w.k.Now() / 1e6)
		w.sleep(time.Second)
	}
	expire()
	if g := w.state.Group("simple"); g == nil || len(g.Offsets) != 1 || g.Offsets[0].Partition != 1 {
		t.Errorf("after 8 days: %+v", g)
	}
	a.stopped = true
	w.sleep(4 * day)
	expire()
	if w.state.Group("simple") != nil || len(w.state.Group("g").Offsets) != 1 {
		t.Errorf("after 12 days: %+v, %+v", w.state.Group("simple"), w.state.Group("g"))
	}
	w.sleep(4 * day)
	expire()
	if len(w.state.IDs()) > 0 {
		t.Errorf("after 16 days: %v", w.state.IDs())
	}
}

// TestClientsSayHowLongOffsetsAreKept commits offsets that expire sooner or later than others. As long as
// a replica does not know such commits, they are stored like all others.
func TestClientsSayHowLongOffsetsAreKept(t *testing.T) {
	const hour = int64(time.Hour / time.Millisecond)
	w := newWorld(t)
	put := func(group string, partition int32, retentionMs *int64) {
		offsets := []groups.Offset{{Topic: "t", Partition: partition, Offset: 1}}
		w.c.Commit(groups.CommitRequest{Group: group, Generation: -1, RetentionMs: retentionMs, Offsets: offsets}, func(codes []groups.Code) {
			if codes[0] != groups.OK {
				t.Error(codes)
			}
		})
		w.sleep(time.Second)
	}
	put("g", 0, nil)
	released := w.state.Save(nil)[0]
	put("g", 1, nil)
	if now := w.state.Save(nil)[0]; now != released {
		t.Errorf("without such offsets, the state has the format %d instead of %d", now, released)
	}
	put("g", 2, new(hour))
	put("g", 3, new(int64(math.MaxInt64)))
	put("short", 0, new(hour))
	put("short", 1, new(int64(0)))
	if now := w.state.Save(nil)[0]; now == released {
		t.Errorf("an older replica would misread format %d", now)
	}
	for _, c := range []struct {
		wait time.Duration
		want string
	}{
		{time.Minute, "g [0 1 2 3] short [0] "},
		{time.Hour, "g [0 1 3] "},
		{8 * 24 * time.Hour, "g [3] "},
	} {
		w.sleep(c.wait)
		w.elect() // reads the state from a snapshot
		w.c.Expire(w.k.Now() / 1e6)
		w.sleep(time.Second)
		got := ""
		for _, id := range w.state.IDs() {
			var left []int32
			for _, o := range w.state.Group(id).Offsets {
				left = append(left, o.Partition)
			}
			got += fmt.Sprintf("%s %v ", id, left)
		}
		if got != c.want {
			t.Errorf("%v later: %q, want %q", c.wait, got, c.want)
		}
	}
}

// TestOffsetsOfADeletedTopic checks that the committed offsets of a deleted topic are removed, even
// if the group still has members.
func TestOffsetsOfADeletedTopic(t *testing.T) {
	w := newWorld(t)
	a := w.consumer("")
	w.sleep(4 * time.Second)
	w.c.Commit(groups.CommitRequest{Group: "g", Member: a.id, Generation: a.generation, Offsets: []groups.Offset{
		{Topic: "new", TopicID: 6, Offset: 1}, {Topic: "old", TopicID: 5, Offset: 1},
	}}, func([]groups.Code) {})
	w.sleep(time.Second)
	w.deleted = 5
	w.c.Expire(w.k.Now() / 1e6)
	w.sleep(time.Second)
	if g := w.state.Group("g"); len(g.Offsets) != 1 || g.Offsets[0].Topic != "new" || g.Offsets[0].TopicID != 6 {
		t.Errorf("%+v", g.Offsets)
	}
}

// TestManyOffsetsExpire checks that many offsets of deleted topics can be removed on nodes that
// accept only small entries.
func TestManyOffsetsExpire(t *testing.T) {
	w := newWorld(t)
	w.sleep(time.Second)
	for partition := range int32(300) {
		w.c.Commit(groups.CommitRequest{Group: "g", Generation: -1, Offsets: []groups.Offset{{Topic: "old", TopicID: 5, Partition: partition}}}, func([]groups.Code) {})
	}
	w.sleep(time.Second)
	w.largest, w.deleted = 2000, 5
	w.c.Expire(w.k.Now() / 1e6)
	w.sleep(time.Second)
	if g := w.state.Group("g"); len(g.Offsets) > 0 {
		t.Errorf("%d offsets are left", len(g.Offsets))
	}
}

// TestLargeCommits sends many commits in one turn of the event loop. Together they do not fit into
// one entry, but all must be stored, except for one that is too large for any entry.
func TestLargeCommits(t *testing.T) {
	w := newWorld(t)
	w.largest = 2000
	got := map[groups.Code]int{}
	for i := range 51 {
		size := 500
		if i == 20 {
			size = 3000
		}
		w.c.Commit(groups.CommitRequest{Group: fmt.Sprint(i), Generation: -1, Offsets: []groups.Offset{{Topic: "t", Metadata: string(make([]byte, size))}}},
			func(codes []groups.Code) { got[codes[0]]++ })
	}
	w.sleep(time.Second)
	if got[groups.OK] != 50 || got[groups.InvalidCommitOffsetSize] != 1 || len(w.state.IDs()) != 50 {
		t.Errorf("%v, %d groups", got, len(w.state.IDs()))
	}
}

// TestTheNodeStoodStill lets the coordinator's process stand still for longer than the session
// timeouts. The members must not be removed at once, because their heartbeats may still wait to be
// handled.
func TestTheNodeStoodStill(t *testing.T) {
	w := newWorld(t)
	w.topics.put("t", 1)
	a, b := w.consumer(""), w.reader("b", "t")
	w.sleep(7 * time.Second)
	w.share(a)
	a.stopped = true
	w.loop.Pause()
	w.sleep(20 * time.Second)
	w.loop.Resume()
	w.sleep(time.Millisecond)
	if code := w.c.Heartbeat("g", a.id, "", a.generation); code != groups.OK {
		t.Errorf("the answer to a member of the classic protocol is %d", code)
	}
	w.sleep(20 * time.Second)
	if code := w.c.Heartbeat("g", a.id, "", a.generation); code != groups.UnknownMemberID {
		t.Errorf("the answer to a member whose session is over is %d", code)
	}

	b.start()
	w.sleep(3 * time.Second)
	b.has("t/0")
	b.stopped = true
	w.loop.Pause()
	w.sleep(2 * w.session)
	w.loop.Resume()
	w.sleep(time.Millisecond)
	if w.c.Describe("g").Consumers.Find("b") == nil {
		t.Error("the member of the consumer protocol was removed")
	}
	w.sleep(w.session + time.Second)
	if w.c.Describe("g").Consumers.Find("b") != nil {
		t.Error("the member of the consumer protocol is still there, although its session is over")
	}
}

func TestAToolDoesNotSetAGenerationBack(t *testing.T) {
	w := newWorld(t)
	a := w.consumer("")
	w.sleep(7 * time.Second)
	w.share(a)
	a.stopped = true
	w.slow = true
	w.sleep(11 * time.Second)
	w.commitAsTool()
	for _, replicate := range w.waiting {
		replicate()
	}
	if got := w.state.Group("g").Generation; got <= a.generation {
		t.Errorf("the group is empty in generation %d, and had a member in %d", got, a.generation)
	}
}
