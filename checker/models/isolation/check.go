package isolation

import (
	"slices"

	"github.com/lockstep-log/lockstep/checker"
)

// Check returns one anomaly of each kind that the level forbids, and how many transactions it has judged. That is 0 if
// none has both read and committed, because any level allows such a history.
func (h *History) Check(level Level) (found []Anomaly, judged int) {
	a := h.analyze(level, false, nil)
	if h.hasStale {
		a = h.analyze(level.forStale(), true, a.found)
	}
	if a.anyRead {
		judged = len(a.counted)
	}
	return a.found, judged
}

// analysis is one check of a history. Its slices are indexed by the ids of what they describe.
type analysis struct {
	*History
	level   Level
	found   []Anomaly
	anyRead bool

	counts  []bool         // whether a transaction is known to have committed
	counted []*Transaction // those that are, in the order of their beginnings
	reads   []read         // theirs, without those that have shown an anomaly
	ofKey   []keyFacts
	ofValue []valueFacts
	ofNode  []nodeFacts

	later      map[*value][]*inference // by their earlier value
	inferences int                     // how many were made
}

// read is what a transaction has seen of the others: a state without its own writes.
type read struct {
	by   *Transaction
	key  *key
	saw  *node
	mine *value // the transaction's last write to the key, before or after the read
	step int32
}

type keyFacts struct {
	damaged bool     // an anomaly has made the order of its values meaningless
	order   []*value // of a list, as far as it was read
	longest read     // the first that has seen all of order

	unplaced []*value // the last writes of the transactions that are not in order, by their beginnings
	hub      int32    // see addHubs
}

type valueFacts struct {
	position      int32  // in keyFacts.order, from 1; 0 if it is not there
	rank          int32  // in keyFacts.unplaced, from 1
	successor     *value // a write of the transaction that has made the next version, if that is known
	successorRead int32  // unless the successor has a position, the step in which its writer has read this value
	nextInSession *value
}

type nodeFacts struct {
	visited, placed bool
	position        int32 // how many values of keyFacts.order it has
}

func (h *History) analyze(level Level, withStale bool, found []Anomaly) *analysis {
	a := &analysis{
		History: h, level: level, found: found, later: map[*value][]*inference{},
		counts: make([]bool, len(h.transactions)), counted: make([]*Transaction, 0, len(h.transactions)), reads: make([]read, 0, h.readSteps),
		ofKey: make([]keyFacts, len(h.keys)), ofValue: make([]valueFacts, h.values), ofNode: make([]nodeFacts, h.nodes),
	}
	a.findCommitted(withStale)
	a.collectReads()
	a.checkDurability()
	for _, r := range a.reads {
		a.place(r)
	}
	a.checkAppends()
	a.keepReads(a.isWhole)
	if level.strength >= snapshot {
		a.keepRepeatable()
		a.keepReads(a.losesNoUpdate)
	}
	a.collectUnplaced()
	g := a.dependencies()
	a.findCycles(g)
	// An inference assumes that the level holds, so none is made after an anomaly.
	for round := 0; round < mostRounds && len(a.found) == 0 && a.inferOrders(g); round++ {
		g = a.dependencies()
		a.findCycles(g)
	}
	return a
}

// keepReads drops the reads that fail a check, so that an anomaly does not come up again as a cycle.
func (a *analysis) keepReads(passes func(read) bool) {
	a.reads = slices.DeleteFunc(a.reads, func(r read) bool { return !passes(r) })
}

// findCommitted finds the transactions that count: the acknowledged ones, and those of unknown outcome whose writes they
// have read. If such a one has aborted after all, the read is forbidden anyway, except with read uncommitted.
func (a *analysis) findCommitted(withStale bool) {
	var todo []*Transaction
	for _, t := range a.transactions {
		if t.OK() && (t.role != Stale || withStale) {
			a.counts[t.id], todo = true, append(todo[:0], t)
		}
		for len(todo) > 0 && a.level.strength >= committed {
			reader := todo[len(todo)-1]
			todo = todo[:len(todo)-1]
			for _, s := range reader.steps {
				for n := s.saw; n != nil && !a.ofNode[n.id].visited; n = n.parent {
					a.ofNode[n.id].visited = true
					if w := n.last.writer; w != nil && w.Outcome == checker.Unknown && !a.counts[w.id] {
						a.counts[w.id], todo = true, append(todo, w)
					}
				}
			}
		}
	}
	for _, t := range a.transactions {
		if a.counts[t.id] {
			a.counted = append(a.counted, t)
		}
	}
}
