package netmodel

import (
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/sim"
)

// pipe models the bandwidth of a link, and has the messages that wait to be sent. If a more urgent
// frame is queued, it interrupts the frame that is being sent. Real transports behave in the same
// way: they send a large frame in small pieces and choose the next piece by urgency.
type pipe struct {
	lanes [env.Lanes]line
	// The array `waiting` has the number of bytes that wait in each lane. A lane is a class of
	// urgency. The number does not include messages whose transmission has begun.
	waiting [env.Lanes]int64
	// sending is the message that is being sent, or nil if there is none. It stays the first
	// message in the queue of its lane (env.Lane) until it is sent completely.
	sending *delivery
	rate    int64 // rate at which the message is being sent, in bytes per second
	since   sim.Time
	timer   sim.Timer
	sent    func() // the method link.transmitted, which the timer calls
}

// enqueue appends a message to the queue of its lane (env.Lane). It reports false if the queue has no
// room.
func (l *link) enqueue(d *delivery) bool {
	p := &l.pipe
	if !l.makeRoom(d) {
		d.lose(QueueFull)
		return false
	}
	d.record(Queued, 0)
	d.left = int64(d.bytes) * 1e9
	p.waiting[d.lane] += int64(d.bytes)
	p.lanes[d.lane].push(d)
	switch {
	case p.sending == nil:
		l.transmit()
		return true
	case d.lane < p.sending.lane:
		p.interrupt(l.net.scheduler.Now())
		l.transmit()
	}
	l.net.stats.Queued++
	return true
}

// makeRoom reports whether a message fits into the queue of its lane (env.Lane). It behaves as
// adapter/rpc does: the urgent lane drops its oldest frames to make room, the other lanes drop the
// new frame, and an empty queue accepts a frame of any size.
func (l *link) makeRoom(d *delivery) bool {
	p, limit := &l.pipe, l.knobs.QueueBytes
	for limit > 0 && p.waiting[d.lane] > 0 && p.waiting[d.lane]+int64(d.bytes) > limit {
		if d.lane != env.Urgent {
			return false
		}
		l.dropOldest(env.Urgent)
	}
	return true
}

// dropOldest drops the oldest message in the queue of a lane, or the second oldest if the oldest is
// already partly sent. The queue must have such a message.
func (l *link) dropOldest(lane env.Lane) {
	p := &l.pipe
	var d *delivery
	if q := &p.lanes[lane]; q.first.begun {
		d = q.popSecond()
	} else {
		d = q.pop()
	}
	p.waiting[lane] -= int64(d.bytes)
	d.lose(QueueFull)
}

// transmit begins or resumes sending the most urgent message. Among messages of the same urgency,
// this is the oldest.
func (l *link) transmit() {
	p := &l.pipe
	for lane := range p.lanes {
		d := p.lanes[lane].first
		if d == nil {
			continue
		}
		if !d.begun {
			d.begun = true
			p.waiting[lane] -= int64(d.bytes)
		}
		now := l.net.scheduler.Now()
		p.sending, p.rate, p.since = d, l.knobs.BytesPerSecond, now
		p.timer = l.net.scheduler.At(now+(d.left+p.rate-1)/p.rate, p.sent)
		return
	}
}

// interrupt stops sending the current message. If it is resumed later, only its remaining bytes are
// sent.
func (p *pipe) interrupt(now sim.Time) {
	if d := p.sending; d != nil {
		p.timer.Stop()
		d.left = max(0, d.left-(now-p.since)*p.rate)
		p.sending = nil
	}
}

// transmitted is called when a message has been sent completely. It begins to send the next one.
func (l *link) transmitted() {
	l.depart(l.pipe.sending.lane)
	l.pipe.sending = nil
	l.transmit()
}

// depart removes the first message from the queue of a lane (env.Lane). The message is then on its
// way.
func (l *link) depart(lane env.Lane) {
	d := l.pipe.lanes[lane].pop()
	d.record(d.fate, d.carry())
}

// retune is called when the settings of the link have changed. It applies them to the waiting
// messages. If the bandwidth is no longer limited, all of them depart at once.
func (l *link) retune() {
	p := &l.pipe
	if p.sending == nil {
		return
	}
	p.interrupt(l.net.scheduler.Now())
	if l.knobs.BytesPerSecond > 0 {
		l.transmit()
		return
	}
	for lane := range env.Lanes {
		for p.lanes[lane].first != nil {
			l.depart(lane)
		}
	}
	p.waiting = [env.Lanes]int64{}
}

// discard drops the waiting messages for which `fits` returns true. For each of them it records the
// fate `why`.
func (l *link) discard(why Fate, fits func(*delivery) bool) {
	p := &l.pipe
	if p.sending == nil {
		return
	}
	p.interrupt(l.net.scheduler.Now())
	for lane := range p.lanes {
		p.lanes[lane].filter(func(d *delivery) bool {
			if !fits(d) {
				return true
			}
			if !d.begun {
				p.waiting[lane] -= int64(d.bytes)
			}
			d.lose(why)
			return false
		})
	}
	l.transmit()
}
