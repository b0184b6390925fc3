package wire

// NodeStatus is how a node announces itself. Its group is 0.
type NodeStatus struct {
	DiskFull bool
	Note     []byte // an encoded announce.Note
}

func (o *NodeStatus) layout() layout {
	l := layout{kind: kindNodeStatus, data: o.Note}
	if o.DiskFull {
		l.code = Full
	}
	return l
}

// Leads lists the groups that the sender leads. Its group is 0.
type Leads struct {
	Groups []byte // encoded by package engine
}

func (o *Leads) layout() layout { return layout{kind: kindLeads, data: o.Groups} }

// Beat is a heartbeat between two nodes, for all groups that are quiescent. Its group is 0.
type Beat struct {
	Data []byte // an encoded beat of package quiet
}

func (o *Beat) layout() layout { return layout{kind: kindBeat, data: o.Data} }

// NodeHint tells a node the address of a voter of the metadata group, so that the node can find the group's leader.
type NodeHint struct {
	Registration []byte // of the voter, as an encoded command of package metadata
}

func (o *NodeHint) layout() layout { return layout{kind: kindAnswer, data: o.Registration} }

// IncarnationReminder tells a node the latest known incarnation of the node's own disk.
type IncarnationReminder struct {
	Disk, Incarnation uint64
	// Era and Position say how far the journal of that incarnation has been. Position is 0 if that is left out.
	Era, Position uint64
}

func (o *IncarnationReminder) layout() layout {
	return layout{
		kind: kindAnswer, code: Failed, disk: o.Disk, incarnation: o.Incarnation, term: o.Era, index: o.Position,
	}
}
