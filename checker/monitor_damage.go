package checker

import "slices"

// Damage describes bytes of a file that a node has found to be damaged and has not repaired yet.
type Damage struct {
	Node, Group, Replica uint64 // Group is 0 if the file belongs to the node, such as its journal.
	File                 string
	Offset, Length       int64
	Text                 string
	AtNs                 int64
	Seq                  uint64
}

// damaged adds a file to the list of damage, unless it is there already.
func (m *Monitor) damaged(e *Event) {
	for i := range m.damages {
		if d := &m.damages[i]; d.Node == e.Node && d.File == e.File {
			return
		}
	}
	m.damages = append(m.damages, Damage{
		Node: e.Node, Group: e.Group, Replica: e.Replica, File: e.File,
		Offset: e.Offset, Length: e.Length, Text: e.Text, AtNs: e.AtNs, Seq: e.Seq,
	})
}

func (m *Monitor) repaired(e *Event) {
	// Damage that is reported only together with its repair cannot stay open. A journal is replaced rather than
	// repaired, so nothing is demanded for it.
	wasOpen := slices.ContainsFunc(m.damages, func(d Damage) bool { return d.Node == e.Node && d.File == e.File && d.AtNs < e.AtNs })
	if wasOpen && e.Group != 0 {
		m.repairs++
	}
	m.forgetDamage(e.Node, e.File)
}

// forgetDamage removes a file from the list m.damages, or all files of the node if `file` is "".
func (m *Monitor) forgetDamage(node uint64, file string) {
	if len(m.damages) == 0 {
		return
	}
	m.damages = slices.DeleteFunc(m.damages, func(d Damage) bool {
		return d.Node == node && (file == "" || d.File == file)
	})
}

// Damages returns the damage that was found and not repaired, oldest first.
func (m *Monitor) Damages() []Damage { return slices.Clone(m.damages) }

// JudgeDamage reports a violation for each Damage that is left at the end of a run, unless the
// function `excused` returns true for it. This function must return true if the engine could not
// repair the damage: the file was removed, the node is down, or no replica has good bytes. The
// caller can decide this, because it sees all disks. An EventUnrepairable is not a sufficient
// reason, because the node that reports it may be wrong. If `excused` is nil, no damage is excused.
func (m *Monitor) JudgeDamage(excused func(Damage) bool) {
	m.checked[oDamageRepaired] += m.repairs
	m.repairs = 0
	for _, d := range m.damages {
		if m.excused(oDamageRepaired, damageUnrepairable, excused != nil && excused(d)) {
			continue
		}
		m.checked[oDamageRepaired]++
		m.fail(oDamageRepaired, Violation{AtNs: d.AtNs, Seq: d.Seq, Group: d.Group, Node: d.Node}, "node %d, group %d: %s was found damaged at %d (%s) and is not repaired", d.Node, d.Group, d.File, d.Offset, d.Text)
	}
}
