package memstate_test

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/memstate"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/eventloop"
)

// counter is a complete replicated state machine. A command is a number that is added to the sum,
// and the answer is the new sum.
type counter struct{ sum uint64 }

var errNoNumber = errors.New("the command is no number")

func (c *counter) Apply(e machine.Entry) machine.Result {
	n, read := binary.Uvarint(e.Data)
	if read != len(e.Data) {
		return machine.Result{Err: errNoNumber}
	}
	c.sum += n
	return machine.Result{Data: binary.AppendUvarint(nil, c.sum)}
}

func (c *counter) Save(dst []byte) []byte { return binary.LittleEndian.AppendUint64(dst, c.sum) }

func (c *counter) Load(b []byte) error {
	if len(b) != 8 {
		return fmt.Errorf("a counter has 8 bytes, not %d", len(b))
	}
	c.sum = binary.LittleEndian.Uint64(b)
	return nil
}

func (c *counter) Fingerprint() uint64 { return c.sum }

// newCounter returns a state machine that keeps a counter durable. A node calls such a function as
// engine.Config.NewMachine.
func newCounter(s engine.MachineSpec) *memstate.Machine[*counter] {
	return memstate.New(s.Env, s.Tasks, memstate.Config[*counter]{
		Dir: s.Dir,
		New: func() *counter { return &counter{} },
	}, s.Fail)
}

// The example counts to 42, loses power, and opens the same state again. Normally a node makes
// these calls. The example makes them itself, with a simulated disk.
func Example() {
	scheduler := sim.New(1)
	disk := diskmodel.New(scheduler, 1, diskmodel.DefaultConfig())
	start := func() *memstate.Machine[*counter] {
		loop := eventloop.New(scheduler)
		return newCounter(engine.MachineSpec{
			Env: env.Env{Disk: disk.Mount(loop.Do), Clock: loop}, Tasks: &env.Tasks{}, Dir: "groups/1",
			Fail: func(err error) { fmt.Println("the node stops:", err) },
		})
	}
	wait := func(begin func(done func(error))) {
		ended := false
		begin(func(err error) { ended = err == nil })
		for !ended && scheduler.Step() {
		}
	}
	opened := func(done func(error)) func(machine.Checkpoint, error) {
		return func(c machine.Checkpoint, err error) { fmt.Println("index", c.Index); done(err) }
	}

	m := start()
	wait(func(done func(error)) { m.Format(nil, done) })
	m = start()
	wait(func(done func(error)) { m.Open(opened(done)) })
	m.Apply(machine.Entry{Index: 1, Term: 1, Data: []byte{40}})
	m.Apply(machine.Entry{Index: 2, Term: 1, Data: []byte{2}})
	wait(func(done func(error)) { m.Checkpoint(nil, opened(done)) })
	disk.PowerLoss(diskmodel.LoseAll)

	m = start()
	wait(func(done func(error)) { m.Open(opened(done)) })
	fmt.Println("sum", m.State().sum)
	// Output:
	// index 0
	// index 2
	// index 2
	// sum 42
}
