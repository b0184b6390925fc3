package netmodel_test

import (
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/env/envtest"
	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/eventloop"
)

// world is a network on a simulated scheduler, for the conformance tests of env.Network.
type world struct {
	scheduler *sim.Scheduler
	net       *netmodel.Net
}

func newWorld(seed uint64, link netmodel.Link) *world {
	k := sim.New(seed)
	return &world{k, netmodel.New(k, netmodel.Config{Default: link})}
}

func (w *world) Do(f func()) { f() }

func (w *world) Until(cond func() bool) bool {
	for !cond() {
		if !w.scheduler.Step() {
			return false
		}
	}
	return true
}

func (w *world) Start(node env.NodeID) env.Network {
	return w.net.Attach(node, func(f func()) { f() })
}

func (w *world) Stop(node env.NodeID) { w.net.Close(node) }

func (w *world) Clock() env.Clock { return eventloop.New(w.scheduler) }

func TestNetworkConforms(t *testing.T) {
	envtest.Network(t, func(*testing.T) envtest.NetworkWorld {
		return newWorld(1, netmodel.DefaultLink())
	})
}

// TestNetworkConformsDelayed runs the conformance tests with delayed callbacks, as if the processes
// were paused now and then.
func TestNetworkConformsDelayed(t *testing.T) {
	envtest.Network(t, func(*testing.T) envtest.NetworkWorld {
		return late{newWorld(2, netmodel.DefaultLink())}
	})
}

type late struct{ *world }

func (w late) Start(node env.NodeID) env.Network {
	return w.net.Attach(node, func(f func()) { w.scheduler.After(time.Millisecond, f) })
}
