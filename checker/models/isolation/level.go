package isolation

// strength is the part of a level that does not depend on when transactions have run.
type strength uint8

const (
	uncommitted  strength = iota // forbids G0
	committed                    // also G1a, G1b and G1c
	snapshot                     // also each cycle without two rw edges in a row
	serializable                 // each cycle
)

// Level is what a database promises.
type Level struct {
	Name     string
	strength strength
	order    relation // session, realtime or 0
	broken   string   // what is said of transactions that break the promise
}

// The levels that others add an order to.
var (
	snapshotIsolation = Level{"snapshot-isolation", snapshot, 0, "violate snapshot isolation"}
	serializability   = Level{"serializable", serializable, 0, "are not serializable"}
)

// Levels returns all levels.
func Levels() []Level {
	return []Level{
		{"read-uncommitted", uncommitted, 0, "violate read uncommitted"},
		{"read-committed", committed, 0, "violate read committed"},
		{"repeatable-read", serializable, 0, "violate repeatable read"},
		snapshotIsolation,
		{"strong-session-snapshot-isolation", snapshot, session, "violate strong session snapshot isolation"},
		{"strong-snapshot-isolation", snapshot, realtime, "violate strong snapshot isolation"},
		serializability,
		{"strong-session-serializable", serializable, session, "violate strong session serializability"},
		{"strict-serializable", serializable, realtime, "are not strictly serializable"},
	}
}

// unordered returns the level without the order of sessions or of real time.
func (l Level) unordered() Level {
	switch {
	case l.order == 0:
		return l
	case l.strength == snapshot:
		return snapshotIsolation
	}
	return serializability
}

// forStale returns the level that holds together with stale transactions: at most snapshot isolation.
func (l Level) forStale() Level {
	for _, weaker := range Levels() {
		if l.strength == serializable && weaker.strength == snapshot && weaker.order == l.order {
			return weaker
		}
	}
	return l
}
