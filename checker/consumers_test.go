package checker_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// assigned returns the answer that gives partitions of the topic "t" to a member of the group "g".
func assigned(stamp uint64, generation int32, member string, places ...int32) checker.Assignment {
	return checker.Assignment{Stamp: stamp, Group: "g", Member: member, Generation: generation, Places: placesOf(places...)}
}

func placesOf(partitions ...int32) (all []checker.Place) {
	for _, p := range partitions {
		all = append(all, checker.Place{Topic: "t", Partition: p})
	}
	return all
}

// had returns a tenure of a member of the group "g".
func had(first, last uint64, member string, partition int32) checker.Tenure {
	return checker.Tenure{Group: "g", Place: placesOf(partition)[0], Member: member, First: first, Last: last}
}

// committed returns an acknowledged commit of an offset. The function `fetched` returns a request
// for the committed offset that received this offset.
func committed(call, end uint64, generation int32, offset int64) checker.OffsetOp {
	return checker.OffsetOp{
		Commit: true, Group: "g", Place: placesOf(0)[0], Member: "a", Generation: generation, Offset: offset,
		Tag: fmt.Sprintf("#%d", offset), Call: call, Return: end, Outcome: checker.OK,
	}
}

func fetched(call, end uint64, offset int64) checker.OffsetOp {
	o := committed(call, end, 0, offset)
	o.Commit, o.Member = false, ""
	if offset < 0 {
		o.Tag = ""
	}
	return o
}

func with(o checker.OffsetOp, change func(*checker.OffsetOp)) checker.OffsetOp {
	change(&o)
	return o
}

func ops(all ...checker.OffsetOp) checker.Consumers { return checker.Consumers{Offsets: all} }

// static returns the assignment of a static member. See checker.Assignment for asked and stamp.
func static(asked, stamp uint64, member string) checker.Assignment {
	a := assigned(stamp, 1, member, 0)
	a.Asked, a.Instance = asked, "i"
	return a
}

// consumerPlants are histories of consumer groups with one anomaly each.
var consumerPlants = []struct {
	name, oracle, text string
	c                  checker.Consumers
}{
	{"two owners", checker.GroupOwnership, "which member a has received", checker.Consumers{Assignments: []checker.Assignment{
		assigned(1, 3, "a", 0, 1), assigned(2, 3, "b", 1, 2),
	}}},
	{"another assignment", checker.GroupOwnership, "before that it had received", checker.Consumers{Assignments: []checker.Assignment{
		assigned(1, 3, "a", 0, 1), assigned(2, 3, "a", 0),
	}}},
	{"a kept partition", checker.GroupOwnership, "which member a has kept", checker.Consumers{Assignments: []checker.Assignment{
		{Stamp: 1, Group: "g", Member: "a", Generation: 4, Claimed: placesOf(0), ClaimedIn: 3}, assigned(2, 4, "b", 0),
	}}},
	{"a partition that its member still has", checker.GroupOwnership, "member b receives t/0, which member a still has", checker.Consumers{Tenures: []checker.Tenure{
		had(3, 3, "b", 0), had(1, 4, "a", 0),
	}}},
	{"a partition that an earlier member still has", checker.GroupOwnership, "member c receives t/0, which member a still has", checker.Consumers{Tenures: []checker.Tenure{
		had(1, 9, "a", 0), had(2, 3, "a", 0), had(5, 5, "c", 0),
	}}},
	{"two members in one answer", checker.GroupOwnership, "the members a and b both have t/1", checker.Consumers{Rosters: []checker.Roster{
		{Group: "g", Epoch: 3, Members: []checker.RosterMember{{"a", placesOf(0, 1)}, {"b", placesOf(1, 2)}}},
	}}},
	{"a stale offset", checker.CommittedOffsets, "client 0 received the offset #1 after the offset #2 had been stored", ops(
		committed(1, 2, 1, 1), committed(3, 4, 1, 2), fetched(5, 6, 1),
	)},
	{"a lost offset", checker.CommittedOffsets, "received no offset after the offset #1 had been stored", ops(committed(1, 2, 1, 1), fetched(3, 4, -1))},
	{"an offset that comes and goes", checker.CommittedOffsets, "the offset #1 after the offset #2", ops(
		committed(1, 2, 1, 1), committed(3, 9, 1, 2), fetched(4, 5, 2), fetched(6, 7, 1),
	)},
	{"an invented offset", checker.CommittedOffsets, "nobody has committed", ops(committed(1, 2, 1, 1), fetched(3, 4, 7))},
	{"the offset of another commit", checker.CommittedOffsets, "belongs to the offset 1", ops(
		committed(1, 2, 1, 1), with(fetched(3, 4, 1), func(o *checker.OffsetOp) { o.Offset = 9 }),
	)},
	{"a refused commit", checker.CommittedOffsets, "whose commit was refused", ops(
		with(committed(1, 2, 1, 1), func(o *checker.OffsetOp) { o.Outcome = checker.Failed }), fetched(3, 4, 1),
	)},
	{"a commit of an old generation", checker.CommittedOffsets, "of generation 1 took effect after the offset #5 of generation 2", ops(
		with(committed(1, 9, 1, 3), func(o *checker.OffsetOp) { o.Member = "b" }), committed(2, 4, 2, 5), fetched(10, 11, 3),
	)},
	{"a commit of a replaced member", checker.CommittedOffsets, "after member b had taken its place", checker.Consumers{
		Assignments: []checker.Assignment{static(1, 2, "a"), static(3, 4, "b")},
		Offsets:     []checker.OffsetOp{with(committed(5, 6, 1, 1), func(o *checker.OffsetOp) { o.Instance = "i" })},
	}},
	{"a commit of a replaced member of the consumer protocol", checker.CommittedOffsets, "after member b had taken its place", checker.Consumers{
		Tenures: []checker.Tenure{{Group: "g", Place: placesOf(0)[0], Member: "a", Instance: "i", First: 1, Last: 1}, {Group: "g", Place: placesOf(0)[0], Member: "b", Instance: "i", Asked: 2, First: 3, Last: 3}},
		Offsets: []checker.OffsetOp{with(committed(4, 5, 1, 1), func(o *checker.OffsetOp) { o.Instance = "i" })},
	}},
	{"a partition without an owner", checker.GroupProgress, "t/0 has no owner, 8ns after", checker.Consumers{Waits: []checker.Wait{
		{Group: "g", Place: placesOf(0)[0], SinceNs: 2, AtNs: 10, LimitNs: 7},
	}}},
}

func TestConsumerPlants(t *testing.T) {
	for _, p := range consumerPlants {
		r := checker.CheckConsumers(&p.c)
		if n := violations(t, r, p.oracle); n != 1 || !strings.Contains(r.Violations[0].Message, p.text) {
			t.Errorf("%s: %d violations, %v", p.name, n, r.Violations)
		}
	}
}

// TestCorrectConsumers checks that no oracle objects to histories that look unusual, but are
// correct.
func TestCorrectConsumers(t *testing.T) {
	for name, c := range map[string]checker.Consumers{
		"another generation": {Assignments: []checker.Assignment{assigned(1, 3, "a", 0), assigned(2, 4, "b", 0), assigned(3, 3, "a", 0)}},
		"a static member restarts": {Assignments: []checker.Assignment{
			static(1, 2, "a"), static(3, 4, "b"), assigned(5, 1, "c", 1),
		}},
		"the answer to a replaced member arrives late": {
			Assignments: []checker.Assignment{static(3, 4, "a"), static(1, 5, "b")},
			Offsets:     []checker.OffsetOp{with(committed(6, 7, 1, 1), func(o *checker.OffsetOp) { o.Instance = "i" })},
		},
		"a replaced member of the consumer protocol joins again": {
			Tenures: []checker.Tenure{
				{Group: "g", Place: placesOf(0)[0], Member: "a", Instance: "i", First: 1, Last: 1},
				{Group: "g", Place: placesOf(0)[0], Member: "b", Instance: "i", Asked: 2, First: 3, Last: 3},
				{Group: "g", Place: placesOf(0)[0], Member: "a", Instance: "i", Asked: 4, First: 5, Last: 5},
			},
			Offsets: []checker.OffsetOp{with(committed(6, 7, 1, 1), func(o *checker.OffsetOp) { o.Instance = "i" })},
		},
		"a partition that was given up": {Tenures: []checker.Tenure{had(1, 3, "a", 0), had(4, 8, "b", 0), had(2, 9, "a", 1), had(9, 9, "a", 0)}},
		"the older of two claims": {Assignments: []checker.Assignment{
			{Stamp: 1, Group: "g", Member: "a", Generation: 6, Claimed: placesOf(0), ClaimedIn: 3},
			{Stamp: 2, Group: "g", Member: "b", Generation: 6, Claimed: placesOf(0), ClaimedIn: 5, Places: placesOf(0)},
		}},
		"a commit without an answer": ops(
			committed(1, 2, 1, 1), with(committed(3, 0, 1, 2), func(o *checker.OffsetOp) { o.Outcome = checker.Unknown }), fetched(4, 5, 1), fetched(6, 7, 2),
		),
		"a commit that never took effect": ops(
			committed(1, 2, 5, 1), with(committed(3, 0, 1, 2), func(o *checker.OffsetOp) { o.Outcome = checker.Unknown }), fetched(4, 5, 1),
		),
		"operations at the same time": ops(committed(1, 9, 1, 1), committed(2, 8, 1, 2), fetched(3, 4, -1), fetched(5, 6, 2), fetched(10, 11, 1)),
		"an owner in time":            {Waits: []checker.Wait{{Group: "g", SinceNs: 2, AtNs: 10, LimitNs: 8}}},
	} {
		if r := checker.CheckConsumers(&c); len(r.Violations) > 0 {
			t.Errorf("%s: %v", name, r.Violations)
		}
	}
}

// TestCommittedOffsetsExactly compares the oracle for committed offsets with a search through all
// possible orders of the operations. The histories are random and short.
func TestCommittedOffsetsExactly(t *testing.T) {
	draw, wrong := rand.New(rand.NewPCG(1, 2)), 0
	histories := shorttest.Choose(5_000, 50_000)
	for range histories {
		h := randomOffsets(draw)
		r := checker.CheckConsumers(&checker.Consumers{Offsets: h})
		possible := inSomeOrder(h, -1)
		if passed := len(r.Violations) == 0; passed != possible {
			t.Fatalf("the oracle says %v, the search %v: %v\n%+v", passed, possible, r.Violations, h)
		}
		if !possible {
			wrong++
		}
	}
	if wrong < histories/10 || wrong > histories*9/10 {
		t.Errorf("%d of %d histories are wrong, so the comparison shows little", wrong, histories)
	}
}

// randomOffsets returns up to three commits and four requests at random times. Each request returns
// one of the committed offsets, or none.
func randomOffsets(draw *rand.Rand) (h []checker.OffsetOp) {
	commits := 1 + draw.IntN(3)
	for i := range commits + 1 + draw.IntN(4) {
		o := committed(0, 0, 1, int64(i))
		if i >= commits {
			o = fetched(0, 0, int64(draw.IntN(commits+1)-1))
		} else if draw.IntN(4) == 0 {
			o.Outcome = checker.Unknown
		}
		h = append(h, o)
	}
	var times []*uint64
	for i := range h {
		times = append(times, &h[i].Call, &h[i].Return)
	}
	draw.Shuffle(len(times), func(i, k int) { times[i], times[k] = times[k], times[i] })
	for i, at := range times {
		*at = uint64(i + 1)
	}
	for i := range h {
		if o := &h[i]; o.Call > o.Return {
			o.Call, o.Return = o.Return, o.Call
		}
		if h[i].Outcome == checker.Unknown {
			h[i].Return = 0
		}
	}
	return h
}

// inSomeOrder reports whether the operations can take effect one after another, so that each
// request returns the offset of the commit before it. The parameter `now` is the offset that is
// stored before the first of them.
func inSomeOrder(left []checker.OffsetOp, now int64) bool {
	if !slices.ContainsFunc(left, func(o checker.OffsetOp) bool { return o.Outcome == checker.OK }) {
		return true // only commits with an unknown outcome are left, and they need not take effect
	}
	for i, o := range left {
		next := now
		if o.Commit {
			next = o.Offset
		}
		early := func(p checker.OffsetOp) bool { return p.Return != 0 && p.Return < o.Call }
		if !slices.ContainsFunc(left, early) && next == o.Offset && inSomeOrder(slices.Delete(slices.Clone(left), i, i+1), next) {
			return true
		}
	}
	return false
}
