package probes

import "github.com/lockstep-log/lockstep/checker"

// unreplicated reports whether a group is an unreplicated log.
func (p *Prober) unreplicated(group uint64) bool {
	return group != 0 && group <= uint64(len(p.groups)) && p.groups[group-1].unreplicated
}

func (p *Prober) observeUnreplicated(g *probedGroup, m *probedMember, e *checker.Event) {
	switch e.Kind {
	case checker.EventWritten:
		m.written = e.Last
	case checker.EventPersisted:
		m.persisted = e.Last
	case checker.EventRecovered:
		m.written, m.persisted, g.roomAgain = e.Last, e.Last, false
	case checker.EventDurableEnd:
		p.Reach(DirectNoted)
	case checker.EventCheckpoint:
		p.Reach(DirectCheckpoint)
	case checker.EventTrim:
		p.Reach(LogTrimmed)
	case checker.EventFenced:
		p.Reach(DirectLost)
	case checker.EventProduceAcked:
		p.ReachIf(g.roomAgain, DirectFullRecovered)
		g.roomAgain = false
	default: // other events are not counted
	}
}

// roomAgain is called when a node reports that its disk has room. The parameter `was` is true if
// the same process had found the disk full before.
func (p *Prober) roomAgain(was bool, node uint64) {
	for i := range p.groups {
		if g := &p.groups[i]; was && g.unreplicated && g.members[node-1].replica != 0 {
			g.roomAgain = true
		}
	}
}
