// Package direct is the log of a partition that is not replicated: one copy on one disk, without
// Raft and without the journal. A batch is written to a segment, and is acknowledged after the next
// sync of that segment.
//
// # A guided tour
//
// Package wal manages the files of the log. It can read, trim and scrub the log, and keeps its
// indexes. With wal.Config.Alone it works without a journal. This package adds:
//
//	direct.go      the type Log and its short methods
//	produce.go     collects batches while a sync runs, so that the next sync covers all of them
//	               (group commit)
//	note.go        writes notes into the file "durable". A note has the offset up to which the log
//	               is durable (the durable end)
//	open.go        recovers the log
//	checkpoint.go  decides when to make a checkpoint
//	time.go        gives the log the time by which its producers expire
//	read.go        limits reads to durable records
//	trace.go       reports events
//	inspect.go     reads files without a log
//
// # Promises
//
//   - An acknowledged batch survives a crash and a power loss. Records that are not durable are
//     neither acknowledged nor readable.
//   - If records below the durable end of the last note cannot be read after a restart, they are
//     damaged, and no other copy exists. Open then fails with a *wal.LostError that has their
//     offsets, and changes nothing on the disk.
//   - Undamaged batches after the durable end of the last note may exist only in the page cache.
//     Open writes these batches again and syncs them before it serves any record. Then it removes
//     everything after them, so that a stale batch can never follow a new one.
//   - A trim that was acknowledged survives a crash. Until the trim is durable, StartOffset does
//     not change, and the old records can be read. If the disk has no space for a trim, the trim
//     first removes whole segments that the last checkpoint names, and then uses their space.
//     That raises StartOffset durably, even if the trim then fails. If there are no such segments,
//     the trim changes nothing.
//   - If an idempotent producer sends a batch again, the log still has it only once (package
//     producer). This also holds after a restart: the checkpoint has the producer table, and
//     recovery adds the later batches to the table. If a crash loses a batch, the batch is missing
//     from the log and from the table. A repeated batch is acknowledged when its first copy is
//     durable.
//   - Once the log has been told the time, no recovery makes producers expire by the timestamps of
//     records: the next batch waits for a checkpoint that says so. A crash may undo later calls of Tell.
//     Producers are then remembered for longer.
//   - On a full disk, new batches are refused before anything is written. A batch that was accepted
//     earlier and is not durable yet is answered with ErrNoSpace and an unknown outcome. It waits
//     in memory, and is written when there is space. A repeated batch is acknowledged even on a full
//     disk if its first copy is durable.
//   - After a failed sync or a failed write, the node stops. The log does not try the operation
//     again.
//
// # What is durable where
//
// The log's checkpoint (package wal) describes the log at the time of the checkpoint. A checkpoint
// is made after each CheckpointBytes, at a trim, and at a clean close. The batches after the
// checkpoint are recovered from the segments, by their checksums and offsets. The last note, in the
// file "durable", says up to which offset these batches must be undamaged. A note is written when
// the log has been idle for NoteAfter, when a segment has begun, and after each NoteBytes. No
// produce request waits for a note. The file has two slots that are written in turn, so after a
// torn write the previous note is still there.
//
//	produce   Write the bytes, and zeros after them; fdatasync; sync the names of new segments;
//	          acknowledge. When a segment is sealed, the zeros are cut off. The next fdatasync makes
//	          the new length durable.
//	note      Write the older slot and sync it. After the sync, the new note counts.
//	recovery  Read the checkpoint and the batches after it. If the name of a segment may not be
//	          durable, write the segment to a new file. Append the batches again, remove what
//	          follows, cut the file, sync everything, and write a note. A crash at any point leaves
//	          the same batches.
//
// # Files
//
// The directory has the files of package wal and one named "durable", of 8192 bytes. Its slots are
// at 0 and 4096. Integers are little-endian:
//
//	offset  bytes  field
//	     0      4  magic "LKDE"
//	     4      4  format version, 1
//	     8      8  counter; the valid slot with the larger counter is the current one
//	    16      8  durable end, an offset
//	    24      4  CRC32C of the fields before
//
// The bytes between and after the slots are zeros and have no meaning. Magic, version and CRC32C
// have the same place in every format version. If a slot has a correct checksum but an unknown
// version, Open fails with wal.ErrVersion and changes nothing.
//
// # Limits and known gaps
//
//   - Records that were acknowledged after the last note may be lost if they are damaged: the next
//     start takes the damage for a torn write, and drops the records. At most NoteBytes of records
//     are at risk, because a note is written after each NoteBytes, and when the log is idle. The
//     journal has the same gap in its last batch.
//   - The same happens if the newest slot of the file "durable" is damaged, because the older slot
//     has an older durable end. If both slots are damaged, the log does not open.
//   - A damaged batch below the checkpoint affects only reads of its records. The first read that
//     finds the damage may fail, even if it began at undamaged batches. If a segment is missing or
//     too short, the log does not open until Mend has accepted the loss.
//   - After the checkpoint, or if that is lost, Mend cuts a segment at damage that hides where the
//     next batch begins, such as a lost sector. It does not help if the disk fails to read a file.
//   - On a completely full disk, a trim does not remove segments that began after the last
//     checkpoint.
//   - The leader epoch is always 0.
package direct
