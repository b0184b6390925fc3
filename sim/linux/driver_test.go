//go:build linux && (amd64 || arm64)

package linux_test

import (
	"iter"
	"time"

	"github.com/lockstep-log/lockstep/sim/linux"
)

// script is a program that is a Go function. It is also the driver that runs this function, as a coroutine.
type script func(*actor)

// actor is a process of a script. Its addresses are indexes of a slice.
type actor struct {
	memory  []byte
	yield   func(*linux.Call) bool
	next    func() (*linux.Call, bool)
	stop    func()
	call    *linux.Call // made in the present turn
	result  int64
	child   script  // what the next child does
	handled []int32 // the signals for which a handler has run
	now     time.Duration
}

// killed unwinds a script whose process has ended.
type killed struct{}

func (s script) Start(*linux.Thread, linux.Program) (linux.Task, error) {
	return s.start(make([]byte, 8)), nil
}

func (s script) start(memory []byte) *actor {
	a := &actor{memory: memory}
	a.next, a.stop = iter.Pull(func(yield func(*linux.Call) bool) {
		defer func() {
			if r := recover(); r != nil && r != (killed{}) {
				panic(r)
			}
		}()
		a.yield = yield
		s(a)
	})
	return a
}

// syscall makes a call. An argument is an int, or a string or []byte that the call may read and change.
func (a *actor) syscall(number uintptr, args ...any) int64 {
	c := &linux.Call{Number: number}
	for i, arg := range args {
		switch v := arg.(type) {
		case int:
			c.Args[i] = uint64(v)
			continue
		case string:
			c.In[i] = []byte(v)
		case []byte:
			c.In[i] = v
		}
		c.Args[i] = uint64(len(a.memory))
		a.memory = append(a.memory, c.In[i]...)
	}
	if !a.yield(c) {
		panic(killed{})
	}
	for i, in := range c.In {
		a.Read(c.Args[i], in)
	}
	return a.result
}

func (a *actor) Run(_ *linux.Thread, at linux.Clocks) linux.Turn {
	a.now = at.Now
	turn := linux.Turn{Now: at.Now + time.Microsecond}
	var goesOn bool
	if a.call, goesOn = a.next(); !goesOn {
		turn.Exit = &linux.Exit{}
	}
	return turn
}

func (a *actor) Deliver(t *linux.Thread) {
	if a.call != nil {
		t.Handle(a.call)
	}
}

func (a *actor) Finish(_ *linux.Call, result int64) { a.result = result }

func (a *actor) Read(address uint64, into []byte) bool {
	return address <= uint64(len(a.memory)) && copy(into, a.memory[address:]) == len(into)
}

func (a *actor) Write(address uint64, data []byte) bool {
	return address <= uint64(len(a.memory)) && copy(a.memory[address:], data) == len(data)
}

func (a *actor) Signal(t *linux.Thread, d linux.Delivery) {
	a.handled = append(a.handled, d.Info.Signal)
	t.SetMask(d.Mask) // the handler returns at once
}

func (a *actor) Clone(*linux.Call, *linux.Thread, linux.Clone) (linux.Task, error) {
	return a.child.start(append([]byte(nil), a.memory...)), nil
}

func (*actor) EndThread(*linux.Thread) {}
func (*actor) RealID() int             { return 0 }
func (a *actor) Kill()                 { a.stop() }
func (*actor) Close()                  {}
