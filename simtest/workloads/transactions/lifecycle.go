package transactions

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"log"
	"regexp"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/simtest/expect"
)

// TableKind has the statements for the life of a table, or of whatever else holds values. In them, {table} stands for
// its name, {new} for an unused name, and {value} for a value.
type TableKind struct {
	Create string // empty if the first insert creates it
	Insert string
	Select string // returns all values
	Rename string
	Drop   string

	Changes []string // keep all values, as a new index or maintenance does
	Clears  []string // remove all values
}

var tableNames = regexp.MustCompile(`lockstep_\w+`)

// newName returns a name that nothing else has. A host name may have characters that SQL does not allow.
func (c *client) newName() string {
	return fmt.Sprintf("lockstep_%d_%d", crc32.ChecksumIEEE([]byte(c.host)), c.values.Add(1))
}

// skipIfRefused reports an operation that the server does not offer, and remembers it.
func (c *client) skipIfRefused(operation string, err error) {
	if errors.Is(err, ErrUnsupported) {
		c.refused.Store(operation, true)
		reason := strings.TrimPrefix(err.Error(), ErrUnsupported.Error()+": ")
		expect.Skipped(operation, tableNames.ReplaceAllString(reason, "{table}"))
	}
}

func (c *client) isRefused(operation string) bool {
	_, refused := c.refused.Load(operation)
	return refused
}

// live takes the next step in the life of the worker's table.
func (w *worker) live() {
	w.repeat(false, func(ctx context.Context) error {
		if w.table == nil {
			return w.create(ctx)
		}
		err := w.insert(ctx)
		if err == nil && expect.OneIn(3) {
			err = w.change(ctx)
		}
		return err
	})
}

// exec runs a statement on a table. The argument takes the place of {new} or {value}.
func (w *worker) exec(ctx context.Context, t *table, statement, argument string) error {
	text := strings.NewReplacer("{table}", t.name, "{new}", argument, "{value}", argument).Replace(statement)
	if statement != t.Insert {
		log.Print(text)
	}
	err := w.conn.Exec(ctx, text)
	w.skipIfRefused(statement, err)
	return err
}

func (w *worker) create(ctx context.Context) error {
	kind := expect.OneOf(w.Tables...)
	if slices.ContainsFunc([]string{kind.Create, kind.Insert, kind.Select}, w.isRefused) {
		return nil
	}
	t := &table{TableKind: &kind, name: w.newName(), values: map[string]presence{}}
	if kind.Create != "" {
		if err := w.exec(ctx, t, kind.Create, ""); err != nil {
			return err
		}
	}
	if _, err := w.conn.Query(ctx, strings.ReplaceAll(kind.Select, "{table}", t.name)); err != nil {
		w.skipIfRefused(kind.Select, err) // Nothing is inserted that could not be checked.
		return err
	}
	w.table = t
	w.tables = append(w.tables, t)
	return nil
}

func (w *worker) insert(ctx context.Context) error {
	t := w.table
	value := w.newValue()
	t.values[unpadded(value)] = uncertain
	err := w.exec(ctx, t, t.Insert, value)
	switch {
	case err == nil:
		t.values[unpadded(value)] = present
		t.filled = true
	case errors.Is(err, ErrNoTable), errors.Is(err, ErrUnsupported):
		w.table = nil // The final read shows whether values are lost.
	}
	return err
}

// change changes, renames, empties or drops the table, or leaves it for the final read. It must follow an acknowledged
// insert on the same connection, which shows that the server is no deposed primary with old data.
func (w *worker) change(ctx context.Context) error {
	t := w.table
	statement := expect.OneOf(t.Changes...)
	if expect.OneIn(2) {
		statement = expect.OneOf(t.Rename, expect.OneOf(t.Clears...), t.Drop, t.Drop, "")
	}
	switch {
	case w.isRefused(statement):
		return nil
	case statement == "":
		w.table = nil
		return nil
	case statement == t.Rename:
		return w.rename(ctx)
	case slices.Contains(t.Changes, statement):
		return w.exec(ctx, t, statement, w.newName())
	}
	values, err := t.read(ctx, w.conn)
	if err != nil {
		return err
	}
	t.judge(values, w.window > 0)
	err = w.exec(ctx, t, statement, "")
	t.remove(err)
	if err != nil || statement == t.Drop { // After an error, the statement may still remove later values.
		w.table = nil
	}
	return err
}

func (w *worker) rename(ctx context.Context) error {
	t := w.table
	name := w.newName()
	if err := w.exec(ctx, t, t.Rename, name); err != nil {
		t.alias = name
		w.table = nil
		return err
	}
	t.name = name
	return nil
}
