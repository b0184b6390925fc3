package probes

import (
	"github.com/lockstep-log/lockstep/checker"
)

// The situations far-behind, commit-leap and long-suffix-truncated (see runs.Probe) are counted only if
// they affect at least this many entries.
const (
	farBehindBy  = 50
	leapBy       = 20
	longSuffixBy = 4
)

func (p *Prober) entry(m *probedMember, e *checker.Event) {
	if e.Index <= m.last {
		p.truncated(m, e.Index)
	}
	if m.role == checker.Leader && e.Term == m.term {
		if m.own == 0 {
			m.own = e.Index
		} else if e.AtNs == m.entryAtNs {
			p.Reach(TurnBatch)
		}
		m.entryAtNs = e.AtNs
	}
	m.last = e.Index
}

// truncated is called when a replica removes the entry at the given index and all later ones.
func (p *Prober) truncated(m *probedMember, index uint64) {
	p.Reach(SuffixTruncated)
	p.ReachIf(m.last-index+1 >= longSuffixBy, LongSuffixTruncated)
	p.ReachIf(index <= m.persisted, DurableTruncated)
	if index <= m.written {
		m.replaced, m.replacedFile = index, m.file
		if index < m.fileFirst {
			m.replacedFile = ""
		}
	}
	m.written, m.persisted = min(m.written, index-1), min(m.persisted, index-1)
}

func (p *Prober) written(m *probedMember, e *checker.Event) {
	n := &p.nodes[e.Node-1]
	if n.file != e.File {
		p.ReachIf(n.booted, JournalRolled)
		n.file = e.File
		p.begunFile(n, e.File)
	}
	if e.First == 0 {
		return
	}
	p.ReachIf(e.Last > e.First, BatchedWrite)
	if m.replaced != 0 && e.First <= m.replaced {
		p.ReachIf(e.Last >= m.replaced && e.File != m.replacedFile, ReplacedAcrossFiles)
		m.replaced = 0
	}
	if m.file != e.File {
		m.file, m.fileFirst = e.File, e.First
	}
	m.fileFirst = min(m.fileFirst, e.First)
	m.written = e.Last
}

func (p *Prober) committed(g *probedGroup, m *probedMember, e *checker.Event) {
	if m.role == checker.Leader {
		p.ReachIf(m.own != 0 && m.commit+1 < m.own && e.Index >= m.own, CommittedIndirectly)
		p.ReachIf(e.Index > m.persisted, CommittedAheadOfDisk)
	}
	p.ReachIf(e.Index >= m.commit+leapBy, CommitLeap)
	m.commit = e.Index
	g.commit = max(g.commit, e.Index)
	p.ReachIf(g.size == 1, CommittedAlone)
	p.ReachIf(g.size == 2, CommittedByTwo)
}

// manyParts is a number of acknowledgements, for the probe caughtUpInParts. The probe counts a
// follower that has sent this many acknowledgements of new entries and still has not caught up.
const manyParts = 10

// acknowledged is called when a replica acknowledges all entries up to an index.
func (p *Prober) acknowledged(g *probedGroup, m *probedMember, e *checker.Event) {
	if e.Peer == m.replica {
		return
	}
	p.ReachIf(e.Index+farBehindBy <= g.commit, FarBehind)
	switch {
	case e.Index >= g.commit:
		m.parts = 0
	case e.Index > m.acknowledged:
		m.parts++
		p.ReachIf(m.parts == manyParts, CaughtUpInParts)
	}
	m.acknowledged = e.Index
}

func (p *Prober) recovered(m *probedMember, e *checker.Event) {
	checkpoint := e.CheckpointIndex()
	p.ReachIf(checkpoint > 0, FromCheckpoint)
	p.ReachIf(e.Index > checkpoint, ReplayedJournal)
	p.ReachIf(e.Last > e.Index, RecoveredUncommitted)
	p.ReachIf(e.Vote != 0 && e.Vote != m.replica, VoteRecovered)
	m.role, m.term, m.peer, m.own, m.replaced = checker.Follower, e.Term, 0, 0, 0
	m.last, m.written, m.persisted, m.commit = e.Last, e.Last, e.Last, e.Index
}

// inSync is called when a leader reports its in-sync set.
func (p *Prober) inSync(g *probedGroup, e *checker.Event) {
	if g.isrTerm == e.Term {
		p.ReachIf(len(e.Set) < g.isr, ISRShrunk)
		p.ReachIf(len(e.Set) > g.isr, ISRGrew)
	} else {
		p.ReachIf(len(e.Set) < g.size, ISRInherited)
	}
	g.isrTerm, g.isr = e.Term, len(e.Set)
	p.ReachIf(len(e.Set) == 1, ISRAlone)
	p.ReachIf(len(e.Set) < g.minISR, ISRBelowMin)
	led := false
	for _, node := range e.Set {
		led = led || node == e.Node
	}
	p.ReachIf(!led, LeaderOutside)
}
