package engine

import "time"

// vacancy says since when a replica knows no leader in its term.
type vacancy struct {
	led   bool  // it knew a leader at the last look
	epoch int32 // its term then
	since time.Duration
}

// noteLeader is called when the leader of a replicated partition may have changed.
func (p *partition) noteLeader() {
	v := &p.vacancy
	led := p.leader() != 0
	epoch := p.leaderEpoch()
	if !led && (v.led || (v.since != 0 && epoch != v.epoch)) {
		v.since = p.node.env.Clock.Monotonic()
	}
	v.led = led
	v.epoch = epoch
}

// leaderlessSince returns when a replicated partition lost its leader, or began a new election since. It returns 0 if
// the partition has a leader, or has never had one.
func (p *partition) leaderlessSince() time.Duration {
	p.noteLeader()
	if p.vacancy.led {
		return 0
	}
	return p.vacancy.since
}
