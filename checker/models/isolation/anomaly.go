package isolation

import (
	"fmt"
	"slices"
	"strings"
)

// Anomaly is something that a level forbids.
type Anomaly struct {
	Name  string // such as "G2-item"
	Title string // the same for all anomalies of this kind at this level
	Text  string // the transactions, and what is wrong with them, in several lines
	AtNs  int64  // when the last of them has ended
}

// kind is a kind of anomaly.
type kind struct {
	name, words string
	ordered     bool // it needs the order of sessions or of real time
}

// The kinds that need no search for cycles.
var (
	lostWrite        = kind{name: "lost-write", words: "a committed write is lost"}
	internal         = kind{name: "internal", words: "a read contradicts the writes of its own transaction"}
	unwritten        = kind{name: "unwritten", words: "a read of a value that nobody has written"}
	duplicate        = kind{name: "duplicate", words: "a list has a value twice"}
	incompatible     = kind{name: "incompatible-order", words: "two reads of a list have incompatible orders"}
	torn             = kind{name: "torn", words: "a list has the appends of a transaction in part or out of order"}
	abortedRead      = kind{name: "G1a", words: "an aborted read (G1a)"}
	intermediateRead = kind{name: "G1b", words: "an intermediate read (G1b)"}
	nonRepeatable    = kind{name: "non-repeatable-read", words: "a non-repeatable read"}
	lostUpdate       = kind{name: "lost-update", words: "a lost update"}
)

// kindOfCycle names a cycle that needs the given order, and that no strength below class forbids.
func kindOfCycle(class strength, order relation, cycle []edge) kind {
	antiDependencies := 0
	for _, e := range cycle {
		if e.relation == rw {
			antiDependencies++
		}
	}
	name, words := "G2-item", "write skew"
	switch {
	case class <= committed && slices.ContainsFunc(cycle, func(e edge) bool { return e.inferred }): // a read may be what is wrong
		name = "cyclic-versions"
		words = "reads that fit no order of the writes"
	case class == uncommitted:
		name, words = "G0", "a write cycle"
	case class == committed:
		name, words = "G1c", "circular information flow"
	case antiDependencies == 1 && order != 0:
		name, words = "G-single", "a stale read"
	case antiDependencies == 1:
		name, words = "G-single", "read skew"
	case class == snapshot:
		name, words = "G-nonadjacent", "a long fork"
	}
	if order == session {
		name, words = name+"-session", words+" in a session"
	}
	if order == realtime {
		name, words = name+"-realtime", words+" in real time"
	}
	return kind{name: name, words: words + " (" + name + ")", ordered: order != 0}
}

func (a *analysis) has(k kind) bool {
	return slices.ContainsFunc(a.found, func(old Anomaly) bool { return old.Name == k.name })
}

// add adds an anomaly, whose text begins with a sentence, goes on with the transactions and ends with the reasons.
func (a *analysis) add(k kind, c *cast, sentence string, reasons []string) {
	level := a.level
	if !k.ordered {
		level = level.unordered()
	}
	found := Anomaly{Name: k.name, Title: fmt.Sprintf("transactions %s: %s", level.broken, k.words)}
	if k == lostWrite {
		found.Title = k.words
	}
	lines := []string{sentence + ":"}
	for _, t := range c.transactions {
		lines, found.AtNs = append(lines, c.line(t)), max(found.AtNs, t.LastNs())
	}
	found.Text = strings.Join(append(lines, reasons...), "\n")
	a.found = append(a.found, found)
}

// report adds an anomaly of one key, unless there is one of its kind. See cast.say for the arguments.
func (a *analysis) report(k kind, of *key, format string, args ...any) {
	if !a.has(k) {
		c := &cast{keys: []*key{of}}
		a.add(k, c, c.say(format, args...), nil)
	}
}
