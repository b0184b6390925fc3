package expected

import (
	"errors"
	"strings"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/models/isolation"
	"github.com/lockstep-log/lockstep/checker/models/span"
	"github.com/lockstep-log/lockstep/checker/userprograms"
)

// database has the transactions of one database.
type database struct {
	*isolation.History
	level   isolation.Level
	misused bool // a line was refused, so the history is not what has happened

	beganFinal, committedFinal bool
}

// transaction is an open transaction.
type transaction struct {
	*isolation.Transaction
	of    *database
	final bool
}

// declareDatabase carries out "database NAME LEVEL".
func (d *device) declareDatabase(words []string) error {
	var names []string
	for _, level := range isolation.Levels() {
		if names = append(names, level.Name); level.Name != promiseName(words[1]) {
			continue
		}
		db := d.databases[words[0]]
		if db == nil {
			d.databases[words[0]] = &database{History: isolation.NewHistory(), level: level}
		} else if db.level != level {
			return errors.New("this database was declared as " + db.level.Name + "; all its clients must name the same level")
		}
		return nil
	}
	return errors.New("there is no such level; the levels are " + strings.Join(names, ", "))
}

// promiseName turns "READ COMMITTED" and "read_committed" into "read-committed".
func promiseName(word string) string {
	return strings.ToLower(strings.NewReplacer(" ", "-", "_", "-").Replace(word))
}

// beginsTransaction returns the function of a verb with the words ID DATABASE [SESSION].
func beginsTransaction(role isolation.Role) func(*device, []string) error {
	return func(d *device, words []string) error {
		db := d.databases[words[1]]
		if db == nil {
			return errors.New("this database is not declared; write database NAME LEVEL first")
		}
		session := ""
		if len(words) > 2 && words[2] != "" {
			session = d.local(words[2])
		}
		final := role == isolation.Final
		db.beganFinal = db.beganFinal || final
		return d.begin(words[0], transaction{db.Begin(role, session, d.beginSpan()), db, final})
	}
}

// steps returns the function of a verb with the words ID KEY VALUE.
func steps(record func(t *isolation.Transaction, key, value string) error) func(*device, []string) error {
	return func(d *device, words []string) error {
		return d.step(words[0], func(t *isolation.Transaction) error { return record(t, words[1], words[2]) })
	}
}

// reads carries out "reads ID KEY VALUE...".
func (d *device) reads(words []string) error {
	return d.step(words[0], func(t *isolation.Transaction) error { return t.Read(words[1], words[2:]) })
}

func (d *device) step(id string, record func(*isolation.Transaction) error) error {
	o, err := d.opened(id)
	if err != nil {
		return err
	}
	t, ok := o.(transaction)
	if !ok {
		return errors.New("the operation with this id is not a transaction")
	}
	if err = record(t.Transaction); err != nil {
		t.of.misused = true
	}
	return err
}

func (t transaction) end(d *device, outcome checker.Outcome, values []string) error {
	if len(values) > 0 {
		return errors.New("a transaction ends without values; record what it has read with reads or gets")
	}
	d.history.CountEnd(outcome)
	t.End(outcome, d.w.Now())
	t.of.committedFinal = t.of.committedFinal || t.final && t.OK()
	return nil
}

// judgeDatabases reports the anomalies of each database.
func (c *Checks) judgeDatabases() {
	for name, db := range sorted(c.databases) {
		if db.misused {
			continue
		}
		found, judged := db.Check(db.level)
		c.w.Found.Count(userprograms.Transactions, uint64(judged))
		c.require("a transaction that reads has committed", judged > 0)
		if db.beganFinal {
			c.require("a final transaction has committed", db.committedFinal)
		}
		for _, a := range found {
			c.include(userprograms.Transactions, a.AtNs, a.Title, a.Text, "The database "+span.Quote(name)+" promises "+db.level.Name+".")
		}
	}
}
