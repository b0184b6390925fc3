package wire

import "github.com/lockstep-log/lockstep/engine/env"

// Lost reports that the sender has lost its replica of the group. The leader answers with a Grant.
type Lost struct {
	Replica           env.ReplicaID // 0 if the sender does not know the id
	Nonce             uint64
	Disk, Incarnation uint64 // identify the sender's process
}

func (o *Lost) layout() layout {
	return layout{kind: kindLost, from: o.Replica, id: o.Nonce, disk: o.Disk, incarnation: o.Incarnation}
}

// Grant gives a node the id of a new replica. It repeats Nonce, Disk and Incarnation of the node's Lost.
type Grant struct {
	Old, New          env.ReplicaID
	Nonce             uint64
	Disk, Incarnation uint64
	Index             uint64 // of the membership
}

func (o *Grant) layout() layout {
	return layout{
		kind: kindGrant, from: o.Old, to: o.New, id: o.Nonce, disk: o.Disk, incarnation: o.Incarnation, index: o.Index,
	}
}

// Removed tells a replica that its group has removed it, and that it may stop.
type Removed struct {
	From, To env.ReplicaID
	Index    uint64 // of the membership
}

func (o *Removed) layout() layout {
	return layout{kind: kindRemoved, from: o.From, to: o.To, index: o.Index}
}

// Leaving asks whether the group still needs the sender, which was removed or suspects so.
type Leaving struct {
	From  env.ReplicaID
	Index uint64 // of the newest membership that the sender has
}

func (o *Leaving) layout() layout { return layout{kind: kindLeaving, from: o.From, index: o.Index} }

// Verify asks a member to verify its copy, before the leader removes another member. The answer is a Verified.
type Verify struct {
	From, To env.ReplicaID
	Term     uint64
	ID       uint64 // the files are read once for each id
	Index    uint64 // what must be applied first
	Journal  bool   // the node's journal is verified, too
}

func (o *Verify) layout() layout {
	return layout{
		kind: kindVerify, from: o.From, to: o.To, term: o.Term, id: o.ID, index: o.Index,
		count: oneIf[uint32](o.Journal),
	}
}

// Verified answers the Verify with the same ID.
type Verified struct {
	From, To env.ReplicaID
	ID       uint64
	// Code is OK if the copy is good, Busy while it is read, and Damaged while it is repaired. Gone means that no
	// node could repair the offsets from LostBase to below LostEnd.
	Code              Code
	LostBase, LostEnd int64
}

func (o *Verified) layout() layout {
	return layout{
		kind: kindVerified, from: o.From, to: o.To, id: o.ID, code: o.Code, offset: o.LostBase, bytes: o.LostEnd,
	}
}
