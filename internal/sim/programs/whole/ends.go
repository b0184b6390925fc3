//go:build linux && (amd64 || arm64)

package whole

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/internal/sim/driver/native"
	"github.com/lockstep-log/lockstep/internal/sim/kernel"
	"github.com/lockstep-log/lockstep/internal/sim/runs"
	"github.com/lockstep-log/lockstep/internal/sim/timeline"
	"github.com/lockstep-log/lockstep/internal/sim/tools/explore"
	"github.com/lockstep-log/lockstep/internal/sim/tools/story"
	"github.com/lockstep-log/lockstep/internal/sim/world"
	"github.com/lockstep-log/lockstep/sim"
)

// ends is what is known about the ends of a machine's processes.
type ends struct {
	starts  uint64
	late    int      // how often the program has ended by itself after the faults
	lasted  sim.Time // how long the last process ran that has ended by itself on a sound disk
	damaged bool     // a fault has damaged or replaced the disk
	givenUp bool     // the server refuses its damaged disk, and is not started again
}

const (
	// provingTime is how long the last process of a server must have run when the run ends.
	provingTime = 3 * time.Second
	// mostLateEnds is how often a server may end after the faults. The first end may still be due to them.
	mostLateEnds = 2
)

// ended judges the end of a program that nobody has killed.
func (r *run) ended(p *process) {
	m := p.m
	p.flush()
	how, details := p.how()
	crash, _ := p.crash()
	if p.last.Hang != "" {
		r.w.Found.ViolateWith(world.OracleHang, m.Name+" "+how, details)
	}
	if m.server == nil {
		r.w.Found.Count(OracleExit, 1)
		if how != "" && p.last.Hang == "" {
			r.w.Found.ViolateWith(OracleExit, m.Name+" "+how, details)
		}
		m.kill()
		m.disk.Crash()
		r.w.Net.Close(env.NodeID(m.host.Addr))
		r.tell(m, timeline.MarkStopped, how)
		return
	}
	s := m.server
	badDisk := m.ends.damaged || s.Foreign() || s.Refused() || s.RefusedRoom() || s.Short()
	// A program may choose to panic when its disk reports an error, but it does not choose to follow a nil pointer.
	excused := m.ends.damaged || badDisk && !strings.HasPrefix(crash, "panic: runtime error:")
	if p.last.Status.Signaled() || p.last.Overflows || crash != "" && !r.w.Found.Excuses(world.OracleCrash, diskFailed, excused) {
		r.w.Found.ViolateWith(world.OracleCrash, m.Name+" "+how, details)
	}
	if how == "" {
		how = "exits with code 0"
	}
	if !s.Process().Stopping() {
		// Ends that differ only in numbers count as one.
		r.w.Probes[runs.Exit+explore.SignatureOf(explore.Violation{Message: m.Name + " " + how}).Message]++
		if !badDisk {
			m.ends.lasted = r.w.Now() - p.began
		}
		if r.w.Healed() {
			r.endedLate(m, how, details)
		}
	}
	s.Process().Exit(errors.New(how))
}

// keepsRunning reports whether a server's process has run for long enough. While the run has time, it must also outlast
// the last one that gave up, because a program may do so only after a timeout.
func (r *run) keepsRunning(m *machine) bool {
	enough := sim.Time(provingTime)
	if r.w.Now() < r.deadline {
		enough += m.ends.lasted
	}
	return m.process != nil && r.w.Now()-m.process.began >= enough
}

// endedLate is called when a server has ended after the faults.
func (r *run) endedLate(m *machine, how, details string) {
	if m.ends.late++; m.ends.late <= mostLateEnds {
		return
	}
	if !r.w.Found.Excuses(OracleExit, diskDamaged, m.ends.damaged) {
		r.w.Found.ViolateWith(OracleExit, fmt.Sprintf("%s ends again and again, although the faults are over: it %s", m.Name, how), details)
	}
	m.ends.givenUp = true
	m.server.Hold()
}

// how says how the program has ended, as the rest of a sentence. It is empty for exit code 0.
func (p *process) how() (how, details string) {
	status := p.last.Status
	line, stacks := p.crash()
	switch {
	case p.last.Hang != "":
		return fmt.Sprintf("hangs: it has computed for %v without a lock, a channel, an atomic operation, a system call or a look at the clock", native.HangLimit), p.last.Hang
	case p.last.Overflows:
		return fmt.Sprintf("has run out of memory: it uses more than %d GiB of its own mappings", kernel.MemoryBytes>>30), ""
	case line != "":
		return "has crashed: " + line, stacks
	case status.Signaled():
		return fmt.Sprintf("was killed by the real machine, which may lack memory (%v)", status.Signal()), ""
	case status.ExitStatus() == 0:
		return "", ""
	}
	how = fmt.Sprint("exits with code ", status.ExitStatus())
	if recent := p.log.recent; len(recent) > 0 {
		details = "Its last lines:"
		for _, line := range recent {
			details += "\n" + story.Clip(timeline.Plain(line))
		}
		return how + ": " + timeline.Plain(recent[len(recent)-1]), details
	}
	return how, ""
}
