package world

import (
	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

// Host is what a Machine and a Client have in common.
type Host interface {
	Addr() netmodel.Addr
	Device() *diskmodel.Disk
	Local() int64
	Under(kind string) []*schedule.Fault
}

// Client is a machine that never fails, though faults may cut its links. It has the true time and a sound disk, and
// runs one process at a time. A guest whose clients need neither can use ClientAddr alone, as the engine's does.
type Client struct {
	w    *World
	addr netmodel.Addr
	disk *diskmodel.Disk
	kill func() // nil unless its process runs
}

// AddClient adds a client with the next address. From then on, faults reach the links of exactly the added clients.
func (w *World) AddClient() *Client {
	c := &Client{w: w, addr: ClientAddr(len(w.Clients))}
	c.disk = diskmodel.New(w.Scheduler, uint64(c.addr), diskmodel.DefaultConfig())
	w.Clients = append(w.Clients, c)
	w.Rules.Clients = len(w.Clients)
	return c
}

// Addr returns the address of the client.
func (c *Client) Addr() netmodel.Addr { return c.addr }

// Device returns the disk of the client.
func (c *Client) Device() *diskmodel.Disk { return c.disk }

// Clock returns the clock of the client's process.
func (c *Client) Clock() env.Clock { return c.w.TrueClock() }

// Local returns how many nanoseconds the client's clock has counted since the run began.
func (c *Client) Local() int64 { return c.w.Now() }

// Under returns the faults of a kind that are in force and include the clients, the oldest first.
func (c *Client) Under(kind string) (all []*schedule.Fault) {
	for _, a := range c.w.active {
		if !a.over && a.fault.Kind == kind && a.fault.Clients {
			all = append(all, a.fault)
		}
	}
	return all
}

// Start must be called before the guest begins the client's program. Exit calls kill, after which nothing of the
// program may run any more.
func (c *Client) Start(kill func()) {
	c.kill = kill
	c.w.Log(timeline.Mark{Kind: timeline.MarkServes, Node: uint64(c.addr)})
}

// Runs reports whether the client's process has begun and not ended.
func (c *Client) Runs() bool { return c.kill != nil }

// Do calls f, unless the process has ended. It takes the place of an event loop, because a client is never paused.
func (c *Client) Do(f func()) {
	if c.Runs() {
		f()
	}
}

// Exit ends the process, and closes its files and connections. The text is for the timeline, and empty after a success.
func (c *Client) Exit(text string) {
	kill := c.kill
	c.kill = nil
	kill()
	c.disk.Crash()
	c.w.Net.Close(env.NodeID(c.addr))
	c.w.Log(timeline.Mark{Kind: timeline.MarkStopped, Node: uint64(c.addr), Text: text})
}
