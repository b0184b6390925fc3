package programs

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"

	"github.com/lockstep-log/lockstep/internal/stack"
	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

// tell adds something that happens on the machine to the timeline of the run.
func (m *Machine) tell(kind timeline.MarkKind, text string) {
	m.w.sim.Log(timeline.Mark{Kind: kind, Node: uint64(m.addr), Text: text})
}

// dialled tells how the machine has tried to connect another one.
func (m *Machine) dialled(to netip.AddrPort, err error) {
	name := to.String()
	if owner, exists := m.owner(to.Addr()); exists && !to.Addr().IsLoopback() {
		name = fmt.Sprintf("%s:%d", m.w.rules.Names().Of(owner), to.Port())
	}
	if err != nil {
		m.tell(timeline.MarkConnection, fmt.Sprintf("cannot connect to %s: %v", name, cause(err)))
		return
	}
	m.tell(timeline.MarkConnection, timeline.ConnectsTo+name)
}

// broken tells that a connection was reset or has timed out. Other errors are the program's own doing.
func (c *conn) broken(err error) {
	if !errors.Is(err, netmodel.ErrReset) && !errors.Is(err, netmodel.ErrTimedOut) {
		return
	}
	c.p.m.tell(timeline.MarkConnection, fmt.Sprintf("loses a connection with %s: %v", c.p.w.rules.Names().Of(c.tcp.Remote().Addr), errno(err)))
}

// cause returns the innermost error, such as "connection refused".
func cause(err error) error {
	for {
		inner := errors.Unwrap(err)
		if inner == nil {
			return err
		}
		err = inner
	}
}

func (w *World) names() timeline.Names {
	var n timeline.Names
	for _, m := range w.machines {
		n.Machines = append(n.Machines, m.name)
	}
	for _, m := range w.clients {
		n.Clients = append(n.Clients, m.name)
	}
	return n
}

// goroutines says where the goroutines of the programs wait.
func (w *World) goroutines() string {
	programs := map[uint64]string{}
	for _, m := range slices.Concat(w.machines, w.clients) {
		if p := m.process; p != nil && !p.dead {
			programs[p.bubble.ID()] = m.name
		}
	}
	return stack.Waiting(dump(true), programs)
}
