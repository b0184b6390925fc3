package machine

// Entry is one committed command. The state machine must not change Data, because the engine uses
// the same memory.
type Entry struct {
	Index uint64
	Term  uint64
	Data  []byte
}

// Result is what Apply returns for an entry. Only the replica that proposed the entry uses it.
type Result struct {
	// Offset is the base offset of the entry's records in a log, or the log start offset after a
	// trim. For other entries it is -1.
	Offset int64
	// Repeated is true if an idempotent producer has sent the entry's batch again, and the log
	// already had its records. Offset is then the base offset of the first copy.
	Repeated bool
	// Data is the state machine's answer to the proposer. The engine does not interpret it.
	Data []byte
	// Err is the reason why the entry was rejected, or nil. It is the same on all replicas, and
	// does not mean that the node has failed.
	Err error
}

// Checkpoint describes a durable state. It includes all entries up to Index.
type Checkpoint struct {
	// ID grows with each checkpoint of one state machine on one disk. 0 means that there is no
	// checkpoint.
	ID    uint64
	Index uint64
	Term  uint64
	// Meta is the engine's own replicated state at Index. The state machine only stores it.
	Meta []byte
	// Installed is true if the state comes from a snapshot and the state machine has made no
	// checkpoint of its own since then. The journal may have no record of the snapshot yet.
	Installed bool
}

// FileInfo describes a file of a Manifest. Only its first Bytes bytes belong to the snapshot, and
// they never change.
type FileInfo struct {
	Name  string
	Bytes int64
	Sum   uint32 // CRC32C of these bytes
}

// Manifest describes a snapshot: the checkpoint that it was made from, the files to fetch, and a
// small body that only the state machine interprets.
type Manifest struct {
	Checkpoint Checkpoint
	Files      []FileInfo
	Body       []byte
}

// Source reads files of a Manifest, from this node or from another one.
type Source interface {
	// ReadAt reads n bytes of the file at offset off.
	ReadAt(file string, off int64, n int, done func([]byte, error))
}

// Giver is a Source whose files are already in the directory of the state machine. They are
// verified and synced.
type Giver interface {
	Source
	// Give moves a file to a new path, which is relative to the data directory. If there is already
	// a file at the new path, Give replaces it. To make the new name durable, the caller must then
	// call SyncDir for its directory. If the file to move does not exist, the error is
	// env.ErrNotExist. After Give the file belongs to the caller.
	Give(file, to string, done func(error))
}

// Keeper is implemented by state machines that can use their own copy of a file if a snapshot
// contains the same file.
type Keeper interface {
	// For each file of the manifest, the method `Keeps` reports whether the state machine has a
	// file with the same name and length. If the state machine knows the checksum of its own file,
	// the checksums must also be equal. Keeps does not read the files; Verify does.
	Keeps(m Manifest) []bool
}

// Beginner is implemented by state machines whose files only grow at the end. If a snapshot contains
// such a file, and the state machine has a shorter version of it, only the rest is fetched from other
// nodes. A Beginner must also be a Source, from which the engine copies the beginning of the file.
type Beginner interface {
	// Begins returns how many bytes of the file the state machine already has, counted from the
	// start of the file. It neither reads nor verifies these bytes, because the engine verifies the
	// checksum of the whole file later.
	Begins(file FileInfo) int64
}

// Verifier is implemented by state machines that can check whether one of their files is
// intact.
type Verifier interface {
	// Verify reads the whole file, unless this process has verified it before. It calls done with
	// ok = true if the file is intact, and with an error if it could not find out. Restore uses a
	// verified file without reading it again. It may be called for other files before done was called.
	Verify(file FileInfo, done func(ok bool, err error))
}

// StateMachine is a replicated state machine. The package comment lists what the engine and the
// state machine promise each other.
type StateMachine interface {
	// Open recovers the newest durable checkpoint. If the state machine was never formatted, or its
	// checkpoint is damaged, Open returns an error. It must not begin with an empty state instead.
	//
	// If the files belong to another kind of state machine, the error should wrap wal.ErrForeign. The
	// node then stops and changes nothing. After other errors, it may give up the replica and ask the
	// group for a new one.
	Open(done func(Checkpoint, error))

	// Apply applies one committed command.
	Apply(e Entry) Result

	// Checkpoint makes the state after the last applied entry durable, together with meta. If
	// the disk is full, the error is env.ErrNoSpace and nothing has changed. Checkpoint may
	// then be called again.
	Checkpoint(meta []byte, done func(Checkpoint, error))

	// Snapshot describes the newest durable checkpoint, so that other nodes can fetch its files.
	Snapshot() (Manifest, error)

	// Restore replaces the whole state by that of the snapshot. All files must be fetched, verified
	// and synced before the state changes, and the change must be atomic. If the Source is a Giver,
	// the files are already on this disk, and Restore can move them instead of copying them. A
	// state machine that implements Keeper may already have some of the files, and need not get
	// these from the Source.
	Restore(m Manifest, from Source, done func(Checkpoint, error))

	// Fingerprint returns a digest of the state after the last applied entry. Equal states must
	// have equal fingerprints on all replicas.
	Fingerprint() uint64

	// Close releases all files. Reads that are under way then fail, and so do later calls of
	// ReadAt. After Close, the engine calls no method except ReadAt.
	Close()
}

// Borrower is implemented by state machines that keep no reference to an entry's data after Apply
// has returned. The engine may then reuse the memory of the data. A Go type that embeds such a
// state machine also gets the method Borrows, so it must keep the same promise.
type Borrower interface {
	// Borrows does nothing. A state machine that has this method promises to keep no reference to
	// an entry's data after Apply has returned.
	Borrows()
}

// Formatter is implemented by state machines that need to prepare the disk before the first
// Open.
type Formatter interface {
	// Format makes a durable checkpoint of the empty state. The checkpoint has the index 0, and
	// contains meta (see Checkpoint.Meta).
	Format(meta []byte, done func(error))
}

// Exporter is implemented by state machines that can send their whole state to nodes without a replica
// (see engine.Node.FetchState).
type Exporter interface {
	// Export passes the state after the last applied entry to `done`, encoded as Result.Data. It calls
	// `done` once, immediately or later, unless the state machine is closed.
	Export(done func(Result))
}
