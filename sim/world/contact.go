package world

import (
	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim/runs"
)

// Contact says whether the clients of a run have reached its servers. If they do in no run, a sweep proves nothing,
// however much the servers do by themselves.
type Contact struct {
	Wanted bool // the guest sets it if it has both servers and clients
	Made   bool
}

// Heard must be called when the program at one address gets a connection from another, or reads its datagram.
func (c *Contact) Heard(by, from netmodel.Addr) {
	if (by >= netmodel.ClientBase) != (from >= netmodel.ClientBase) {
		c.Made = true
	}
}

// count adds the contact to the counters of a run.
func (c *Contact) count(counters map[string]uint64) {
	if !c.Wanted {
		return
	}
	counters[runs.WithClients] = 1
	if c.Made {
		counters[runs.WithContact] = 1
	}
}
