// Package wal is the log of one partition: the committed record batches, the settings, and the
// table of idempotent producers. It is a machine.StateMachine. When a committed entry is applied,
// the log appends the entry's batch to the active segment, and writes the offset and the term
// (Kafka's leader epoch) into the batch.
//
// # A guided tour
//
// command.go defines what an entry can contain; apply.go and trim.go execute it. retention.go
// computes from the retention settings where the log should begin. Package producer has the table
// of idempotent producers, in which apply.go looks for repeated batches. producers.go gives that table
// the leader's time, and says when it needs it again. transactions.go executes the
// batches and markers of transactions, and aborted.go tells readers which batches they must skip.
//
// New bytes go to the tail, the end of the log in memory (tail.go). The tail consists of chunks,
// which are also the write buffers: a full chunk is written to the segment's file (file.go), or
// waits if the disk is full (waiting.go). read.go serves readers from the tail, or from segments
// through their sparse indexes (index.go, index_bases.go). times.go finds records by their timestamps.
//
// compaction.go decides when old records of a key are removed. compaction_job.go writes new segments
// without these records, and swap.go puts the new segments in place of the old ones. unfinished.go
// is for checkpoints that are made before the new segments are on the disk.
//
// compare.go has the digest by which replicas are compared, and checks that a snapshot continues the log.
//
// checkpoint.go makes the state durable and open.go restores it. Package checkpoints defines in
// which order the files of a checkpoint are written, read and removed. snapshot.go, reuse.go and
// restore.go transfer a whole log to another replica. damage.go lists and repairs damaged files,
// scrub.go looks for them, and repair_marks.go has an unfinished repair repeated. read_around.go and
// read_around_compacted.go read what is intact in a segment that cannot be repaired. valid.go has the
// invariants. leftover.go starts an empty log if the checkpoint is lost, and keeps
// the old segments for reuse. If no other copy is left, rebuild.go makes a log of them, and give_up.go
// opens a log that lacks files. inspect.go verifies single files without opening a log. alone.go,
// salvage.go and mend.go are for the logs of unreplicated partitions, which have no journal (package direct).
// pool.go limits the open files of all logs of a node, and tails.go limits their memory. remove.go
// removes the files of segments that are no longer needed.
//
// # Promises
//
// The name behind a promise is the oracle of the simulator that checks it, see docs/reference/oracles.md.
// Unit tests check the others.
//
//   - Everything that determines the bytes of a segment is replicated: the batches, their order,
//     their terms, and the settings, which only a command changes. So replicas have equal bytes in
//     the segments that they share, and equal indexes. The log start offset and the producer table
//     are replicated too. [replicas-equal]
//   - If an idempotent producer sends a batch again, the log still has it only once. The second
//     entry returns the base offset of the first, also after a trim or a restore. Neither a
//     repeated nor a rejected batch consumes offsets. [log-state]
//   - An entry that is not a valid batch or command is rejected with the same error on all
//     replicas. [state-machine-safety]
//   - A checkpoint survives a power loss once its completion was reported. Its record is written
//     only when its segments, and their names, are durable. [recovered-state]
//   - Open never returns to an older checkpoint (for one exception, see the known gaps), and never
//     starts with an empty log. If both files of the newest checkpoint are lost, it fails with
//     [ErrDamaged]. Only Reformat replaces such a log by an empty one, and the replica must then
//     get a new id. [recovered-state]
//   - A file is removed only when no durable checkpoint names it. On a full disk, the log may
//     overwrite the durable checkpoint in place with one that omits trimmed segments. Their files
//     can then be removed (shed.go). [convergence]
//   - Open discards batches that were applied after the checkpoint. The engine applies the same
//     entries again, which gives the same bytes. A log without a journal reads these batches from
//     its segments instead (Salvage). [replicas-equal]
//   - A reader gets either consecutive applied batches or an error. There is never a gap, except
//     for records that compaction has removed. [log-answers]
//   - Compaction keeps the newest record of each key, and the order, offsets and timestamps of the
//     records that it keeps. A tombstone stays as long as an older record of its key does.
//     [compaction]
//   - Below [Log.StableOffset], every transaction has its marker. [Log.ReadCommitted] lists each aborted
//     transaction that has a batch in its result, also after a restart, a trim, an install or a
//     compaction. [read-committed]
//   - A batch of a transaction is appended only while the transaction is open or with a valid permit,
//     and a marker only if it ends a transaction. [log-state]
//   - Compaction stops before the first open transaction. It removes markers and aborted batches, and an
//     aborted record replaces no other. [read-committed]
//   - It is always known which file is damaged. Each batch has a checksum, an offset and a term.
//     The checkpoint and the index of a segment have the checksum of the whole segment. Each
//     checkpoint has a checksum and an id. These checks also find stale bytes and writes that went
//     to the wrong place. A damaged segment affects only reads of its own records ([DamageError]),
//     and committed reads of the transactions that it aborts.
//     Repair replaces it with a copy from any replica, if the copy has the right checksum. Assemble
//     makes such a copy from several damaged ones. Damaged indexes are built again from their
//     segments. Each checkpoint has two files of equal bytes, so a damaged one can be written
//     again. [damage-repaired]
//   - A full disk is not a failure. Bytes wait in memory, and a new checkpoint fails with
//     env.ErrNoSpace while the last one stays valid. After any other failed write, and after any
//     failed sync, the log stops. Readers then get ErrStopped, as they do from a closed log.
//     [crash]
//   - A file that the log still needs is not closed while it has unsynced writes, because a later
//     error of the disk would go unnoticed. The only exception is Close. A closed log changes no
//     file, so another Log may open the same directory. [durability]
//   - A search by timestamp finds the first record that is not older, and the search for the
//     largest timestamp the first record that has it. TermEnd and EpochAt are right for each term.
//     [log-answers]
//   - Records are deleted only if a client, their age or the size of the log demands it.
//     [retention]
//   - A compaction, a deletion or a checkpoint that could not be completed is tried again, so none
//     of them is stuck for good. [background-jobs]
//
// # Delayed writes
//
// New bytes stay in the tail until a chunk of it is full, the segment ends, or a checkpoint needs
// them on the disk. A crash loses no entry, because the journal has made all of them durable. The
// journal's sync is therefore the only I/O that a produce request waits for.
//
// A read also returns bytes whose write is still under way, because the disk carries out the
// operations on one file in order. Bytes that wait for space on the disk are copied from memory
// into the result of the read.
//
// # Steps and crashes
//
// Each of these procedures has one deciding step. If the process crashes before this step, the old
// state remains valid. If it crashes later, the new state is valid. The next Open removes the files
// that belong only to the other state.
//
//	checkpoint  Sync the segments, write the indexes, sync the directory. Commit the
//	            record (package checkpoints). Remove the trimmed segments, and then the
//	            older record.
//	            Deciding step: the first rename of the record.
//	trim        Apply it in memory. The next checkpoint leaves the segments out, and
//	            their files are removed.
//	            Deciding step: as in a checkpoint.
//	shed        If the disk is too full for that next checkpoint: overwrite the copy of the
//	            newest record with one that leaves the trimmed segments out, and sync it.
//	            Do the same with the record itself. Remove the segments.
//	            Deciding step: the first sync. One of the two files is whole at any time. If
//	            both are whole and differ, the one with fewer segments counts.
//	compact     Write new segments from the old ones, and sync them. A command in the log, the
//	            swap, replaces the old segments by the new ones. The next checkpoint names the new
//	            ones, and then the old ones are removed. A replica may apply the swap before it has
//	            written its own new segments. Until they are on its disk, its checkpoints name the
//	            old segments and contain the swap.
//	            Deciding step: as in a checkpoint.
//	install     Replace the log by a snapshot. Sync the segments that are equal in the
//	            snapshot, and keep them. Replace equal leftover segments by synced copies.
//	            Rename or copy the snapshot's other segments to file names with a new
//	            generation (see Files). Sync the directory. Commit the record, flagged as
//	            installed. Remove the files that only the old log used. The removal of
//	            its segments goes on after Restore has ended.
//	            Deciding step: as in a checkpoint.
//	repair      Rename the good file over the damaged one and sync the directory. If the
//	            segment is active or has grown since, overwrite its bytes instead and sync.
//	            Deciding step: the rename. A crash during an overwrite adds no damage,
//	            because the undamaged bytes do not change.
//	reformat    Begin an empty log, because the checkpoint is lost. Write the list of leftover
//	            segments, sync it, rename it, sync the directory. Commit a record at index 0.
//	            Remove the damaged records.
//	            Deciding step: as in a checkpoint.
//
// # Files
//
// All files are in Config.Dir. Ids and generations are hexadecimal, integers are little-endian.
// Names that begin with "stage." belong to package ship.
//
//	%020d.log          segment, by base offset: whole record batches, nothing else
//	%020d.index        index of a segment; the active segment's index ends at the last checkpoint
//	checkpoint-%016x   checkpoint record, by its id
//	checkpoint-%016x.b copy of it, see package checkpoints
//	seeds              list of leftover segments: those of a log that has lost its checkpoint. A
//	                   snapshot can reuse them (Reformat)
//	repairing-%020d    an empty file beside a segment that is being repaired
//	*.tmp              a file that is being written
//
// If the generation of a segment is not 0, the names of the segment and its index also end in
// ".%08x", which is the generation. Each snapshot that is installed begins a new generation, so its
// files never replace files that the log still uses. Segments that the snapshot shares with the log
// keep their generation. Compacted segments have generations from 80000000 (hexadecimal) on.
//
// Checkpoint record:
//
//	offset  bytes  field
//	     0      4  magic "LWCP"
//	     4      4  format version: 4, or 5 if the log has a state of compaction, or 6 if this state
//	               has a plan of version 2, or 7 once the log has applied a batch or a marker of a
//	               transaction
//	     8      4  length of the record; the file may end in zeros
//	    12      4  CRC32C of everything else
//	    16      8  checkpoint id
//	    24      8  applied index
//	    32      8  its term
//	    40      8  log start offset
//	    48      8  log end offset
//	    56      8  digest of the headers of all batches so far; each header holds the
//	               checksum of its records
//	    64     56  settings: segment bytes, index interval bytes, max batch bytes,
//	               retention bytes, retention ms, producers, producer expiry ms (8 each)
//	   120      4  generation of segments that begin after the checkpoint
//	   124      4  number of segments
//	   128      4  number of terms
//	   132      4  length of the producer table
//	   136      4  length of meta
//	   140      4  flags; bit 0: the checkpoint was installed from a snapshot
//	   144      8  replica id, 0 if it is not known
//	   152      8  position of the last batch that the active segment's index lists
//	   160     16  reserved, 0
//	   176    104  not in version 4: the state of compaction, 13 numbers of 8 bytes in the order
//	               of compaction.words (compaction_record.go)
//	   280      8  not in version 4: length of the unfinished swaps, whose new segments are not on the
//	               disk yet
//	     -      -  per unfinished swap: base offset of the first old segment, the 7 numbers of its
//	               plan (8 bytes each), the command of the swap
//	     -     48  per segment: base offset, end offset, length, index interval (bit 62: the
//	               segment is compacted), largest timestamp in ms (8 each), CRC32C (4),
//	               generation (4); the last one is the active segment
//	            8  in version 7, after each segment: 1 plus the lowest offset that its markers
//	               abort; 0 if they abort nothing, or if the segment is compacted
//	           16  per term that has a batch in a segment: term, offset of its
//	               first record
//	            -  producer table, see package producer
//	            -  meta: the in-sync set and the members of the group (package replica)
//
// Magic and version have the same place in every version of every file. If a checkpoint record has
// another version, Open fails with ErrVersion and changes nothing. Versions below 4 are refused
// too, because their records have no producer table. Each replica would begin an empty table at its
// own checkpoint, so the tables of the replicas would differ.
//
// The body of a snapshot's manifest is a checkpoint record in which generations, flags and replica
// id are 0. Apart from the checkpoint id and from unfinished swaps it is equal on all replicas.
//
// Index file:
//
//	offset  bytes  field
//	     0      4  magic "LWIX"
//	     4      4  format version: 2; 3 if it lists aborted transactions; 4 for a compacted segment
//	     8      8  base offset
//	    16      8  length of the segment
//	    24      8  index interval
//	    32      4  CRC32C of the segment
//	    36      4  number of entries
//	    40      4  number of aborted transactions
//	    44      4  CRC32C of everything else
//	    48     16  per entry: base offset of a batch, its position
//	     -     24  per abort marker in the segment: producer id, first offset of the transaction,
//	               offset of the marker; compacted segments list none
//	     -      4  in version 4, per entry: CRC32C of the base offsets of the batches up to the next entry
//
// File "seeds", the list of leftover segments:
//
//	offset  bytes  field
//	     0      4  magic "LWSD"
//	     4      4  format version, 1
//	     8      4  number of segments
//	    12      4  CRC32C of everything else
//	    16     24  per segment: base offset (8), length (8), generation (4), reserved (4)
//
// Command, as an entry's data:
//
//	offset  bytes  field
//	     0      1  kind: 1 batch, 2 settings, 3 trim, 4 seal, 5 plan, 6 swap, 7 batch of a
//	               transaction, 8 marker, 9 time; the log ignores 128 and above
//	     1      -  kind 1: one record batch, format 2
//	     1      1  kind 2: encoding version, 3
//	     2     56  kind 2: the settings as in a checkpoint record
//	     1      1  kind 3: encoding version, 1
//	     2      8  kind 3: the new log start offset
//	     1      1  kind 4: encoding version, 1. The next batch begins a new segment.
//	     1      1  kind 5: encoding version, 1 or 2. In version 2, a batch that loses records is always
//	               written without compression. In version 1, it keeps them if it would become longer.
//	     2      8  kind 5: the end offset of the last segment to compact
//	    10      8  kind 5: tombstones below this offset are removed; 2^63-1: all, even if one is
//	               the last record
//	    18      8  kind 5: the leader's time of day in ms since the Unix epoch
//	    26      8  kind 5: two numbers s and n (4 each); only keys whose hash modulo n is s are
//	               compacted
//	     1      1  kind 6: encoding version, 1
//	     2      8  kind 6: index of the entry with the plan
//	    10      1  kind 6: 1 if tombstones are left, otherwise 0
//	    11      4  kind 6: number of segments
//	    15     36  kind 6, per segment: base offset, end offset, length, largest timestamp (8 each),
//	               CRC32C (4)
//	     1     17  kind 7: a permit, see package producer; zeros if the transaction is open
//	    18      -  kind 7: one record batch
//	     1     35  kind 8: a marker, see package producer
//	     1     16  kind 9: the earliest and the latest time that it may be for the leader, in ms
//	               since the Unix epoch (8 each); zeros if it does not know
//
// Kinds 4 to 9, and version 2 of kind 5, are proposed only when all nodes of the cluster know them. So are
// plans that include the last segment or remove the last record.
//
// # Limits and known gaps
//
//   - Open reads the checkpoint and the length of each segment. For a log of 10 GiB in segments of
//     64 MiB these are 160 lengths. The content of a segment is verified when it is read, by a
//     scrub, and before a snapshot reuses it.
//   - If the index of a segment is missing or damaged, the first reader that needs it reads the
//     whole segment to build it. This is normal after an install and, for the active segment, after
//     a power loss. The same happens if a compacted segment has an index of version 2.
//   - If the base offsets in a damaged compacted segment cannot be confirmed, the batches between two
//     entries of its index are unreadable, and all its batches if the index is lost, too. One flipped
//     bit never has that effect, but a lost sector may.
//   - Rebuild keeps only one run of intact batches. It has no checksum for the base offsets in compacted
//     segments, nor for leader epochs, and checks only their order.
//   - An install reuses only segments that are equal in the snapshot. If the newest segment is
//     longer in the snapshot, its bytes are copied to a new file (Begins), so the disk holds them
//     twice until the old file is removed.
//   - The bytes that wait for a slow or full disk are limited on a leader, which refuses produce
//     requests if there are too many (Backlog). On a follower they are limited by the journal,
//     which is on the same disk.
//   - Without a pool, the log keeps the files of these segments open: those written since the last
//     checkpoint, and four more for readers. A pool limits open segments and the indexes that
//     readers load. The one or two other files of a start, checkpoint, scrub, install or repair are not counted.
//   - In two cases, Open needs space to write the newest checkpoint again: if a file of this
//     checkpoint is missing or too short, and if an older checkpoint still has files. If the disk
//     is full, Open then returns env.ErrNoSpace, and succeeds once there is space. In the first
//     case, Open also removes trimmed segments that still have files, to free space.
//   - Until Verify has read a leftover segment, only its length is known. A leftover that is longer
//     than the same segment in the snapshot is not reused.
//   - A power loss may remove the names of both files of the newest checkpoint, although they were
//     synced. If an older checkpoint still has files, or has them again because their removal was
//     not synced, Open uses that checkpoint. This takes two independent faults of the directory,
//     one for each name.
//   - Retention by time uses the timestamps of records, as Kafka does. Earlier releases did not
//     check the largest timestamp that a client wrote into the header of a batch. If all batches of
//     a segment have -1 or 0 there, retention uses the timestamp of the next segment that has one.
//     If no later segment has one, the age counts from the time at which TrimPoint first needed it.
//     Any other wrong timestamp in an old segment is not noticed.
//   - The index for searches by timestamp (times.go) exists only in memory. After a restart, the
//     first search in a segment reads up to the whole segment. Earlier releases stored the largest
//     timestamp of some batches as -1 or 0. Searches do not find the records of these batches.
//   - A compaction reads all sealed segments twice, and writes them once. The disk needs room for
//     both versions until the next checkpoint. On a full disk the compaction fails, and is tried
//     again later.
//   - If compaction removes only some records of a compressed batch, the others are no longer
//     compressed, so the log may grow. If they need more than Settings.MaxBatchBytes or
//     Settings.SegmentBytes, they are divided into several batches. But a single record may need
//     more than that.
//   - The last record that a compaction reads stays until more are compacted, even if it is a marker
//     or was aborted. But an expired tombstone leaves only a batch without records, as in Kafka.
//   - A replica that has applied a swap serves no committed reads of these offsets until it has the new
//     segments ([ErrCompacting]). This applies only to logs that have had a transaction.
//   - A committed read needs the indexes of the later segments that abort its batches. If such an index
//     is lost and its segment is damaged, the read fails until the segment is repaired.
//   - A trim does not wait for open transactions, so it may delete their first batches.
//   - A compacted log has at least eight segments if its records are as old as Settings.RetentionMs.
//     A record may therefore stay for an eighth of that time longer than in a log that is not compacted.
//   - A trim cancels a compaction. If clients delete records more often than a log can be compacted,
//     it is never compacted.
//   - The list of terms of a compacted log grows by 16 bytes with each leader that has appended
//     batches, even if these batches are gone.
//   - If only the older records of the newest segment expire, the log start offset rises, but the
//     file stays until the whole segment has expired.
//   - A full table of 262,144 producers takes 45 MB of memory. Each checkpoint record has a copy of
//     3 to 7 MB, and the newest record is in memory too.
//   - The time is due at most 24 times within Settings.ProducerExpiryMs, by the monotonic clock of
//     the leader, and not right after a start. So producers stay for up to a twelfth longer than
//     they must, and for at least an hour of a day if wall clocks jump. If every leader restarts more
//     often than hourly, only their number limits them.
//   - All replicas must accept the same batches, so the validation rules of package record are part
//     of the replicated state. If a release changes these rules, the settings must say which
//     version of them applies, so that all replicas change over at the same entry.
//   - If Format creates the log's directory and the sync of its name fails, the name may never
//     become durable. A later Format does not notice this. So package engine creates the directory
//     with env.Task.MakeDirs before it calls Format.
package wal
