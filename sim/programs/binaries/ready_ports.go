//go:build linux && (amd64 || arm64)

package binaries

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/sim/programs/image"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

// How long a run waits for ports that the cluster file does not name. A worker may have the image of a web server, and
// never listen.
const (
	exposedPortWait = 30 * time.Second
	anyPortWait     = 10 * time.Second
)

// awaitPorts waits until each server with Machine.Ports listens. The run goes on without one that does not, because
// Docker does not require that either. It returns false if the run has ended.
func (r *run) awaitPorts(servers []*machine) bool {
	begun := r.w.Now()
	for _, m := range servers {
		ports, limit := r.awaitedPorts(m)
		for limit > 0 && !m.listens(ports) {
			if r.err != nil || r.abandoned {
				return false
			}
			if time.Duration(r.w.Now()-begun) >= limit {
				r.tellOfClosedPorts(m, limit)
				break
			}
			r.runUntilNextLook()
		}
	}
	return true
}

// awaitedPorts returns the ports of which a server should open one, or nil for any, and for how long to wait.
func (r *run) awaitedPorts(m *machine) (ports []uint16, limit time.Duration) {
	if i := m.Versions[0].Image; i != nil {
		ports = image.TCPPorts(slices.Sorted(maps.Keys(i.Config.ExposedPorts)))
	}
	switch {
	case m.Ports == nil:
		return nil, 0
	case len(m.Ports) > 0:
		return m.Ports, r.timeToStart(m)
	case len(ports) > 0:
		return ports, exposedPortWait
	case m.Ready == nil:
		return nil, anyPortWait
	}
	return nil, 0
}

func (m *machine) listens(ports []uint16) bool {
	return m.process != nil && slices.ContainsFunc(m.process.system.OpenPorts(), func(open uint16) bool {
		return ports == nil || slices.Contains(ports, open)
	})
}

func (r *run) tellOfClosedPorts(m *machine, waited time.Duration) {
	text := fmt.Sprintf("the simulator has waited %v for it to listen on 0.0.0.0, and goes on; correct or remove its key ports to save that time", waited)
	r.tell(m, timeline.MarkLogged, text)
	if len(m.Ports) > 0 {
		runs.ClosedPorts.Note(r.w.Probes, m.Group+" opens none of its ports")
	}
	if m.process != nil {
		m.process.printOnce("ports of "+m.Group, text)
	}
}
