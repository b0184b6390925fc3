package world_test

import (
	"fmt"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/world"
)

// echo is a guest on the event loop. A client sends a byte every 100 ms to machine 1, which appends it to a file and
// sends it back. The server has a bug: it never syncs the file.
type echo struct {
	*world.World
	answer func(b []byte, reply func()) // nil while no server listens
	echoed int
}

func newEcho(w *world.World) world.Guest {
	e := &echo{World: w}
	w.Load.Begin, w.Load.Counts = e.ask, func() runs.OpCounts { return runs.OpCounts{OK: e.echoed} }
	return e
}

func (e *echo) Stop(p *world.Process) { p.Exit(nil) }
func (e *echo) Kill(*world.Process)   { e.answer = nil }

func (e *echo) Start(p *world.Process) {
	p.Env().Disk.Open("echoed", env.OpenCreate, func(f env.File, _ error) {
		f.Size(func(size int64, _ error) {
			if e.Found.Count("echo-kept", 1); int(size) < e.echoed {
				e.Found.Violate("echo-kept", fmt.Sprintf("the file has %d of %d echoed bytes", size, e.echoed))
			}
			e.answer = func(b []byte, reply func()) {
				size++
				p.Loop.Do(func() { f.WriteAt(b, size-1, func(error) { reply() }) })
			}
			p.Serve()
		})
	})
}

func (e *echo) ask() {
	e.Scheduler.After(100*time.Millisecond, e.ask)
	client, server := world.ClientAddr(0), e.Machines[0].Addr()
	e.Net.Transfer(client, server, 1, func() {
		if e.answer != nil {
			e.answer([]byte{'x'}, func() { e.Net.Transfer(server, client, 1, func() { e.echoed++ }) })
		}
	})
}
