package checker

// Answer is what a node has told a client about the offsets of a partition.
type Answer struct {
	AtNs  int64
	Group uint64
	Node  uint64
	Epoch int32 // the leader epoch in the answer, which is a raft term
	// End is the end of the log according to the answer: the high watermark in the answer to a fetch, or
	// the latest offset in the answer to a list-offsets request. It is -1 if the answer has neither.
	End int64
	// Acknowledged is true for the answer to a produce. End is then the offset after the acknowledged
	// batch, and the log may have later batches.
	Acknowledged bool
	// OutOfRange means that the node has refused the request, because its log does not contain the
	// offset `Requested`.
	OutOfRange bool
	Requested  int64
	// Follower is true if the client has chosen to read from a follower. Its log may be shorter than the leader's,
	// or longer if the leader's disk is slow. But no node may call the offsets up to End out of range.
	Follower bool
}

// told is what clients were told in one leader epoch.
type told struct {
	epoch       int32
	least, most int64 // the lowest and the highest value of Answer.End
}

// ObserveAnswer judges an answer of a node to a client. Answers must be observed in the order in
// which nodes send them. ObserveAnswer checks two rules:
//
//   - The end of the log never becomes smaller, even when a new leader epoch begins. A new leader
//     has all committed entries (Raft, section 5.4.3), and it answers only after it has committed
//     an entry of its own term (section 8). Kafka demands the same of the high watermark (KIP-207).
//   - If any client was told that an offset exists, no later answer may say that it is out of
//     range, unless it was deleted. A consumer that gets this error begins again at the start or at
//     the end of the log, so it reads records twice or skips them (KIP-320).
//
// An answer counts even if it never reaches its client, because the node may have given the same
// answer to another client.
func (m *Monitor) ObserveAnswer(a Answer) {
	g := m.groups[a.Group]
	if g == nil || g.alone != nil {
		return
	}
	if a.End < 0 && !a.OutOfRange {
		return
	}
	m.checked[oRecency]++
	e := &Event{AtNs: a.AtNs, Group: a.Group, Node: a.Node}
	if a.OutOfRange {
		if a.Requested <= g.toldEnd && a.Requested >= m.TrimmedTo(a.Group) {
			m.object(oRecency, e, "group %d: node %d calls offset %d out of range in epoch %d, but clients were told that the log ends at %d", g.ID, a.Node, a.Requested, a.Epoch, g.toldEnd)
		}
		return
	}
	if a.Follower {
		g.toldEnd = max(g.toldEnd, a.End)
		return
	}
	own := g.toldIn(a.Epoch)
	for i := range g.told {
		t := &g.told[i]
		switch {
		case t.epoch <= a.Epoch && a.End < t.most && !a.Acknowledged:
			m.object(oRecency, e, "group %d: node %d says in epoch %d that the log ends at %d, but in epoch %d clients were told %d", g.ID, a.Node, a.Epoch, a.End, t.epoch, t.most)
		case t.epoch > a.Epoch && a.End > t.least:
			m.object(oRecency, e, "group %d: node %d says in epoch %d that the log ends at %d, but in the later epoch %d clients were told %d", g.ID, a.Node, a.Epoch, a.End, t.epoch, t.least)
		}
	}
	if !a.Acknowledged {
		own.least = min(own.least, a.End)
	}
	own.most, g.toldEnd = max(own.most, a.End), max(g.toldEnd, a.End)
}

// toldIn returns the element of g.told for an epoch. It adds the element if it is missing.
func (g *group) toldIn(epoch int32) *told {
	for i := len(g.told) - 1; i >= 0; i-- {
		if g.told[i].epoch == epoch {
			return &g.told[i]
		}
	}
	g.told = append(g.told, told{epoch: epoch, least: maxOffset, most: -1})
	return &g.told[len(g.told)-1]
}
