package clients

import (
	"time"

	"github.com/lockstep-log/lockstep/sim"
)

// Pace makes each simulated client begin one operation after another.
type Pace struct {
	scheduler *sim.Scheduler
	meanNs    int64 // average time between two operations of the same client; 0 if clients begin none
	stopped   bool
}

// NewPace returns the pace at which the given number of clients together begin perMinute operations a
// minute.
func NewPace(k *sim.Scheduler, clients int, perMinute int64) *Pace {
	p := &Pace{scheduler: k}
	if perMinute > 0 {
		p.meanNs = int64(time.Minute) * int64(clients) / perMinute
	}
	return p
}

// Idle reports whether the clients begin no operations at all.
func (p *Pace) Idle() bool { return p.meanNs == 0 }

// Stop makes all clients stop. Operations that have begun continue.
func (p *Pace) Stop() { p.stopped = true }

// Start starts a client. The client begins its first operation after a random time, which is at most
// the average time between two operations. The function `operation` must begin an operation, and call
// then() when the operation has ended.
func (p *Pace) Start(draw *sim.Rand, operation func(then func())) {
	if p.Idle() {
		return
	}
	var next func()
	next = func() {
		if p.stopped {
			return
		}
		began := p.scheduler.Now()
		operation(func() { p.scheduler.At(began+draw.Between(p.meanNs/2, p.meanNs*3/2), next) })
	}
	p.scheduler.After(time.Duration(draw.Between(0, p.meanNs)), next)
}
