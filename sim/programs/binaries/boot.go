//go:build linux && (amd64 || arm64)

package binaries

import (
	"time"

	"github.com/lockstep-log/lockstep/sim"
)

// boot is when the operating system of a machine has started. Its monotonic clock counts from then, across processes.
type boot struct {
	running bool  // false before the first process, and after a power loss
	atNs    int64 // by the machine's hardware clock
}

// uptime returns how long a machine has been up when it starts a process. The seed decides how long it had been up
// before the run, and how long it takes to boot, so that programs cannot compare the monotonic clocks of two machines.
func (r *run) uptime(m *machine) time.Duration {
	now := m.rules.Local()
	if !m.boot.running {
		longest := 30 * time.Second
		if m.starts == 0 {
			longest = 30 * 24 * time.Hour
		}
		draw := sim.NewRand(r.w.Schedule.Seed, "boot", sim.Mix(uint64(m.host.Addr), m.starts))
		m.boot = boot{running: true, atNs: now - int64(draw.Duration(time.Second, longest))}
	}
	return time.Duration(now - m.boot.atNs)
}
