package programs

import (
	"context"
	"errors"
	"time"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim/programs/rules"
	"github.com/lockstep-log/lockstep/sim/tools/harness"
)

// Machine is a machine, as its program sees it.
type Machine struct {
	w       *World
	name    string
	addr    netmodel.Addr
	program func(*Machine) error
	boots   uint64
	rules   *rules.Machine // nil until the run begins
	ahead   time.Duration  // the drift of its clock until the present process began

	// These fields belong to the present process.
	process *process
	ctx     context.Context
	cancel  context.CancelFunc
	disk    diskmodel.ProgramDisk
}

// Name returns the name of the machine.
func (m *Machine) Name() string { return m.name }

// Context ends when the program is asked to end.
func (m *Machine) Context() context.Context { return m.ctx }

// stop asks the present process to end.
func (m *Machine) stop() {
	p := m.process
	p.wake(p.askToEnd)
}

var errPanic = errors.New("it panicked")

// start begins a process. The function ended is called when its program has returned or panicked.
func (m *Machine) start(e env.Env, do func(func()), ended func(error)) {
	this := &Machine{w: m.w, name: m.name, addr: m.addr, rules: m.rules, ahead: m.ahead, disk: e.Disk.(diskmodel.ProgramDisk)} // a goroutine of an earlier process keeps its own
	p := m.w.newProcess(this, m.boots, e.Clock, do)
	p.ended = ended
	this.process, m.process = p, p
	p.wake(func() {
		this.ctx, this.cancel = context.WithCancel(context.Background())
		go func() {
			err := harness.ErrGoexit
			defer func() {
				if v := recover(); v != nil {
					p.panicked(v)
					return
				}
				m.w.mu.Lock()
				defer m.w.mu.Unlock()
				p.end(err)
			}()
			err = m.program(this)
		}()
	})
}
