// Package machine is the interface between the engine and a replicated state machine, whose copies
// the engine keeps equal. The first implementation is the log of a partition (package wal).
//
// # Promises of the engine
//
//   - All methods and callbacks run on the node's event loop.
//   - Open is called first, and once. Apply is then called for each entry after Checkpoint.Index,
//     without gaps or repeats within one process. There is one exception: if a group has lost all
//     other replicas and continues with one copy (engine.TakeOver), some indexes are skipped, and
//     the next entry has no data. After a restart, entries above the checkpoint that Open returned
//     are applied again.
//   - At most one of Checkpoint and Restore runs at a time. Apply may be called while a Checkpoint
//     runs.
//
// # Promises of the state machine
//
//   - The result of Apply depends only on the state and the entry: not on a clock, on randomness or
//     on local configuration. Replicas that have applied the same entries are equal.
//   - Apply does not wait for the disk. The journal keeps the entry until a checkpoint covers it.
//   - A Checkpoint that was reported durable survives a power loss.
//   - If the disk is full, Checkpoint and Restore return env.ErrNoSpace and change nothing.
//   - The bytes that a Manifest describes never change as long as their file exists. A file may
//     grow, but the new bytes are not part of the snapshot.
//
// # Snapshots
//
// Snapshot describes the newest durable checkpoint. If the state machine implements Source, other
// nodes can fetch its files.
//
// The receiving node asks its own state machine which of the files it already has (Keeper), and
// lets the state machine verify them (Verifier). The node fetches the other files into the
// directory of the state machine, and passes a Giver with the fetched files to Restore. If the
// state machine has a shorter version of a file that has grown, only the rest of that file is
// fetched (Beginner). A state machine need not implement any of these interfaces. If it implements
// none of them, the node fetches all files in full. Restore may also copy the fetched files instead
// of moving them.
//
// After Restore, the checkpoint has Installed set until the state machine makes its next
// checkpoint. If a node starts with an installed checkpoint, and its journal has no record of the
// snapshot, a crash has interrupted the installation. The node then completes the installation in
// the journal.
//
// # Comparison
//
// If a state machine implements Comparer, the engine checks continually that its replicas are equal.
//
// # Other goroutines
//
// A state machine that lets other goroutines read or save its state implements Sharer. Its commands then wait
// for them, and the event loop does not.
//
// # Limits
//
// The data of an entry is at most as long as the engine's message limit. Results stay in memory
// until the proposer has its answer.
package machine
