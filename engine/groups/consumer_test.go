package groups_test

import (
	"fmt"
	"iter"
	"slices"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine/groups"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// topics is a cluster's topics. It implements groups.Topics.
type topics struct {
	version uint64
	all     []groups.Topic
}

func (c *topics) Version() uint64 { return c.version + 1 }

func (c *topics) Topic(name string) (groups.Topic, bool) {
	i := slices.IndexFunc(c.all, func(t groups.Topic) bool { return t.Name == name })
	if i < 0 {
		return groups.Topic{}, false
	}
	return c.all[i], true
}

func (c *topics) All() iter.Seq[groups.Topic] { return slices.Values(c.all) }

// put creates a topic or changes its number of partitions. With 0 partitions, it deletes the topic. A
// topic that is created again gets another id.
func (c *topics) put(name string, partitions int32) {
	c.version++
	if i := slices.IndexFunc(c.all, func(t groups.Topic) bool { return t.Name == name }); i >= 0 {
		if c.all[i].Partitions = partitions; partitions == 0 {
			c.all = slices.Delete(c.all, i, i+1)
		}
	} else if partitions > 0 {
		c.all = append(c.all, groups.Topic{ID: c.version, Name: name, Partitions: partitions})
	}
}

// reader is a client of the consumer protocol. It first stops or begins to read partitions, and
// then reports that in its next heartbeat.
type reader struct {
	w        *world
	id       string
	names    []string
	pattern  string
	instance *string
	assignor *string
	slow     time.Duration // how long it takes to give up partitions
	hidden   string        // a topic that the reader may not describe

	epoch   int32
	owned   groups.Partitions
	full    bool // the next heartbeat has to contain all fields
	stopped bool
	life    int // number of starts
	codes   map[groups.Code]int
	adopted func(groups.Partition) // called for each partition that it begins to read
}

func (w *world) reader(id string, names ...string) *reader {
	return &reader{w: w, id: id, names: names, codes: map[groups.Code]int{}, adopted: func(groups.Partition) {}}
}

// start makes the reader join its group.
func (r *reader) start() *reader {
	r.epoch, r.owned, r.full, r.stopped = 0, nil, true, false
	r.life++
	r.beat(nil)
	return r
}

// beat sends a heartbeat. The list `owned` is nil if the partitions have not changed.
func (r *reader) beat(owned []groups.Partition) {
	if r.stopped {
		return
	}
	request := groups.ConsumerRequest{Group: "g", Member: r.id, Epoch: r.epoch, Instance: r.instance, RebalanceMs: -1, Owned: owned}
	request.MayDescribe = func(topic string) bool { return topic != r.hidden }
	if r.full {
		request.RebalanceMs, request.Names, request.Assignor = 60_000, r.names, r.assignor
		request.Owned = append([]groups.Partition{}, r.owned...)
		if r.pattern != "" {
			request.Pattern = &r.pattern
		}
	}
	life := r.life
	r.w.c.ConsumerHeartbeat(request, func(a groups.ConsumerResponse) {
		if r.codes[a.Code]++; !r.stopped && r.life == life {
			r.answered(a)
		}
	})
}

// later calls f after the given time, unless the reader has stopped by then.
func (r *reader) later(wait time.Duration, f func()) {
	life := r.life
	r.w.loop.AfterFunc(wait, func() {
		if !r.stopped && r.life == life {
			f()
		}
	})
}

func (r *reader) answered(a groups.ConsumerResponse) {
	switch a.Code {
	case groups.OK:
		r.epoch, r.full = a.Epoch, false
		if a.Assigned {
			r.follow(a.Assignment)
			return
		}
	case groups.UnknownMemberID, groups.FencedMemberEpoch:
		r.epoch, r.owned, r.full = 0, nil, true
	case groups.CoordinatorNotAvailable, groups.NotCoordinator:
		r.full = true
	default:
		r.stopped, r.owned = true, nil
	}
	r.later(time.Second, func() { r.beat(nil) })
}

// follow makes the reader read exactly the partitions that it was assigned.
func (r *reader) follow(assignment groups.Partitions) {
	wait := time.Duration(0)
	if slices.ContainsFunc(r.owned, func(p groups.Partition) bool { return !assignment.Has(p) }) {
		wait = r.slow
	}
	r.later(wait, func() {
		was := r.owned
		r.owned = assignment
		for _, p := range assignment {
			if !was.Has(p) {
				r.adopted(p)
			}
		}
		r.beat(append([]groups.Partition{}, r.owned...))
	})
}

// crash stops the reader. The coordinator gets no request to remove it.
func (r *reader) crash() { r.stopped, r.owned = true, nil }

// leave stops the reader. With the epoch -2, a static member announces that it will come back.
func (r *reader) leave(epoch int32) {
	r.crash()
	r.w.c.ConsumerHeartbeat(groups.ConsumerRequest{Group: "g", Member: r.id, Instance: r.instance, Epoch: epoch, RebalanceMs: -1},
		func(a groups.ConsumerResponse) { r.codes[a.Code]++ })
}

// has checks which partitions a reader has. Each is written as topic/number.
func (r *reader) has(want ...string) {
	r.w.t.Helper()
	if got := r.reads(); !slices.Equal(got, want) {
		r.w.t.Errorf("after %v, %s has %v, want %v", time.Duration(r.w.k.Now()), r.id, got, want)
	}
}

func (r *reader) reads() (all []string) {
	for _, p := range r.owned {
		name := "deleted"
		for _, t := range r.w.topics.all {
			if t.ID == p.Topic {
				name = t.Name
			}
		}
		all = append(all, fmt.Sprintf("%s/%d", name, p.Number))
	}
	return all
}

func TestReadersShareATopic(t *testing.T) {
	w := newWorld(t)
	w.topics.put("t", 4)
	a := w.reader("a", "t").start()
	w.sleep(time.Second)
	a.has("t/0", "t/1", "t/2", "t/3")

	// Reader b must get no partitions until reader a has given them up.
	a.slow = 3 * time.Second
	b := w.reader("b", "t").start()
	w.sleep(3 * time.Second)
	b.has()
	if d := w.c.Describe("g"); d.Phase != "Reconciling" || d.Type() != "consumer" || d.Generation != 2 {
		t.Errorf("%+v", d)
	}
	w.sleep(4 * time.Second)
	a.has("t/0", "t/1")
	b.has("t/2", "t/3")
	if d := w.c.Describe("g"); d.Phase != "Stable" || len(d.Consumers.Members) != 2 {
		t.Errorf("%+v", d)
	}

	b.leave(-1)
	w.sleep(3 * time.Second)
	a.has("t/0", "t/1", "t/2", "t/3")
	a.leave(-1)
	w.sleep(time.Second)
	if d := w.c.Describe("g"); d.Phase != "Empty" || d.EmptySinceMs == 0 {
		t.Errorf("%+v", d)
	}
}

// TestReadersFollowTheTopics creates, extends and deletes topics while a group reads them, by name
// and by a regular expression. The members must always read exactly the topics that exist and
// match.
func TestReadersFollowTheTopics(t *testing.T) {
	w := newWorld(t)
	a, b := w.reader("a", "t", "later"), w.reader("b")
	b.pattern = "log.*"
	a.start()
	b.start()
	w.sleep(time.Second)
	a.has()
	w.topics.put("later", 1)
	w.topics.put("logs", 1)
	w.topics.put("catalogs", 1) // the expression must match the whole name
	w.sleep(3 * time.Second)
	a.has("later/0")
	b.has("logs/0")
	w.topics.put("later", 2)
	w.topics.put("log2", 1)
	w.topics.put("logs", 0)
	w.sleep(3 * time.Second)
	a.has("later/0", "later/1")
	b.has("log2/0")
	b.leave(-1)
	b.names, b.pattern = []string{"later"}, ""
	b.start()
	w.sleep(4 * time.Second)
	a.has("later/0")
	b.has("later/1")
}

func TestAStaticReaderComesBack(t *testing.T) {
	w := newWorld(t)
	w.topics.put("t", 2)
	one := "one"
	a, b := w.reader("a", "t"), w.reader("b", "t")
	a.instance = &one
	a.start()
	b.start()
	w.sleep(3 * time.Second)
	second := w.reader("a2", "t")
	second.instance = &one
	second.start()
	w.sleep(time.Second)
	if second.codes[groups.UnreleasedInstanceID] != 1 {
		t.Errorf("while its former self is alive: %v", second.codes)
	}
	a.leave(-2)
	w.sleep(20 * time.Second)
	b.has("t/1")
	second.start()
	w.sleep(time.Second)
	second.has("t/0")
	a.stopped, a.epoch = false, 1
	a.beat(nil)
	w.sleep(time.Second)
	if a.codes[groups.FencedInstanceID] != 1 {
		t.Errorf("the former self: %v", a.codes)
	}
	second.leave(-2)
	w.sleep(50 * time.Second)
	b.has("t/0", "t/1")
}

// TestAReaderIsBackAtOnce checks a reader that leaves and joins again at once, while another reader
// joins. The coordinator must wait until one change of the group is applied before it computes the next
// one. Otherwise it would have to refuse some of these requests.
func TestAReaderIsBackAtOnce(t *testing.T) {
	w := newWorld(t)
	w.topics.put("t", 2)
	a, b := w.reader("a", "t").start(), w.reader("b", "t")
	w.sleep(time.Second)
	w.loop.Do(func() {
		a.leave(-1)
		w.loop.Post(func() { a.start() })
		b.start()
	})
	w.sleep(10 * time.Second)
	if len(a.owned) != 1 || len(b.owned) != 1 || len(a.codes) != 1 || len(b.codes) != 1 {
		t.Errorf("a reads %v and b reads %v; error codes %v and %v", a.owned, b.owned, a.codes, b.codes)
	}
}

// TestALostAnswer repeats a heartbeat whose response was lost. It must get the same response again.
// It also sends heartbeats that must be refused, with a wrong epoch or a wrong partition.
func TestALostAnswer(t *testing.T) {
	w := newWorld(t)
	w.topics.put("t", 2)
	a := w.reader("a", "t").start()
	w.sleep(time.Second)
	a.stopped = true
	w.topics.put("t", 3)
	beat := func(epoch int32, owned ...groups.Partition) (answer groups.ConsumerResponse) {
		w.c.ConsumerHeartbeat(groups.ConsumerRequest{Group: "g", Member: "a", Epoch: epoch, RebalanceMs: 60_000, Names: []string{"t"}, Owned: append([]groups.Partition{}, owned...)},
			func(r groups.ConsumerResponse) { answer = r })
		w.sleep(time.Millisecond)
		return answer
	}
	for range 2 {
		if r := beat(1, groups.Partition{Topic: 1, Number: 1}); r.Code != groups.OK || r.Epoch != 2 || len(r.Assignment) != 3 {
			t.Errorf("%+v", r)
		}
	}
	for name, r := range map[string]groups.ConsumerResponse{
		"a partition that it does not have": beat(1, groups.Partition{Topic: 1, Number: 7}),
		"a later epoch":                     beat(3),
	} {
		if r.Code != groups.FencedMemberEpoch || r.Text == "" {
			t.Errorf("%s: %+v", name, r)
		}
	}
	if r := beat(0); r.Code != groups.OK || r.Epoch != 2 || len(r.Assignment) != 3 {
		t.Errorf("it joins again: %+v", r)
	}
}

// TestARepeatedRequest sends two requests of the reader b in the same batch, as clients do if the first answer is
// late. In between, the reader a gives up its partitions. Both answers must have the replicated assignment.
func TestARepeatedRequest(t *testing.T) {
	w := newWorld(t)
	w.topics.put("t", 2)
	answers := map[string][]groups.ConsumerResponse{}
	join := func(id string) {
		r := groups.ConsumerRequest{Group: "g", Member: id, RebalanceMs: 60_000, Names: []string{"t"}, Owned: []groups.Partition{}}
		w.c.ConsumerHeartbeat(r, func(a groups.ConsumerResponse) { answers[id] = append(answers[id], a) })
	}
	join("a")
	w.sleep(time.Second)
	join("b")
	join("a")
	join("b")
	w.sleep(time.Second)
	stored := w.state.Group("g").Consumers.Find("b")
	for _, r := range answers["b"] {
		if r.Code != groups.OK || r.Epoch != stored.Epoch || len(r.Assignment) != 1 || !slices.Equal(r.Assignment, stored.Assigned) {
			t.Errorf("b gets %+v, but %+v is replicated", r, stored.Current)
		}
	}
	if len(answers["b"]) != 2 {
		t.Errorf("b has got %d answers", len(answers["b"]))
	}
}

// TestAStaticReaderStopsDuringAHeartbeat checks that a static reader can come back at once, although a heartbeat of
// its former process was handled together with the announcement that it stops.
func TestAStaticReaderStopsDuringAHeartbeat(t *testing.T) {
	w := newWorld(t)
	w.topics.put("t", 2)
	one := "one"
	a, back := w.reader("a", "t"), w.reader("a2", "t")
	a.instance, back.instance = &one, &one
	a.start()
	w.sleep(10 * time.Second)
	a.beat(nil)
	a.leave(-2)
	w.sleep(time.Second)
	back.start()
	w.sleep(time.Second)
	back.has("t/0", "t/1")
	back.leave(-2) // now the same process comes back
	back.start()
	w.sleep(time.Second)
	back.has("t/0", "t/1")
}

// TestAReaderLeavesWhileNothingIsReplicated checks a reader that leaves while the coordinator
// cannot replicate any change. The reader does not repeat its request to leave. The other readers
// must still get its partitions soon, not only when its session ends. The test also checks a reader
// whose session ends while nothing can be replicated.
func TestAReaderLeavesWhileNothingIsReplicated(t *testing.T) {
	w := newWorld(t)
	w.topics.put("t", 3)
	a, b, c := w.reader("a", "t").start(), w.reader("b", "t").start(), w.reader("c", "t").start()
	w.sleep(10 * time.Second)
	w.refuse = groups.CoordinatorNotAvailable
	b.leave(-1)
	c.crash()
	w.sleep(time.Second)
	w.refuse = groups.OK
	w.sleep(9 * time.Second)
	if len(a.owned) != 2 {
		t.Errorf("10 s after b has left, a has %v", a.reads())
	}
	w.sleep(30 * time.Second)
	w.refuse = groups.CoordinatorNotAvailable
	w.sleep(6 * time.Second) // the session of the reader `c` ends
	w.refuse = groups.OK
	w.sleep(9 * time.Second)
	a.has("t/0", "t/1", "t/2")
}

func TestAReaderDoesNotGiveUp(t *testing.T) {
	w := newWorld(t)
	w.topics.put("t", 2)
	a := w.reader("a", "t").start()
	w.sleep(time.Second)
	a.slow = time.Hour
	b := w.reader("b", "t").start()
	// The reader `a` sends heartbeats, but it still reads both partitions when its rebalance
	// timeout of a minute is over.
	for range 58 {
		w.sleep(time.Second)
		a.beat(nil)
	}
	b.has()
	for range 5 {
		w.sleep(time.Second)
		a.beat(nil)
	}
	if a.codes[groups.UnknownMemberID] == 0 {
		t.Errorf("%v", a.codes)
	}
}

// TestOnlyAnEmptyGroupChangesItsProtocol checks that a member can join a group of the other
// protocol only after all members have left the group.
func TestOnlyAnEmptyGroupChangesItsProtocol(t *testing.T) {
	w := newWorld(t)
	w.topics.put("t", 1)
	classic := w.consumer("")
	w.sleep(4 * time.Second)
	a := w.reader("a", "t").start()
	w.sleep(time.Second)
	if a.codes[groups.GroupIDNotFound] != 1 {
		t.Errorf("a reader of a classic group: %v", a.codes)
	}
	classic.stopped = true
	w.c.Leave("g", classic.id, "", func(groups.Code) {})
	w.sleep(time.Second)
	a.start()
	w.sleep(time.Second)
	a.has("t/0")
	if d := w.c.Describe("g"); d.Type() != "consumer" || len(d.Members) > 0 {
		t.Errorf("%+v", d)
	}
	other := w.consumer("")
	if other.last != groups.InconsistentGroupProtocol {
		t.Errorf("a classic member of a group with readers: %v", other.last)
	}
	a.leave(-1)
	w.sleep(5 * time.Second)
	w.share(other)
	if d := w.c.Describe("g"); d.Type() != "classic" || d.Consumers != nil {
		t.Errorf("%+v", d)
	}
}

func TestRefusedHeartbeats(t *testing.T) {
	w := newWorld(t)
	bad, none := "(", ""
	joins := groups.ConsumerRequest{Group: "g", Member: "a", RebalanceMs: 1000, Names: []string{"t"}, Owned: []groups.Partition{}}
	for name, c := range map[string]struct {
		change func(*groups.ConsumerRequest)
		want   groups.Code
	}{
		"nothing wrong":          {func(*groups.ConsumerRequest) {}, groups.OK},
		"no group":               {func(r *groups.ConsumerRequest) { r.Group = "" }, groups.InvalidRequest},
		"no such epoch":          {func(r *groups.ConsumerRequest) { r.Epoch = -3 }, groups.InvalidRequest},
		"no timeout":             {func(r *groups.ConsumerRequest) { r.RebalanceMs = -1 }, groups.InvalidRequest},
		"no topics":              {func(r *groups.ConsumerRequest) { r.Names = nil }, groups.InvalidRequest},
		"no list of partitions":  {func(r *groups.ConsumerRequest) { r.Owned = nil }, groups.InvalidRequest},
		"an empty instance":      {func(r *groups.ConsumerRequest) { r.Instance = &none }, groups.InvalidRequest},
		"an unknown assignor":    {func(r *groups.ConsumerRequest) { r.Assignor = &bad }, groups.UnsupportedAssignor},
		"no regular expression":  {func(r *groups.ConsumerRequest) { r.Pattern = &bad }, groups.InvalidRegularExpression},
		"a group that is no one": {func(r *groups.ConsumerRequest) { r.Group, r.Epoch = "other", 1 }, groups.GroupIDNotFound},
		"a stranger":             {func(r *groups.ConsumerRequest) { r.Member, r.Epoch = "b", 1 }, groups.UnknownMemberID},
	} {
		r := joins
		c.change(&r)
		w.reader("a", "t").start()
		w.sleep(time.Millisecond)
		var got *groups.ConsumerResponse
		w.c.ConsumerHeartbeat(r, func(a groups.ConsumerResponse) { got = &a })
		w.sleep(time.Millisecond)
		if got == nil || got.Code != c.want || (got.Text == "") != (c.want == groups.OK) {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

func TestOffsetsOfReaders(t *testing.T) {
	w := newWorld(t)
	w.topics.put("t", 1)
	commit := func(r groups.CommitRequest) (code groups.Code) {
		r.Group, r.Offsets = "g", []groups.Offset{{Topic: "t", Offset: 7}}
		w.c.Commit(r, func(codes []groups.Code) { code = codes[0] })
		w.sleep(time.Millisecond)
		return code
	}
	if code := commit(groups.CommitRequest{Member: "a", Generation: 1, KnowsEpochs: true}); code != groups.GroupIDNotFound {
		t.Errorf("without a group: %v", code)
	}
	a := w.reader("a", "t").start()
	w.sleep(time.Second)
	for name, c := range map[string]struct {
		r    groups.CommitRequest
		want groups.Code
	}{
		"a member":       {groups.CommitRequest{Member: "a", Generation: 1, KnowsEpochs: true}, groups.OK},
		"an old epoch":   {groups.CommitRequest{Member: "a", Generation: 0, KnowsEpochs: true}, groups.StaleMemberEpoch},
		"an old version": {groups.CommitRequest{Member: "a", Generation: 1}, groups.UnsupportedVersion},
		"a stranger":     {groups.CommitRequest{Member: "b", Generation: 1, KnowsEpochs: true}, groups.UnknownMemberID},
		"a tool":         {groups.CommitRequest{Generation: -1, KnowsEpochs: true}, groups.UnknownMemberID},
	} {
		if code := commit(c.r); code != c.want {
			t.Errorf("%s: %v, want %v", name, code, c.want)
		}
	}
	for _, c := range []struct {
		member string
		epoch  int32
		want   groups.Code
	}{{"", -1, groups.OK}, {"a", 1, groups.OK}, {"a", 2, groups.StaleMemberEpoch}, {"b", 1, groups.UnknownMemberID}} {
		if code := w.c.MayFetch("g", c.member, c.epoch); code != c.want {
			t.Errorf("member %q, epoch %d: %v, want %v", c.member, c.epoch, code, c.want)
		}
	}
	var code groups.Code
	w.c.Delete("g", func(c groups.Code) { code = c })
	if code != groups.NonEmptyGroup {
		t.Errorf("a group with members was deleted: %v", code)
	}
	a.leave(-1)
	w.sleep(time.Second)
	if code := commit(groups.CommitRequest{Generation: -1, KnowsEpochs: true}); code != groups.OK {
		t.Errorf("a tool, while the group is empty: %v", code)
	}
	w.c.Delete("g", func(c groups.Code) { code = c })
	w.sleep(time.Second)
	if code != groups.OK || w.state.Group("g") != nil {
		t.Errorf("%v", code)
	}
}

// TestACommitWithAnEarlierEpoch checks that a member may commit offsets of partitions that it has kept,
// although the group has begun a new epoch meanwhile.
func TestACommitWithAnEarlierEpoch(t *testing.T) {
	w := newWorld(t)
	w.topics.put("t", 2)
	a := w.reader("a", "t").start()
	w.sleep(time.Second)
	b := w.reader("b", "t").start()
	w.sleep(4 * time.Second)
	a.has("t/0")
	b.has("t/1")
	b.leave(-1)
	w.sleep(2 * time.Second)
	a.has("t/0", "t/1")
	for epoch, want := range map[int32][]groups.Code{
		1: {groups.OK, groups.StaleMemberEpoch},
		3: {groups.OK, groups.OK},
		4: {groups.StaleMemberEpoch, groups.StaleMemberEpoch},
	} {
		var got []groups.Code
		w.c.Commit(groups.CommitRequest{Group: "g", Member: "a", Generation: epoch, KnowsEpochs: true, Offsets: []groups.Offset{
			{Topic: "t", TopicID: 1, Partition: 0}, {Topic: "t", TopicID: 1, Partition: 1},
		}}, func(codes []groups.Code) { got = codes })
		w.sleep(time.Second)
		if !slices.Equal(got, want) {
			t.Errorf("epoch %d: %v, want %v", epoch, got, want)
		}
	}
}

// TestUnusedOffsetsOfReaders checks that committed offsets of a topic expire, and can be deleted,
// only if the group does not read the topic any more.
func TestUnusedOffsetsOfReaders(t *testing.T) {
	shorttest.Skip(t)
	w := newWorld(t)
	w.topics.put("old", 1)
	w.topics.put("new", 1)
	w.sleep(time.Second)
	a := w.reader("a", "old", "new").start()
	w.sleep(time.Second)
	w.c.Commit(groups.CommitRequest{Group: "g", Member: "a", Generation: a.epoch, KnowsEpochs: true, Offsets: []groups.Offset{
		{Topic: "new", TopicID: 2}, {Topic: "old", TopicID: 1},
	}}, func([]groups.Code) {})
	a.leave(-1)
	a.names, a.pattern = nil, "ne."
	a.start()
	w.sleep(8 * 24 * time.Hour)
	w.c.Expire(w.k.Now() / 1e6)
	w.sleep(time.Second)
	if g := w.state.Group("g"); len(g.Offsets) != 1 || g.Offsets[0].Topic != "new" {
		t.Errorf("%+v", g.Offsets)
	}
	var codes []groups.Code
	w.c.Forget("g", []groups.Offset{{Topic: "new"}, {Topic: "old"}}, func(all []groups.Code, code groups.Code) { codes = append(all, code) })
	w.sleep(time.Second)
	if !slices.Equal(codes, []groups.Code{groups.GroupSubscribedToTopic, groups.OK, groups.OK}) {
		t.Errorf("%v", codes)
	}
}

// TestManyReadersJoinAtOnce lets so many members join that their assignments do not fit into one
// entry of the log. A member whose own assignment is too large for an entry must be refused.
func TestManyReadersJoinAtOnce(t *testing.T) {
	w := newWorld(t)
	w.largest = 2000
	w.topics.put("t", 100)
	w.topics.put("large", 2000)
	var all []*reader
	for i := range 50 {
		all = append(all, w.reader(fmt.Sprintf("reader-%02d-%040d", i, i), "t").start())
	}
	w.sleep(20 * time.Second)
	for _, r := range all {
		if len(r.owned) != 2 {
			t.Errorf("%s has %v after %v", r.id, r.reads(), r.codes)
		}
	}
	greedy := w.reader("greedy", "large").start()
	w.sleep(time.Second)
	if greedy.codes[groups.GroupMaxSizeReached] != 1 || len(w.state.Group("g").Consumers.Members) != 50 {
		t.Errorf("%v", greedy.codes)
	}
}

// TestConfiguredSession checks that members which send no heartbeat are removed after the configured
// time, and that the others learn to send their heartbeats often enough.
func TestConfiguredSession(t *testing.T) {
	w := newWorld(t)
	w.session = 6 * time.Second
	w.elect()
	w.topics.put("t", 2)
	a, b := w.reader("a", "t").start(), w.reader("b", "t").start()
	w.sleep(10 * time.Second)
	a.has("t/0")
	b.crash()
	w.sleep(4 * time.Second)
	a.has("t/0")
	w.sleep(4 * time.Second)
	a.has("t/0", "t/1")
	w.c.ConsumerHeartbeat(groups.ConsumerRequest{Group: "g", Member: "a", Epoch: a.epoch, RebalanceMs: -1}, func(r groups.ConsumerResponse) {
		if r.HeartbeatMs != 2000 {
			t.Errorf("%+v", r)
		}
	})
	w.sleep(time.Second)
}

// TestPatternsHideTopics checks that a regular expression does not match topics that the member may
// not describe. This must also hold when the rights of members change, and while a new coordinator
// does not know these rights yet.
func TestPatternsHideTopics(t *testing.T) {
	w := newWorld(t)
	w.topics.put("open", 2)
	w.topics.put("secret", 2)
	a, b := w.reader("a"), w.reader("b")
	a.pattern, b.pattern, b.hidden = ".*", ".*", "secret"
	b.start()
	w.sleep(3 * time.Second)
	b.has("open/0", "open/1")
	a.start()
	w.sleep(5 * time.Second)
	a.has("secret/0", "secret/1")
	b.has("open/0", "open/1")

	epoch := w.c.Describe("g").Generation
	w.elect()
	w.topics.version++ // an unrelated topic has changed, so the coordinator checks the assignment again
	w.sleep(5 * time.Second)
	b.has("open/0", "open/1")
	if now := w.c.Describe("g").Generation; now != epoch {
		t.Errorf("epoch %d, but nothing has changed since epoch %d", now, epoch)
	}

	// A new member joins before the new coordinator knows the rights of b.
	w.elect()
	c := w.reader("c", "open").start()
	w.sleep(8 * time.Second)
	if reads := append(append(b.reads(), c.reads()...), a.reads()...); len(reads) != 4 || slices.Contains(b.reads(), "secret/0") || slices.Contains(b.reads(), "secret/1") {
		t.Errorf("a has %v, b %v, c %v", a.reads(), b.reads(), c.reads())
	}
	c.leave(-1)

	// The access rules change: now a may not describe the topic, and b may.
	a.hidden, b.hidden = "secret", ""
	w.topics.version++
	w.sleep(8 * time.Second)
	a.has("open/0", "open/1")
	b.has("secret/0", "secret/1")
}
