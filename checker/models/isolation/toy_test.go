package isolation

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/models/span"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// flaws is how a toy database differs from one that is strictly serializable. That one reads from a snapshot, and
// refuses a commit if a key that the transaction has used has changed since.
type flaws struct {
	checksNoReads, checksNoWrites bool
	readsLatest                   bool // and not a snapshot
	lags                          bool // a snapshot may be old
	tracksSessions                bool // but not older than the session's last transaction
	standby                       bool // a transaction that lags only reads, and says that it is stale
	forks                         bool // each key lags on its own; a transaction either reads, or writes once
	dirty, locks, aborts          bool // writes are visible at once; a key has one writer at a time; they may be undone

	forgets, doubles, invents, swaps, hidesOwn, tears bool // now and then

	// What follows is about the clients.
	registers bool
	wide      bool // the load of the paper on Elle, with 100 keys at a time and 100 appends to each
}

type toyKey struct {
	name    string
	values  []string
	commits []int // when each value was committed
	locker  *toyClient
}

type toyStep struct {
	key   *toyKey
	write string
}

type toyClient struct {
	session        string
	t              *Transaction
	steps          []toyStep
	left           int // steps
	snapshot, last int
	readOnly       bool
}

type toy struct {
	flaws
	*rand.Rand
	h            *History
	live, all    []*toyKey
	now, written int
	perKey       int
	buffer       []string
}

// play runs transactions of one to five steps, and at last one that reads all keys.
func play(f flaws, seed uint64, transactions int) *History {
	db := &toy{flaws: f, Rand: rand.New(rand.NewPCG(seed, 0)), h: NewHistory(), live: make([]*toyKey, 4), perKey: 12}
	clients := make([]toyClient, 4)
	if f.wide {
		db.live, db.perKey, clients = make([]*toyKey, 100), 100, make([]toyClient, 20)
	}
	for open := 0; transactions > 0 || open > 0; db.now++ {
		i := db.IntN(len(clients))
		switch c := &clients[i]; {
		case c.t == nil && transactions > 0:
			c.session, transactions, open = strconv.Itoa(i), transactions-1, open+1
			db.begin(c)
		case c.t == nil:
		case c.left > 0:
			db.step(c)
		default:
			db.end(c)
			open--
		}
	}
	final := db.h.Begin(Final, "", span.Begin("client", int64(db.now)))
	for _, k := range db.all {
		record(final, f.registers, k.name, "", k.values)
	}
	final.End(checker.OK, int64(db.now))
	return db.h
}

func (db *toy) sometimes(flaw bool) bool { return flaw && db.IntN(40) == 0 }

func (db *toy) begin(c *toyClient) {
	role := Ordinary
	c.steps, c.left, c.snapshot, c.readOnly = c.steps[:0], 1+db.IntN(5), db.now, db.forks && db.IntN(2) == 0
	if db.lags && db.IntN(2) == 0 {
		if c.snapshot -= db.IntN(100); db.tracksSessions {
			c.snapshot = max(c.snapshot, c.last)
		}
		if c.readOnly = true; db.standby {
			role = Stale
		}
	}
	if db.forks && !c.readOnly {
		c.left = 1
	}
	c.t = db.h.Begin(role, c.session, span.Begin("client", int64(db.now)))
}

func (db *toy) step(c *toyClient) {
	c.left--
	i := db.IntN(len(db.live))
	if k := db.live[i]; k == nil || len(k.values) >= db.perKey {
		db.live[i] = &toyKey{name: strconv.Itoa(len(db.all))}
		db.all = append(db.all, db.live[i])
	}
	s := toyStep{key: db.live[i]}
	k := s.key
	if c.readOnly || !db.forks && db.IntN(2) == 0 || db.locks && k.locker != nil && k.locker != c {
		record(c.t, db.registers, k.name, "", db.read(c, k))
	} else {
		db.written++
		if s.write, k.locker = strconv.Itoa(db.written), c; db.dirty {
			k.values = append(k.values, s.write)
		}
		record(c.t, db.registers, k.name, s.write, nil)
	}
	c.steps = append(c.steps, s)
}

func (db *toy) read(c *toyClient, k *toyKey) []string {
	if db.dirty {
		return k.values
	}
	at := c.snapshot
	if db.readsLatest {
		at = db.now
	} else if db.forks {
		at -= (int(c.session[0]) + int(k.name[len(k.name)-1])) % 2 * 50
	}
	n, _ := slices.BinarySearch(k.commits, at+1)
	if !db.swaps && !db.invents && !slices.ContainsFunc(c.steps, func(s toyStep) bool { return s.key == k }) {
		return k.values[:n] // a copy would count in the benchmark
	}
	db.buffer = append(db.buffer[:0], k.values[:n]...)
	if db.sometimes(db.swaps) && n > 1 {
		db.buffer[0], db.buffer[1] = db.buffer[1], db.buffer[0]
	}
	if db.sometimes(db.invents) {
		db.buffer = append(db.buffer, "?")
	}
	for _, s := range c.steps {
		if s.key == k && s.write != "" && !db.sometimes(db.hidesOwn) {
			db.buffer = append(db.buffer, s.write)
		}
	}
	return db.buffer
}

func (db *toy) end(c *toyClient) {
	aborts := !db.dirty && !c.readOnly && slices.ContainsFunc(c.steps, func(s toyStep) bool {
		checked := s.write == "" && !db.checksNoReads || s.write != "" && !db.checksNoWrites
		return checked && len(s.key.commits) > 0 && s.key.commits[len(s.key.commits)-1] > c.snapshot
	}) || db.aborts && db.IntN(4) == 0
	forgets := db.sometimes(db.forgets)
	outcome := checker.OK
	if aborts {
		outcome = checker.Failed
	}
	if db.IntN(10) == 0 {
		outcome = checker.Unknown
	}
	for i, s := range c.steps {
		k := s.key
		if k.locker == c {
			k.locker = nil
		}
		if aborts && db.dirty {
			k.values = slices.DeleteFunc(k.values, func(v string) bool { return v == s.write })
		}
		if s.write == "" || aborts || forgets || db.dirty || db.tears && i == 0 && outcome == checker.Unknown {
			continue
		}
		for again := true; again; again = db.sometimes(db.doubles) {
			k.values, k.commits = append(k.values, s.write), append(k.commits, db.now)
		}
	}
	c.t.End(outcome, int64(db.now))
	if c.t, c.last = nil, max(c.last, c.snapshot); !c.readOnly {
		c.last = db.now
	}
}

func levelNamed(name string) Level {
	return Levels()[slices.IndexFunc(Levels(), func(l Level) bool { return l.Name == name })]
}

func names(found []Anomaly) (all []string) {
	for _, a := range found {
		all = append(all, a.Name)
	}
	return all
}

func TestToyDatabases(t *testing.T) {
	shorttest.Skip(t)
	readCommitted := flaws{readsLatest: true, checksNoReads: true, checksNoWrites: true}
	for _, c := range []struct {
		flaws
		gives, lacks string // levels
		anomaly      string
		needsLists   bool
	}{
		{gives: "strict-serializable"},
		{flaws: flaws{lags: true, standby: true}, gives: "strict-serializable"},
		{flaws{lags: true, tracksSessions: true}, "strong-session-serializable", "strict-serializable", "G-single-realtime", false},
		{flaws{lags: true}, "serializable", "strong-session-serializable", "G-single-session", false},
		{flaws{lags: true}, "repeatable-read", "strong-snapshot-isolation", "G-single-realtime", false},
		{flaws{checksNoReads: true}, "strong-snapshot-isolation", "serializable", "G2-item", false},
		{flaws{checksNoReads: true, lags: true, tracksSessions: true}, "strong-session-snapshot-isolation", "repeatable-read", "G2-item", false},
		{flaws{checksNoReads: true, lags: true}, "snapshot-isolation", "strong-session-snapshot-isolation", "G-single-session", false},
		{flaws{forks: true}, "read-committed", "snapshot-isolation", "G-nonadjacent", true},
		{flaws{checksNoReads: true, checksNoWrites: true}, "read-committed", "snapshot-isolation", "lost-update", false},
		{readCommitted, "read-committed", "snapshot-isolation", "G-single", false},
		{readCommitted, "read-committed", "repeatable-read", "non-repeatable-read", false},
		{flaws{dirty: true, locks: true}, "read-uncommitted", "read-committed", "G1c", false},
		{flaws{dirty: true, locks: true}, "read-uncommitted", "read-committed", "G1b", false},
		{flaws{dirty: true, locks: true, aborts: true}, "read-uncommitted", "read-committed", "G1a", false},
		{flaws{dirty: true}, "", "read-uncommitted", "G0", true},
		{flaws{forgets: true}, "", "read-uncommitted", "lost-write", true},
		{flaws{doubles: true}, "", "read-uncommitted", "duplicate", true},
		{flaws{invents: true}, "", "read-uncommitted", "unwritten", false},
		{flaws{swaps: true}, "", "read-uncommitted", "incompatible-order", true},
		{flaws{hidesOwn: true}, "", "read-uncommitted", "internal", false},
		{flaws{tears: true}, "", "read-committed", "torn", true},
	} {
		for _, c.registers = range []bool{false, true} {
			h := play(c.flaws, 1, 3000)
			if c.gives != "" {
				if found, judged := h.Check(levelNamed(c.gives)); len(found) > 0 || judged < 1000 {
					t.Errorf("%+v: %d are judged, with %v", c, judged, found)
				}
			}
			if c.lacks == "" || c.registers && c.needsLists {
				continue
			}
			found, _ := h.Check(levelNamed(c.lacks))
			if !slices.Contains(names(found), c.anomaly) {
				t.Errorf("%+v: found %v", c, names(found))
			}
			for _, a := range found {
				if problem := misnamed(a); problem != "" || len(CycleIn(a.Text)) > 6 {
					t.Errorf("%+v: %s:\n%s\n%s", c, problem, a.Title, a.Text)
				}
			}
		}
	}
}
