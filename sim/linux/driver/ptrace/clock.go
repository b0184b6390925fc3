//go:build linux && amd64

package ptrace

import (
	"time"

	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/sim/linux"
)

// Computing takes no virtual time, so a loop that doubles its work until that takes a measurable time would never end.
// Real time must not decide, because it differs between runs. But a thread that reads the clock again and again without
// another call is computing. So after some readings each takes twice as long as the one before, up to a limit at which the
// series starts over. READ_CLOCK in stub_amd64.s does this as long as the turn lasts, and chargeReading does it for the
// readings that stop the thread.

const (
	plainReadings = 12 // so many in a row take clockCostNs
	fewDoublings  = 5  // 3 µs
	manyDoublings = 15 // 3 ms

	// slowFromDoublings and slowToDoublings limit a series with Tracer.SlowClock, which no call ends.
	slowFromDoublings = 13 // 0.8 ms
	slowToDoublings   = 25 // 3.4 s

	// longReadingsDivisor gives the part of a process's time that readings beyond fewDoublings may take, after an
	// allowance for its start.
	longReadingsDivisor   = 100
	longReadingsAllowance = 250 * time.Millisecond
)

// mostDoublings returns where the series starts over.
func (p *process) mostDoublings() int64 {
	if p.SlowClock {
		return slowToDoublings
	}
	if p.readingsPaidAt-time.Duration(p.shared.now) > longReadingsAllowance*longReadingsDivisor {
		return fewDoublings
	}
	return manyDoublings
}

// chargeReading lets the time of a reading pass. A plain one is part of the cost of its stop.
func (p *process) chargeReading() {
	s := p.shared
	if doublings := s.readings - plainReadings; doublings > 0 {
		cost := time.Duration(clockCostNs) << doublings
		s.now += int64(cost)
		if doublings > fewDoublings {
			p.readingsPaidAt = max(p.readingsPaidAt, time.Duration(s.now)) + cost*longReadingsDivisor
		}
	}
	s.readings++
	if s.readings > plainReadings+s.mostDoublings {
		s.readings = max(plainReadings, p.leastReadings())
	}
}

// leastReadings returns the count with which a series begins.
func (p *process) leastReadings() int64 {
	if p.SlowClock {
		return plainReadings + slowFromDoublings
	}
	return 0
}

// countCall continues or ends a series of readings. A calibration may print its progress.
func (p *process) countCall(c *linux.Call) {
	switch c.Number {
	case unix.SYS_CLOCK_GETTIME, unix.SYS_GETTIMEOFDAY, unix.SYS_TIME, unix.SYS_GETRUSAGE, unix.SYS_TIMES:
		p.chargeReading()
		return
	case unix.SYS_WRITE, unix.SYS_WRITEV:
		if fd := c.Int(0); fd == unix.Stdout || fd == unix.Stderr {
			return
		}
	}
	if !p.SlowClock {
		p.shared.readings = 0
	}
}
