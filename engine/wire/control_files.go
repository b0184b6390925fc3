package wire

import "github.com/lockstep-log/lockstep/engine/env"

// Fetch asks for a piece of a file or of a manifest. The answer is a Chunk.
type Fetch struct {
	ID          uint64 // chosen by the sender
	Index, Term uint64 // of the checkpoint that a manifest describes
	File        string // at most MaxFileBytes long; empty for a manifest
	// FileBytes and FileSum are the length and the checksum of the whole file, and identify its version.
	FileBytes int64
	FileSum   uint32
	Offset    int64 // where the piece begins
	Length    uint32
	Urgent    bool // commits wait for the transfer
}

func (o *Fetch) layout() layout {
	return layout{
		kind: kindFetch, id: o.ID, index: o.Index, term: o.Term, file: o.File, bytes: o.FileBytes, sum: o.FileSum,
		offset: o.Offset, count: o.Length, disk: oneIf[uint64](o.Urgent),
	}
}

// DamageReport tells a node that its copy of a file is damaged. It gets no answer. The fields are those of the Fetch.
type DamageReport struct {
	File      string
	FileBytes int64
	FileSum   uint32
}

func (o *DamageReport) layout() layout {
	return layout{kind: kindFetch, code: Damaged, file: o.File, bytes: o.FileBytes, sum: o.FileSum}
}

func (l *layout) fetch() Control {
	if l.code == Damaged {
		return &DamageReport{File: l.file, FileBytes: l.bytes, FileSum: l.sum}
	}
	return &Fetch{
		ID: l.id, Index: l.index, Term: l.term, File: l.file, FileBytes: l.bytes, FileSum: l.sum,
		Offset: l.offset, Length: l.count, Urgent: l.disk == 1,
	}
}

// Chunk answers a Fetch, and repeats its ID, File and Offset. It has Data and Sum only if Code is OK.
type Chunk struct {
	ID     uint64
	Code   Code
	File   string
	Offset int64
	Sum    uint32 // CRC32C of File, Offset (8 bytes) and Data
	Data   []byte
}

func (o *Chunk) layout() layout {
	return layout{kind: kindChunk, id: o.ID, code: o.Code, file: o.File, offset: o.Offset, sum: o.Sum, data: o.Data}
}

// SnapshotStatus tells the leader how a follower gets on with a snapshot.
type SnapshotStatus struct {
	From, To    env.ReplicaID
	Term        uint64
	Index       uint64 // of the snapshot
	Code        Code   // anything but OK means that the follower has given up
	StagedBytes int64
}

func (o *SnapshotStatus) layout() layout {
	return layout{
		kind: kindSnapStatus, from: o.From, to: o.To, term: o.Term, index: o.Index, code: o.Code, bytes: o.StagedBytes,
	}
}

// Unthrottle is a leader's notice that a follower should fetch its snapshot at full speed, or need not any more.
type Unthrottle struct {
	From, To env.ReplicaID
	Term     uint64
	Urgent   bool // commits wait for the snapshot
}

func (o *Unthrottle) layout() layout {
	return layout{kind: kindSnapStatus, count: 1, from: o.From, to: o.To, term: o.Term, disk: oneIf[uint64](o.Urgent)}
}

func (l *layout) snapStatus() Control {
	if l.count == 1 {
		return &Unthrottle{From: l.from, To: l.to, Term: l.term, Urgent: l.disk == 1}
	}
	return &SnapshotStatus{From: l.from, To: l.to, Term: l.term, Index: l.index, Code: l.code, StagedBytes: l.bytes}
}

// LogStart tells a node with a full disk the log start offset of a group, after a committed trim.
type LogStart struct {
	Offset int64
}

func (o *LogStart) layout() layout { return layout{kind: kindStart, offset: o.Offset} }
