package journal

// Class says what the entries of an append are for. The more the node needs them to get room again, the longer the
// journal admits them.
type Class uint8

const (
	// NewRecords are commands of clients that a leader is about to propose.
	NewRecords Class = iota
	// ProposedRecords are commands of clients that a follower gets. It must not refuse them as early as the leader, because
	// it can accept a command that frees space only after all entries before it.
	ProposedRecords
	// Coordination are commands of consumer groups and transactions. They may use the spares of a full disk (see Reserve).
	// Where the journal refuses them, it may still admit them as records.
	Coordination
	// Control are a few small entries with which clients cannot fill a disk: the first entry of a leader, changes of members
	// and of the in-sync set, and commands that free space. Without them, no checkpoint could release a file.
	Control
)

// SmallBytes is the length up to which an append counts as small.
const SmallBytes = 1 << 10

// Refusal is the reason why the journal does not admit an append.
type Refusal uint8

// The results of Admit.
const (
	Admitted Refusal = iota
	DiskFull         // the disk has no room for new files
	DiskSlow         // the state machines wait for the disk to write what they have applied
	AtLimit          // the journal has reached its limit, until checkpoints release files
)

// Neighbours is what the caller knows of the other files on the journal's disk.
type Neighbours struct {
	Full bool // one of them could not grow
	Slow bool // too many of their bytes wait to be written
}

// room has all that decides whether an append is admitted.
type room struct {
	Neighbours
	waits     bool  // the writer waits until it may begin a file
	free      int64 // see Journal.Room
	overdraft int64 // how far small appends of a follower may go beyond `free`
	reserve   int64 // see Journal.Reserve
	squeeze   int64 // how many bytes of records a follower accepts on a full disk
}

// admit is the rule for all appends, of leaders and of followers.
func (r room) admit(c Class, bytes int64) Refusal {
	follows := c == ProposedRecords
	switch {
	case r.waits:
		return AtLimit
	case c == Control && bytes <= SmallBytes:
		return Admitted
	case c == Coordination && bytes > r.reserve:
		return DiskFull
	case c == Coordination: // only the journal's own limit is left
	case r.Full && (!follows || bytes > r.squeeze):
		return DiskFull
	case follows && bytes <= SmallBytes && !r.Full && r.free > -r.overdraft:
		return Admitted
	case r.Slow:
		return DiskSlow
	}
	if max(bytes, 1) > r.free {
		return AtLimit
	}
	return Admitted
}

func (j *Journal) room(n Neighbours) room {
	r := room{Neighbours: n, waits: j.writer.waits, free: j.Room(), overdraft: j.fileEntryBytes(), reserve: j.Reserve(), squeeze: -1}
	r.Full = r.Full || j.NoSpace()
	if len(j.spares.ready) > 0 { // half of the rest of the file stays for control entries
		r.squeeze = (j.capacity()-j.writer.offset)/2 - j.queue.bytes
	}
	return r
}

// Admit reports whether entries of this class and length may be appended, or why not. The caller must ask before it accepts
// entries. Votes and other changes of the hard state are never refused.
//
// Admit writes nothing. After it has returned AtLimit, Laggards names every group that keeps a file, until the entries fit.
func (j *Journal) Admit(c Class, bytes int64, n Neighbours) Refusal {
	why := j.room(n).admit(c, bytes)
	if why == AtLimit {
		j.measure() // remeasure may have left files in space.needed that no group needs any more
		why = j.room(n).admit(c, bytes)
	}
	if why == AtLimit {
		j.awaitRoom(bytes)
	}
	return why
}

// awaitRoom is called when entries of this length do not fit within the journal's limit.
func (j *Journal) awaitRoom(bytes int64) {
	if j.space.refused == 0 {
		j.space.refusedSince = j.env.Clock.Monotonic()
	}
	j.space.refused = max(j.space.refused, bytes, 1)
}

// Room returns approximately how many bytes of records the journal can still take before it reaches its limit. Files that
// can be released without a checkpoint count as room. Entries that wait to be written, or that Expect has announced, count
// as written.
func (j *Journal) Room() int64 {
	end := j.writer.offset
	if j.busy() {
		end = max(end, j.writer.inFlight.end)
	}
	begun := (j.account.recordsUpTo() - j.space.needed) / j.cfg.FileBytes * j.fileEntryBytes()
	return begun + max(0, j.capacity()-end-sectorBytes) - j.queue.bytes - j.space.expected
}

// fileEntryBytes returns how many bytes of entries fit into a file in the worst case. The end of a
// file stays empty if the next batch does not fit.
func (j *Journal) fileEntryBytes() int64 {
	return max(j.cfg.FileBytes-int64(j.cfg.MaxBatchBytes), j.cfg.FileBytes/2) - j.startBytes() - 2*sectorBytes
}

// Expect announces that entries with a total length of `bytes` will be appended soon. The caller
// must withdraw the announcement when it has appended the entries or has given them up. To do so,
// it calls Expect(-bytes).
func (j *Journal) Expect(bytes int64) { j.space.expected += bytes }

// Reserve returns how many bytes the journal can take without more disk space, for entries that are no
// records but do not free space either. It leaves the last spare and the end of the current file, which are for
// elections and for entries that free space. That end is larger if no spare follows.
func (j *Journal) Reserve() int64 {
	rest := j.capacity() - j.writer.offset - j.queue.bytes - j.space.expected
	if len(j.spares.ready) == 0 {
		return max(0, rest-j.cfg.FileBytes/4)
	}
	return max(0, rest+int64(len(j.spares.ready)-1)*j.cfg.FileBytes-j.cfg.FileBytes/16)
}

// Headroom returns a number from 0 to `most`, which falls as the journal comes close to a halt: in the last eighth
// of MaxBytes, and in a file that no spare follows yet. A caller that appends less then leaves the disk to
// checkpoints and spares.
func (j *Journal) Headroom(most int64) int64 {
	parts := min(j.Room()*most/(j.cfg.MaxBytes/8), most)
	if len(j.spares.ready) == 0 {
		parts = min(parts, (j.capacity()-j.writer.offset)*most/(2*j.cfg.FileBytes))
	}
	return max(parts, 0)
}
