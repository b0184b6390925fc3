package checker

import (
	"cmp"
	"maps"
	"slices"
)

// register identifies the committed offset of one partition in one group. Members write and read
// this offset like a shared variable, which the literature on linearizability calls a register.
type register struct {
	group string
	place Place
}

// zone has the time during which one committed offset was stored. This time is derived from the commit
// and from the requests that returned the offset, so it is not known exactly.
type zone struct {
	commit *OffsetOp // nil for the time before the first commit
	// Consider the commit and all requests that returned its offset. Each of these operations
	// proves that this offset was the committed one at some moment between the operation's call and
	// its return. The field `first` is the time of the earliest return, and `last` is the time of
	// the latest call. If `first` is before `last`, this offset was the committed one during all
	// the time from `first` to `last`. If `last` is before `first`, this offset was the committed
	// one at some moment from `last` to `first`.
	first, last uint64
	shown       *OffsetOp // the operation that was called last; messages show it
}

// committed checks that the committed offsets of all groups are linearizable. A commit must change
// an offset at one moment between its call and its return, and a request must read the offset at
// one moment. It is also a violation if a committed offset disappears.
//
// Each commit has a unique tag. Therefore linearizability can be decided exactly and without a
// search: Gibbons and Korach, "Testing shared memories", SIAM Journal on Computing 26 (1997).
//
// In addition, a commit of an older generation must not take effect after one of a newer
// generation. Otherwise a member that was cut off could undo the progress of the member that has
// replaced it. For the same reason, a static member must not commit after another process has taken
// its place.
func (j *judge) committed(c *Consumers) {
	all := map[register][]*OffsetOp{}
	for i := range c.Offsets {
		o := &c.Offsets[i]
		key := register{o.Group, o.Place}
		all[key] = append(all[key], o)
	}
	keys := slices.SortedFunc(maps.Keys(all), func(a, b register) int {
		return cmp.Or(cmp.Compare(a.group, b.group), cmp.Compare(a.place.Topic, b.place.Topic), cmp.Compare(a.place.Partition, b.place.Partition))
	})
	for _, key := range keys {
		zones := j.zones(all[key])
		j.atomic(zones)
		j.fenced(zones)
	}
	j.replaced(c)
}

// objectOffset adds a violation of the rules for committed offsets. Its time, group and partition are
// those of the operation `o`.
func (j *judge) objectOffset(o *OffsetOp, format string, args ...any) {
	args = append([]any{o.Group, o.Place.Topic, o.Place.Partition}, args...)
	j.fail(oCommittedOffsets, Violation{AtNs: max(o.CallNs, o.ReturnNs)}, "group %s, %s/%d: "+format, args...)
}

// zones returns a zone for each commit that was acknowledged or whose offset was read. Another zone
// stands for the time before the first commit. Requests that found no committed offset belong to
// it. The zones are ordered by their beginning.
func (j *judge) zones(ops []*OffsetOp) []*zone {
	byTag := map[string]*zone{"": {}}
	all := []*zone{byTag[""]}
	for _, o := range ops {
		if !o.Commit {
			continue
		}
		z := &zone{commit: o, first: ^uint64(0), last: o.Call, shown: o}
		if byTag[o.Tag] = z; o.Outcome == OK {
			z.first = o.Return
		}
		all = append(all, z)
	}
	for _, o := range ops {
		if o.Commit || o.Outcome != OK {
			continue
		}
		j.checked[oCommittedOffsets]++
		z := byTag[o.Tag]
		switch {
		case z == nil:
			j.objectOffset(o, "client %d received the offset %d with the metadata %q, which nobody has committed", o.Client, o.Offset, o.Tag)
			continue
		case z.commit != nil && (z.commit.Offset != o.Offset || z.commit.Call > o.Return):
			j.objectOffset(o, "client %d received the offset %d with the metadata %q, which belongs to the offset %d", o.Client, o.Offset, o.Tag, z.commit.Offset)
			continue
		case z.commit != nil && z.commit.Outcome == Failed:
			j.objectOffset(o, "client %d received the offset %d, whose commit was refused", o.Client, o.Offset)
		}
		z.first = min(z.first, o.Return)
		if o.Call > z.last {
			z.last, z.shown = o.Call, o
		}
	}
	// Drop the commits that were neither acknowledged nor read: they may never have taken effect.
	all = slices.DeleteFunc(all, func(z *zone) bool { return z.first == ^uint64(0) })
	slices.SortStableFunc(all, func(a, b *zone) int { return cmp.Compare(min(a.first, a.last), min(b.first, b.last)) })
	return all
}

// atomic checks that at most one offset was stored at any time.
func (j *judge) atomic(zones []*zone) {
	// If a zone has first < last, its offset was the committed one during all the time from `first`
	// to `last`. So no other offset can have been the committed one in that time. Among the earlier
	// zones of this kind, `stored` is the one that ends last.
	var stored *zone
	for _, z := range zones {
		begin, end := min(z.first, z.last), max(z.first, z.last)
		certain := z.first < z.last
		if stored != nil && (end < stored.last || certain && begin < stored.last) {
			j.objectOffset(stored.shown, "client %d received %s after %s had been stored", stored.shown.Client, stored, z)
		}
		if certain && (stored == nil || end > stored.last) {
			stored = z
		}
	}
}

// fenced checks that commits take effect in the order of their generations.
func (j *judge) fenced(zones []*zone) {
	byEnd := slices.SortedStableFunc(slices.Values(zones), func(a, b *zone) int { return cmp.Compare(a.first, b.first) })
	byLast := slices.SortedStableFunc(slices.Values(zones), func(a, b *zone) int { return cmp.Compare(a.last, b.last) })
	// The loop compares the commit of each zone z with the commit of the zone `newest`. Of all
	// commits that certainly took effect before z.last, the commit of `newest` has the highest
	// generation.
	var newest *zone
	for _, z := range byLast {
		for len(byEnd) > 0 && byEnd[0].first < z.last {
			if n := byEnd[0]; n.commit != nil && (newest == nil || n.commit.Generation > newest.commit.Generation) {
				newest = n
			}
			byEnd = byEnd[1:]
		}
		// A commit without a generation is allowed while the group has no members. A member of the consumer protocol
		// may commit in an earlier epoch if it has kept the partition since, so commits of the same member are not
		// compared here. Package groupmodel judges them.
		if newest != nil && z.commit != nil && z.commit.Generation >= 0 && z.commit.Generation < newest.commit.Generation && z.commit.Member != newest.commit.Member {
			j.objectOffset(z.shown, "%s of generation %d took effect after %s of generation %d", z, z.commit.Generation, newest, newest.commit.Generation)
		}
	}
}

// String describes the committed offset for the text of a violation.
func (z *zone) String() string {
	if z.commit == nil {
		return "no offset"
	}
	return "the offset " + z.commit.Tag
}

// presence shows that the coordinator had a member in its group at some moment. This moment was
// between the logical times `asked` and `seen`.
type presence struct {
	member      string
	asked, seen uint64
	mayReturn   bool // a member of the consumer protocol keeps its id if it joins again
}

// replaced checks that a static member cannot commit after another process has taken its place.
// Answers may arrive late, so their order does not show which member came later. But one case is
// certain: if member B asked for partitions after member A had received partitions, B has replaced
// A.
func (j *judge) replaced(c *Consumers) {
	type static struct{ group, instance string }
	present := map[static][]presence{}
	for i := range c.Assignments {
		a := &c.Assignments[i]
		key := static{a.Group, a.Instance}
		present[key] = append(present[key], presence{member: a.Member, asked: a.Asked, seen: a.Stamp})
	}
	for i := range c.Tenures {
		t := &c.Tenures[i]
		key := static{t.Group, t.Instance}
		present[key] = append(present[key], presence{member: t.Member, asked: t.Asked, seen: t.First, mayReturn: true})
	}
	for i := range c.Offsets {
		o := &c.Offsets[i]
		if !o.Commit || o.Outcome != OK || o.Instance == "" {
			continue
		}
		if next := successor(present[static{o.Group, o.Instance}], o.Member, o.Call); next != "" {
			j.objectOffset(o, "instance %s committed as member %s after member %s had taken its place", o.Instance, o.Member, next)
		}
	}
}

// successor returns a member that had certainly replaced another member before the time `at`, or ""
// if there is none. The parameter `of` is the replaced member. The list `all` has the members with
// the same instance id.
func successor(all []presence, of string, at uint64) string {
	first := ^uint64(0)
	for _, p := range all {
		if p.member == of {
			first = min(first, p.seen)
		}
	}
	for _, p := range all {
		returns := func(o presence) bool { return o.member == of && o.mayReturn && o.seen > p.asked && o.seen < at }
		if p.member != of && p.asked > first && p.seen < at && !slices.ContainsFunc(all, returns) {
			return p.member
		}
	}
	return ""
}
