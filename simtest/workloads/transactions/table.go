package transactions

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/simtest/expect"
)

// table is one of the tables that come and go. Only one worker uses it. No name or value is used twice, so a request
// that arrives long after its timeout cannot undo a later one.
type table struct {
	*TableKind
	name   string
	alias  string // its other name, after a rename of unknown outcome
	values map[string]presence
	filled bool // an insert was acknowledged
}

// presence says whether a table must have a value.
type presence int

const (
	unwritten presence = iota
	uncertain
	present
	removed
)

// remove notes the outcome of a statement that removes all values.
func (t *table) remove(err error) {
	for value, p := range t.values {
		if p == present && err == nil {
			t.values[value] = removed
		} else if p == present {
			t.values[value] = uncertain
		}
	}
}

// read returns the sorted values. A missing table has none.
func (t *table) read(ctx context.Context, s *session) (values []string, err error) {
	for name := range strings.FieldsSeq(t.name + " " + t.alias) {
		stored, err := s.Query(ctx, strings.ReplaceAll(t.Select, "{table}", name))
		if err != nil && !errors.Is(err, ErrNoTable) {
			return nil, fmt.Errorf("%s: %w", s.address, err)
		}
		underFirstName := values // The rename may happen between the two reads.
		for _, value := range stored {
			if value = unpadded(value); !slices.Contains(underFirstName, value) {
				values = append(values, value)
			}
		}
	}
	slices.Sort(values)
	return values, nil
}

// judge checks what read has returned. Servers that may lose their last writes may also lose a rename or a drop, so for
// them it only looks for values that were never inserted.
func (t *table) judge(values []string, mayLose bool) {
	var lost, back, foreign []string
	for i, value := range values {
		if t.values[value] == unwritten || (i > 0 && value == values[i-1]) {
			foreign = append(foreign, value)
		}
	}
	expect.Always(len(foreign) == 0, "a table has only what was inserted, and once", t.name, "also has", summary(foreign))
	if mayLose {
		return
	}
	for _, value := range slices.Sorted(maps.Keys(t.values)) {
		switch _, found := slices.BinarySearch(values, value); {
		case !found && t.values[value] == present:
			lost = append(lost, value)
		case found && t.values[value] == removed:
			back = append(back, value)
		}
	}
	expect.Always(len(lost) == 0, "a table keeps its values until it is emptied or dropped", t.name, "lacks", summary(lost))
	expect.Always(len(back) == 0, "what was deleted or dropped stays away", t.name, "still has", summary(back))
}

func summary(values []string) string {
	if len(values) > 3 {
		return fmt.Sprintf("%.60q and %d more", values[:3], len(values)-3)
	}
	return fmt.Sprintf("%.60q", values)
}

// finishTables checks each table that this machine has filled, also the dropped ones.
func (c *client) finishTables(withStandbys bool) {
	tables := slices.DeleteFunc(c.tables, func(t *table) bool { return !t.filled })
	if len(tables) == 0 {
		return
	}
	readable := expect.Eventually("each table can be read after the faults", func(ctx context.Context) error {
		return c.judgeTables(ctx, tables, false)
	})
	if readable && withStandbys {
		expect.Eventually("each standby has the tables of the primary", func(ctx context.Context) error { return c.judgeTables(ctx, tables, true) })
	}
}

func (c *client) judgeTables(ctx context.Context, tables []*table, withStandbys bool) error {
	primary, err := c.find(ctx, false)
	if err != nil {
		return err
	}
	defer primary.Close()
	want := make([][]string, len(tables))
	for i, t := range tables {
		if want[i], err = t.read(ctx, primary); err != nil {
			if rest := tables[i+1:]; len(rest) > 0 && ctx.Err() == nil {
				// This table must not hide a loss in the others. They get a new connection, and only the first error is reported.
				primary.Close()
				_ = c.judgeTables(ctx, rest, false)
			}
			return err
		}
		t.judge(want[i], c.window > 0)
	}
	if !withStandbys {
		return nil
	}
	return c.eachOther(ctx, primary.address, func(s *session) error {
		for i, t := range tables {
			got, err := t.read(ctx, s)
			if err != nil {
				return err
			}
			if !slices.Equal(got, want[i]) {
				return fmt.Errorf("%s has %v on %s, but %v on %s", t.name, want[i], primary.address, got, s.address)
			}
		}
		return nil
	})
}
