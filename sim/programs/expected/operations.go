package expected

import (
	"errors"
	"strconv"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/models/linearizable"
	"github.com/lockstep-log/lockstep/checker/models/span"
	"github.com/lockstep-log/lockstep/netmodel"
)

// operation is something that a program has begun, and ends with the line ok, failed or unknown.
type operation interface {
	// end records the outcome, with the values of an ok. After an error, the operation is still open.
	end(d *device, outcome checker.Outcome, values []string) error
}

var errNoValues = errors.New("only an operation that reads takes values when it ends")

// operationID names an operation among all of a run.
type operationID struct {
	machine netmodel.Addr
	id      string
}

// begin notes an open operation.
func (d *device) begin(id string, o operation) error {
	if d.open[id] != nil {
		return errors.New("an operation with this id has not ended; give each operation an id of its own")
	}
	if d.open == nil {
		d.open = map[string]operation{}
	}
	d.open[id], d.owners[operationID{d.addr, id}] = o, d
	return nil
}

// beginSpan counts an operation that begins now, and returns its span.
func (d *device) beginSpan() span.Span {
	d.history.CountBegin()
	return span.Begin(d.who(), d.w.Now())
}

// local returns a name for a session, a producer or a consumer that no other machine has.
func (d *device) local(name string) string { return strconv.Itoa(int(d.addr)) + " " + name }

// owner returns the opening of the device in which the operation with this id is open. Ids belong to an opening, so
// that the processes of a machine need not agree on them. But each echo of a shell is an opening of its own, so one that
// has begun nothing means the latest operation of its machine with this id.
func (d *device) owner(id string) (*device, error) {
	owner := d
	if d.open == nil {
		owner = d.owners[operationID{d.addr, id}]
	}
	if owner == nil || owner.open[id] == nil {
		return nil, errors.New("no operation with this id is open; begin it first, and end it only once")
	}
	return owner, nil
}

// opened returns the open operation with this id.
func (d *device) opened(id string) (operation, error) {
	owner, err := d.owner(id)
	if err != nil {
		return nil, err
	}
	return owner.open[id], nil
}

// ends returns the function of a verb that ends an operation.
func ends(outcome checker.Outcome) func(*device, []string) error {
	return func(d *device, words []string) error {
		id := words[0]
		owner, err := d.owner(id)
		if err != nil {
			return err
		}
		if err := owner.open[id].end(d, outcome, words[1:]); err != nil {
			return err
		}
		delete(owner.open, id)
		if key := (operationID{d.addr, id}); d.owners[key] == owner {
			delete(d.owners, key)
		}
		return nil
	}
}

// begins returns the function of a verb that begins an operation on a key or a log.
func begins(verb string) func(*device, []string) error {
	return func(d *device, words []string) error {
		return d.begin(words[0], recorded{d.history.Begin(verb, words[1:], d.addr, d.w.Now())})
	}
}

// recorded is an operation on a key or a log.
type recorded struct{ *linearizable.Op }

func (o recorded) end(d *device, outcome checker.Outcome, values []string) error {
	switch verb := o.Verb(); {
	case verb == linearizable.Get && outcome == checker.OK && len(values) != 1:
		return errors.New(`a Get needs one value when it ends; pass "" for a missing key`)
	case verb != linearizable.Get && verb != linearizable.Read && len(values) > 0:
		return errNoValues
	}
	d.history.End(o.Op, outcome, values, d.w.Now())
	return nil
}
