// Package memstate turns a state in memory into a replicated state machine. The user writes a
// [State], which has four methods and knows nothing of disks, crashes and snapshots. The result is
// a machine.StateMachine for engine.Config.NewMachine.
//
// # A guided tour
//
//	state.go            the interface that the user implements
//	machine.go          applies entries to the state
//	open.go, format.go  the other steps of machine.StateMachine, together with checkpoint.go,
//	                    snapshot.go and restore.go
//	store.go            keeps the checkpoints of one directory (package checkpoints)
//	record.go           the format of a checkpoint
//	stream.go, large.go writes a large state piece by piece, and does not keep its encoding
//	scrub.go            looks for damage
//	keeper.go           other methods with which a node checks and repairs files (see engine.Keeper)
//	export.go           sends the state to nodes without a replica
//	digest.go           sums up the state, so that replicas can be compared
//	inspect.go          verifies a single file without a Machine
//
// The package's example is a complete state machine.
//
// # Promises
//
//   - A checkpoint that was reported survives a power loss. It has two files with the same bytes.
//     If one of them is damaged or missing, Open or a scrub writes it again.
//   - Open never returns to an older checkpoint, and never starts with an empty state. If both
//     files of the newest checkpoint are damaged, it fails with [ErrDamaged], even if an older
//     checkpoint is good. The older one lacks entries that the replica has acknowledged. Only
//     Reformat starts with an empty state, and the replica must then get a new id.
//   - After Open, the State is the one that the newest checkpoint contains. The engine applies the
//     later entries again, with the same results if the State follows its rules.
//   - Open and Restore replace the State as a whole, by a new one that has loaded the checkpoint.
//     If State.Load returns an error, nothing changes.
//   - A full disk is not a failure: a checkpoint or a restore returns env.ErrNoSpace, and the last
//     checkpoint stays valid. NoSpace is true until there is space again, which the Machine checks
//     at intervals. After any other failed write, and after any failed sync, the Machine stops.
//   - A closed Machine changes no file, so another Machine may open the same directory.
//
// The rules for the user's part are at [State].
//
// # Steps and crashes
//
// Each procedure has one deciding step. If the process crashes before this step, the old state
// remains valid. If it crashes later, the new state is valid. The next Open removes the files that
// belong only to the state that is not valid.
//
//	checkpoint  Commit the record (package checkpoints) and remove older ones.
//	            Decides: the first rename of the record.
//	open        If the newest checkpoint may not be durable, commit it again under the next
//	            id before it is reported.
//	install     Fetch, verify and load the state, then commit it as in a checkpoint, flagged as
//	            installed.
//	scrub       Write a damaged file of the newest checkpoint again.
//	format      Sync the parent directories, then commit an empty state at index 0. If there is a
//	            checkpoint already, commit it again under the next id.
//	reformat    The same as format, with an id larger than all earlier ones.
//
// # Files
//
// All files are in Config.Dir. Ids are hexadecimal. Names that begin with "stage." belong to
// package ship.
//
//	checkpoint-%016x.state    checkpoint record, by its id
//	checkpoint-%016x.state.b  copy of it
//	*.tmp                     one of these two files while it is being written
//
// A record, integers little-endian:
//
//	offset  bytes  field
//	     0      4  magic "LMST"
//	     4      4  format version, 1
//	     8      4  CRC32C of everything else
//	    12      4  flags; bit 0: the checkpoint was installed from a snapshot
//	    16      8  length of the record
//	    24      8  checkpoint id
//	    32      8  applied index
//	    40      8  its term
//	    48      8  length of the state
//	    56      4  length of meta
//	    60      4  reserved, 0
//	    64      -  meta, which belongs to the engine
//	     -      -  the state, as State.Save wrote it
//
// Magic, version and checksum have the same place in every version. If a record has another
// version, Open fails with [ErrVersion] and changes nothing, because only a program that knows that
// version can use the record. A record with a wrong checksum is damaged, whatever its version field says.
//
// # Snapshots
//
// A manifest has one file, whose bytes are the state. The file's name is at-%016x, with the index
// of the checkpoint. The manifest's field Checkpoint contains meta. The manifest's body has 8
// bytes: magic "LMSM" and version 1.
//
// Equal states have equal bytes, so any replica with a checkpoint at the same index can send the
// same file. The file is read in pieces, from memory. A newer checkpoint may replace a state while
// another replica is reading it. The old state then stays in memory until 30 s after the last read,
// so a transfer may take longer than the time between two checkpoints. At most 2 old states are
// kept.
//
// A replica that needs a snapshot never has the snapshot's file already, because its own state is
// older. So the Machine does not implement machine.Keeper and machine.Verifier, with which a state
// machine uses its own files instead of fetching them. Restore reads the received file and writes a
// checkpoint record. It cannot just rename the file, because the record contains more than the
// file.
//
// # Streamed states
//
// With Config.Stream, a state is saved and loaded in the background. If its encoding is larger than
// Config.KeptBytes, it goes to both files piece by piece, and the header is written last. The files are
// the same as otherwise, but only header and meta stay in memory. A scrub compares checksums, and repairs
// one file from the other. If both are damaged, the engine makes a new checkpoint. When another replica
// begins to read the state, it is read from a file, and stays in memory until 30 s after the last read.
//
// # Limits
//
// The first and the third do not apply to streamed states.
//
//   - Memory: the state, and the encoding of the newest checkpoint, which scrubs and other replicas
//     read. During a checkpoint or a restore there is one more encoding. Older encodings that other
//     replicas are reading also stay in memory.
//   - Disk: two copies of the encoding, and four during a checkpoint.
//   - State.Save and the checksum run on the event loop, at about 2 GB/s. A state of 64 MiB stops
//     the node for about 30 ms at each checkpoint. A larger state should be a [Snapshotter], which a
//     live node encodes on another goroutine (Config.Background).
//   - Each checkpoint writes the whole state. Between two checkpoints the engine applies
//     Config.CheckpointBytes of entries.
//
// # Known gaps
//
//   - A power loss may remove both names of the newest checkpoint, although they were synced. This
//     takes two independent faults of the directory, one for each name. If the older checkpoint is
//     still on the disk then, Open uses it. Otherwise Open returns ErrNotFormatted. In both cases
//     the engine replaces the replica, because its journal names a newer checkpoint.
//   - If the disk is full and the newest checkpoint may not be durable, Open returns
//     env.ErrNoSpace. Open succeeds once there is space.
//   - The engine knows only the errors of package wal, so the errors of this package wrap them.
package memstate
