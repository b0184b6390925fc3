package steps

import "github.com/lockstep-log/lockstep/sim"

// noteOpening counts an occurrence at which an aimed run could inject a fault, and notes those that are special. Of
// each sort it keeps a random one, so that different seeds offer different ones.
func (t *Tracker) noteOpening(o *occurrence) {
	s := o.step
	from := t.server(o.from)
	if from != nil && s.Answer {
		from.recovers = false
	}
	if o.moment == afterOperation { // the beginning of the operation has counted
		return
	}
	s.Openings++
	if !s.OnDisk() {
		return
	}
	keeps := func(candidates *int) bool {
		*candidates++
		return sim.Mix(t.w.Schedule.Seed, uint64(s.Openings))%uint64(*candidates) == 0
	}
	if from.recovers && keeps(&s.inRecovery) {
		s.InRecovery = s.Openings
	}
	if !o.syncs() {
		return
	}
	if file, exists := t.w.Machines[o.from-1].Device().Lookup(o.file); exists && file.MayLoseLength() &&
		keeps(&s.lengthAtRisk) {
		s.LengthAtRisk = s.Openings
	}
}
