package checker

// JournalSize has the size of a node's journal on its disk, and the limit from the node's
// configuration.
type JournalSize struct {
	AtNs  int64
	Node  uint64
	Bytes int64
	Bound int64
}

// ObserveJournal checks that a journal does not exceed its limit. To find every violation, the
// caller must call it whenever a journal file was created or has grown. A journal below half of its
// limit does not count as a check, because the node has no reason yet to limit it.
func (m *Monitor) ObserveJournal(s JournalSize) {
	if s.Bytes > s.Bound/2 {
		m.checked[oJournalBounded]++
	}
	if s.Bytes > s.Bound {
		m.fail(oJournalBounded, Violation{AtNs: s.AtNs, Node: s.Node}, "node %d: its journal has %d bytes, but the limit is %d", s.Node, s.Bytes, s.Bound)
	}
}
