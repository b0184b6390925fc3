// Package journal is a node's raft log: it stores the entries and hard states of all raft groups of
// the node in one sequence of files. The journal's sync is the only sync that a produce request to
// a replicated partition waits for.
//
// # Terms
//
//	record     a change of one group, such as new entries and a new hard state. It is not a
//	           record of Kafka
//	batch      what one write adds to a file: records of any number of groups
//	head       the batch at the beginning of a file, with the state of every group
//	watermark  the position up to which the journal was durable when a batch was written
//	seal       a batch without entries. Its watermark covers everything before it
//	witness    a small file outside the journal's directory. It names the newest journal file,
//	           so that Open detects if that file is missing
//	mark       how far a process has durably written the journal. Other nodes remember it
//	history    where the journal's earlier processes have ended. A journal that was restored
//	           from a snapshot has a history that lacks later marks
//	slot       the room for one file of Config.FileBytes within the journal's limit
//	purge      erasing everything that was written before some time, except entries that are not applied
//	stale      a file that may hold bytes which the running purge has to erase
//	fenced     a replica that may have lost an entry or a vote. It must not take part in
//	           its group until it is replaced
//	unread     fenced only until the process ends, because the disk could not read some
//	           bytes. They may be readable later
//	blank      a group of which the journal knows no replica on this disk. Either there was none,
//	           or the journal has lost the record of it
//	adopt      to start a new replica in place of a fenced one, or for a blank group
//	life       a period in the history of a disk. The first life begins when the disk is
//	           formatted. A new life begins whenever the disk may have lost the list of its
//	           groups. In one life, a group gets a replica only once, except by adoption
//
// # Files of this package
//
// Writing:
//
//	journal.go     Journal and its calls: Append, Checkpointed, Retain, Close
//	phase.go       what the journal is doing, and which changes of its phase are valid
//	queue.go       appends that wait to be written, and the share of each group
//	writer.go      builds batches from the queue: one write and one sync for all groups
//	deferred.go    commit indexes and checkpoints, which wait for the next batch
//	seal.go        the empty batch that is written when the journal is idle
//	account.go     counts the bytes of all files, and holds slots back
//	admit.go       decides which appends are admitted
//	next_file.go   decides when a file begins
//	roll.go        continues in the next file
//	spares.go      keeps the next files ready, and decides how many
//	spares_files.go
//	               creates, recycles and removes these files
//	spares_long.go prepares a file of several slots for a long move
//	spares_take.go chooses the spare that becomes the next file, and waits for one
//	refusals.go    gives up spares if a full disk refuses a rename or an overwrite
//	move.go        copies entries into the next file, so that older files can be released
//	move_reset.go  does the same for a waiting Restart or Fence
//	reclaim.go     decides which files are kept
//	purge.go       erases old entries from all files after a deletion
//	purge_room.go  keeps a purge from filling the disk
//	replace.go     Restart, Adopt and Fence: a snapshot replaces the log, a new replica
//	               replaces one that lost data, a replica is fenced
//	regroup.go     adds and removes groups
//	group.go       the state of one group after the records written so far
//	file.go        an open file of the journal, and how files are named
//	valid.go       the invariants
//
// Recovery:
//
//	format.go      Format: creates an empty journal
//	recover.go     Open: its steps, and what it reports
//	recover_files.go
//	               finds and opens the files, and reads their heads
//	recover_continue.go
//	               chooses the file in which the journal continues, and begins a new one
//	resume.go      continues in the newest file instead, which needs no room
//	rebuild.go     rebuilds the state of each group from the records
//	reader.go      reads a file in large pieces, and remembers unreadable sectors
//	scan.go        finds batches, and the readable parts of damaged ones
//	unreadable_tail.go
//	               handles bytes at the end of the journal that the disk cannot read
//	fence.go       fences groups whose data is damaged or cannot be read
//	firstwrite.go  the first write of a file: its head, and records copied into it
//	witness.go     the file outside the directory that shows whether a journal file is missing
//	history.go     marks, and the history of the journal's processes
//
// Reading, in memory and from the files:
//
//	view.go        View, the log as raft sees it
//	window.go      the newest entries of a group, in memory
//	terms.go       the term of every entry of a group, in memory
//	readback.go    reads older entries in the background
//	memory.go      the memory budget of all groups
//	scrub.go       looks for damage while the journal runs
//	repair.go      releases damaged files
//	inspect.go     describes a file for people
//
// config.go, errors.go and stats.go hold what their names say. The on-disk format is implemented by
// batch.go, directory.go, head.go, record.go, checksum.go and witness.go.
//
// # Format
//
// This is version 3. Numbers are little endian. The tables list the offset and the length of each
// field, in bytes.
//
//	journal/j-SEQ     a journal file; SEQ is its sequence number in 16 hex digits.
//	                  It holds two copies of its head, then batches
//	journal/spare-N   a file that is not in use: zeros, or the content of a recycled file
//	journal.witness   two slots of 512 bytes, outside the directory
//
// Each batch is written with a single write. It begins and ends on a sector boundary (512 bytes),
// so no write changes a sector that holds durable bytes.
//
//	batch     offset       bytes
//	          0            96     header
//	          96           16*n   directory: one row for each of the n records
//	          96+16*n      4      checksum of the directory
//	          100+16*n     ...    records
//	                       ...    zeros
//	          end-32-16*n  16*n   the directory again
//	          end-32       32     trailer
//
//	header    0   4  magic "LKJB"
//	          4   2  version
//	          6   1  kind: 1 head, 2 data, 3 seal
//	          7   1  copy of the head: 0 or 1
//	          8   8  cluster
//	          16  8  node
//	          24  8  incarnation of the file, a random number
//	          32  8  sequence number of the file
//	          40  8  offset of the batch
//	          48  4  length of the batch
//	          52  4  number of records, or of groups in a head
//	          56  4  length of the body, which is the records or the content of a head
//	          60  4  checksum of the body; heads only
//	          64  8  watermark: sequence number of a file
//	          72  8  watermark: offset in that file
//	          80  8  disk
//	          88  4  number of the process that has resumed the file, or zero
//	          92  4  checksum of the header
//
//	row of a  0   8  group
//	directory 8   4  offset of the record in the batch
//	          12  4  length of the record
//
//	trailer   0   4  magic "LKJT"
//	          4   4  number of records
//	          8   8  offset of the batch
//	          16  4  length of the batch
//	          20  8  incarnation of the file
//	          28  4  checksum of the second directory and the trailer
//
//	record    0   1  kind: 1 append, 2 checkpoint, 3 restart, 4 adopt, 5 fence
//	          1   3  zero
//	          4   4  number of entries
//	          8   8  group
//	          16  8  replica
//	          24  8  index
//	          32  8  term
//	          40  8  vote
//	          48  8  commit index
//	          56  4  length of the payload
//	          60  4  checksum of the payload
//	          64  4  zero
//	          68  4  checksum of the record's header
//	          72  ...  payload
//
// What the fields of a record mean depends on its kind:
//
//	append      term, vote, commit: the group's hard state. The payload is the entries
//	            from index on; they replace everything in the log from there
//	checkpoint  the state machine has a durable checkpoint at index. term is the term of
//	            the entry at index. The field vote holds the id of the checkpoint
//	restart     all earlier entries are void. The log continues after index, where the state
//	            machine has a checkpoint. term, vote, commit: the hard state. The payload is
//	            the term and the id of the checkpoint, 8 bytes each
//	adopt       the group continues as the new replica, after a checkpoint. index, term
//	            and vote describe the checkpoint as in a checkpoint record, and commit is
//	            equal to index. Any earlier log, hard state and fence are void
//	fence       the replica is fenced for good. The payload is the reason, as text
//
// An entry in a payload is its term (uvarint), its type (1 byte), the length of its data (uvarint)
// and its data.
//
// A head is a batch without directories and trailer. It is written twice, because no other batch
// repeats its content. The length of a copy is a power of two. Recovery therefore has to look for
// the second copy at only a few offsets. The body of a head is:
//
//	head      0   8  sequence number of the file before this one
//	          8   8  end of the valid data in that file
//	          16  8  sequence number of the oldest file that is needed
//	          24  8  durable length of this file
//	          32  8  highest group that began in this life (Journal.Born)
//	          40  8  life of the disk (Journal.Life)
//	          48  4  number of groups
//	          52  ...  one row for each group, ordered by group
//
//	row       0   8  group
//	          8   8  replica; 0 if there is none yet
//	          16  8  term
//	          24  8  vote
//	          32  8  commit index
//	          40  8  first index
//	          48  8  last index
//	          56  8  checkpoint: id
//	          64  8  checkpoint: index
//	          72  8  checkpoint: term
//	          80  1  0 serves, 1 fenced, 2 unread, 3 blank
//	          81  ...  terms of the log: the number of runs of entries with the same
//	                 term; for each run, how far its first index is above that of the run
//	                 before, and its term. Then the length of the reason of a fence, and
//	                 the reason. All numbers here are uvarints
//
// An unread row does not hold the state of its group, because the disk could not read some bytes of
// an earlier file. The group may be recovered from these bytes later. A blank row belongs to a
// group that was placed on this disk without a replica id, or whose journal was lost as a whole.
// The group is fenced until it is adopted.
//
//	witness   0   4    magic "LKJW"
//	slot      4   2    version
//	          6   2    zero
//	          8   8    counter; the slot with the higher one is valid
//	          16  8    cluster
//	          24  8    node
//	          32  8    disk
//	          40  8    sequence number of the newest file
//	          48  8    incarnation of the journal
//	          56  4    era: the number of calls of Disown
//	          60  4    sequence number of the file with which the history begins; 0 if there is none
//	          64  444  up to 27 processes, the oldest first, then zeros: the incarnation (8) and the
//	                   position at which the process ended (8). The incarnation 1 stands for all
//	                   processes before the history began
//	          508 4    checksum
//
// The upper half of a position is the sequence number of a file, the lower half a sector in it. Programs
// that know no history ignore it, and write zeros in its place.
//
// Files and processes take their numbers from one counter. A process has the number of the file that it begins. One
// that resumes a file gets the next number, which stands for the file's own in its positions.
//
// Every checksum is a CRC32C, seeded with the incarnation of the file and the offset. So it also detects
// bytes from an earlier use of the file, and bytes that were written to a wrong place.
//
// If a file has another version, Open changes nothing and returns ErrVersion. Only the checksum tells
// such a file from one whose version was changed by damage. So in a header and in a slot of the witness,
// every version must keep the checksum's method, and the places of the magic, the version, the checksum
// and the fields that seed it.
//
// # Promises
//
//   - When Append calls done, its entries, term and vote survive any power loss, and so does
//     everything that was appended to the group before. The callbacks of a group run in order.
//     After a failed write, sync, rename or directory sync, no callback of an append runs. The
//     failure is reported once, and the operation is never retried. Oracle: durability.
//   - Everything that Open reports is durable before Open returns, including the names of the
//     files. Oracle: recovered-state.
//   - After a crash, a group has the state that one of its Appends produced: the last Append that
//     called done, or a later one. If an Append needed several batches, some of its entries may be
//     missing. The commit index is at least the index of the newest checkpoint, and never covers an
//     entry that a new leader has replaced. To ensure this, the journal writes a new commit index
//     only if the entry at that index has the same term on disk as in the View, which may be ahead
//     of the disk. Oracle: stored-commit.
//   - Files that no group needs any more are released. All files together take at most MaxBytes and a
//     slot for each of Config.Spares, also during recovery. "Limits" has the exceptions. Oracles:
//     deadlines, journal-bounded.
//   - Damage is reported, except for the known gaps below. If a record that was durable is missing
//     or invalid, its group is fenced, and [Recovered].Fenced says in which file, where and why.
//     Every later Open reports the same, even after the file is gone. Other groups continue. Every
//     group is fenced in two cases: if nothing shows which group the record belonged to, and if a
//     head, a journal file or all journal files are lost. The node continues even then. Damaged
//     records that are older than the last adoption of their group do no harm: the group is not
//     fenced because of them.
//   - A fence set by [Journal.Fence] is durable with the next batch. Only Adopt ends it. Restart
//     and Adopt are durable before they call done. If the node crashes earlier, the group is either
//     in the state before the call or in the state after it.
//   - The newest head determines which groups exist. So a change of the groups needs a new file.
//     All changes that wait share one new file. In one life of a disk, Format and Regroup create a
//     replica of a group at most once; later replicas of the group come from Adopt. If a disk loses
//     a part of its journal that may have listed groups, it begins another life. So does [Journal.Renew].
//   - The journal's incarnation ([Journal.Incarnation]) grows with each Open, as long as the disk
//     still has the newest journal file or the witness. It needs the witness if that file was resumed
//     without a free sector.
//   - The history contains every mark that a process of this journal has reported, whatever crashes and
//     reported damage lie in between. If the journal was restored from a copy, it lacks the marks of
//     everything that was written after the copy (Lacks). Oracles: crash, old-copy-refused.
//   - The first index is at most one above the durable checkpoint. A follower that needs older
//     entries can therefore always be given a snapshot.
//   - After a group has ended, and after PlanPurge, its applied entries leave all files, including the
//     spares, within about eight times Config.PurgeAfter. This needs a process that lives so long, calls
//     ContinuePurge and makes the checkpoints that Laggards asks for, and a disk that has room for two spares.
//     A purge begins a file only if it has an additional spare, or if that releases another file.
//   - A full disk does not make the journal fail. Batches are written into files that have their
//     full length already. When the next file is needed, the journal waits for room and tries again
//     every 250 ms. Nothing is acknowledged meanwhile. If the disk refuses even a rename or an overwrite,
//     the journal repeats it, and removes one spare after each second of refusals to make room.
//     If there is room again for some spares, it releases old files to get the others.
//   - Open needs no room, only a disk that overwrites existing bytes: see "A start without room".
//     Oracle: start-without-room.
//   - If the disk returns an error for durable bytes, they may still be correct, so this does not
//     count as damage. If a second attempt fails too, the groups that may have records there are
//     fenced, but only until the process ends. During this time, new heads do not hold the state of
//     these groups, and every file is kept. Once the bytes can be read again, the next Open
//     recovers everything. The end of the journal is an exception, see the next section.
//   - A View never does I/O. It never gives raft a reason to panic, provided that the caller
//     reports the right index to SetApplied and has replayed all committed entries before raft
//     starts.
//
// # How recovery knows what was durable
//
// Each batch carries the watermark: the position up to which the journal was durable when the batch
// was written. Only one batch is synced at a time, so the watermark is the offset at which the
// batch itself begins. Recovery takes the highest watermark in any readable header of a file, its
// head included. An invalid batch before that position was durable once, so it is damage. An
// invalid batch after that position is a torn tail: a crash has cut it short.
//
// A new file is written and synced under the name of a spare before it gets its own name. Every
// named file therefore has a durable head. The head also says where the previous file ends.
// Everything in that file up to this position was durable, and everything after this position is
// void.
//
// If the disk cannot read a sector after the watermark, the sector may have held a batch that was
// acknowledged. Open tries to read it six times within 3.1 s. If this fails, and the readable
// sectors do not rule out such a batch, Open permanently fences every group that may have lost a
// record. The directory of that batch shows which groups have records in it. A group whose records
// can all be read is not fenced. If both directories are gone, or if another batch may follow, all
// groups are fenced (unreadable_tail.go). The fences are written into the new file after the
// records that are copied into it, and become durable together with them. If neither copy of a head
// can be read after six attempts, the records of its file are not used, and every group is fenced.
//
// The witness is synced after each new file has its name and before anything is appended to the
// file. If the witness names a file that does not exist, the file was lost, with everything that
// was acknowledged in it. The witness is in another directory than the journal. If only the witness
// is lost, it is written again.
//
// If nothing was appended to the newest file, its name may be visible but not durable, because the
// last directory sync may have failed. Open then copies all records of the newest file into a new
// file, or gives the newest file its name again. Open recycles no old file before the name of the new
// file is durable. There is one exception: if the witness names the newest file, Open may recycle the
// files that this file has released.
//
// # A start without room
//
// Open resumes the newest file if no spare can be made, if the disk refuses a rename, or if a new file would take the
// last spare and release none. It takes these steps, and syncs after each:
//
//  1. It writes the history and the new incarnation into both slots of the witness.
//  2. It writes the valid batches after the watermark again, in place and unchanged.
//  3. It overwrites the rest of the file with zeros, so that nothing is left of a torn batch.
//  4. It appends a seal with the number of the process.
//
// The file then looks as if one process had written all of it, so damage is found as in any other. A crash between
// the steps leaves the same records. The last 1/32 of each file is only used by a process that had to resume it for
// lack of room, so that its groups can elect leaders and delete records however full the journal was.
//
// Open still needs a new file, and waits for room if there is no spare, when it finds damage that fences a replica or
// hides the end of the newest file.
//
// # Limits
//
// Memory: the entries of all groups take at most WindowBytes. There are two exceptions. Entries
// that are not durable or not applied are pinned, and may exceed the limit: Pressure then reports
// true, and the caller refuses proposals. Entries that were read back for slow followers may exceed
// the limit for half a second. They take at most a quarter of WindowBytes, or 4*ReadBackBytes if
// that is more. Entries that are durable on all members of their group (Retain) leave memory
// immediately, except for the few that may have to move into the next file. A batch has at most
// MaxBatchBytes, or holds one bigger entry. A file has at most FileBytes, unless its head and one
// batch need more. The entries in the queue are pinned, and count for Pressure. Followers ask
// Congested before they add to it.
//
// Disk: the journal keeps the oldest file that some group needs, all later files, and a few unused
// files, the spares. A group needs the file with the first entry that its checkpoint does not cover.
// It needs no file if there is no such entry. If a group has only few entries that its checkpoint does
// not cover, the journal moves them into the next file and does not ask for a checkpoint (move.go).
// If the caller checkpoints every group that Laggards(n) returns, groups need at most n+2 files. A
// file that is no longer needed is released when the next file is begun. ReleaseSurplus begins that
// file at once if the journal exceeds both its needed files and RetainBytes by more than 2n files, for
// which the default MaxBytes leaves no room. More files are kept for slow followers,
// up to RetainBytes in all, until a purge releases them. The journal creates Config.Spares spares. Up to n
// released files become additional ones, so that a steady load needs no new files. Open and SaveSpace
// remove these. Further released files are removed in steps (shrink.go).
//
// If checkpoints are late, the journal grows. The caller asks Admit before it accepts entries. Records are
// refused when MaxBytes leaves room for less than two more files; these are for small appends. Appends
// that wait in the queue, and those announced by Expect, count as written. After a refusal, Laggards names
// every group that keeps a file, so that their checkpoints make room for the append.
//
// The limit does not depend on the caller, though. Each file takes its slots in the account before it is
// created, and the writer waits if it may not begin the next one. Slots are held back for the file that Open
// begins, and for the file that releases all others. That one is as long as the entries need that no
// checkpoint can cover, so uncommitted entries do not keep old files. If the journal is beyond its limit
// when it is opened, for example because the limit was lowered, it takes one more file, and shrinks with the
// next checkpoints. The caller must checkpoint, fence or end each group that Laggards names. If it does none of
// these, and the journal is on its last slot, the journal may take a further file every ten seconds. A power
// loss may bring back a removed file that a full disk had refused to empty. Open removes it again.
//
// Open creates at most one file. Normally it copies at most MaxBatchBytes into this file. If processes end
// again and again before the journal is sealed, or if a further file would take a slot that is held back,
// the copy may grow to a whole file.
//
// # Decisions
//
//   - The second directory stands at the very end of a batch, after the zeros, with a trailer. If
//     the header is lost, and with it the length of the batch, the second directory can still be
//     found backwards from the next batch.
//   - A directory lists each record, and not only the groups. If some records of a damaged batch
//     still have a correct checksum, only the groups of the other records are fenced.
//   - A head is written twice because recovery cannot do without it. The file may still have
//     batches from an earlier use, and only the head shows which incarnation is the present one.
//   - The entries and the hard state of an Append are one record, and every record of that kind
//     repeats the hard state.
//   - A changed commit index alone is not synced, even if the caller waits for done. Raft never
//     relies on it (raft.MustSync), and followers would otherwise need one more sync for each batch
//     of entries.
//   - The journal writes a seal only after it was idle for a while (Config.SealAfter). Otherwise a
//     client that waits for each response before it sends the next request would wait for a seal
//     each time.
//   - No file is kept for a group that is fenced for good. Its records are useless: a vote or an
//     acknowledged entry may be missing, so the replica never sends a message again.
//   - If the newest file has at most MaxBatchBytes of records, Open copies all of them into the new
//     file and drops the old one. Otherwise a node that crashes again and again would fill its
//     disk. Sequence numbers therefore have gaps, and each head names the file before it.
//   - If an unreadable tail may have held records of a group, the group's fence does not end when
//     the tail can be read again. By then the tail is void, because the new file says that the old
//     file ends before the tail. The alternative would be a node that does not start until it can
//     read the tail. Such a node would keep its replicas. But if the sector is lost for good, all
//     groups of the node would be down until an operator intervenes. A fenced replica, on the other
//     hand, is replaced automatically as long as the other replicas are a quorum.
//   - Open traces EventDamaged once it has checked all files. The groups that need a damaged file
//     then have to make a checkpoint. Once no group needs the file, it leaves the journal
//     (EventRepaired) and is removed, not recycled.
//   - Each head is compared with the state that results from the records before it. A difference
//     proves that a write was lost, even if all checksums are correct.
//   - EventWritten and EventPersisted are also traced for the hard states in a new file's head and
//     for copied records, with the final name of the new file. The reason is that the older files
//     with the same states and records may be removed.
//
// # Known gaps
//
//   - If the last batch is damaged and the process ends before a seal is durable, the batch is
//     taken for a torn tail.
//   - The loss of the newest file is not noticed if the witness is lost too, or if both slots of
//     the witness are damaged. The remaining journal then looks complete.
//   - The history ends after 27 starts that wrote something or resumed a file. If the witness is lost, only the
//     end of the journal at that time is known. The history forgives a torn last batch, which may be damage, and a
//     newest file whose end is damaged or cannot be read.
//   - If the newest file has grown beyond the length in its head, and then loses only what it has
//     grown by, this is taken for a torn tail.
//   - Damage that Scrub finds is not repaired in place: the file stays damaged until no group needs
//     it. If the process ends before that, the next Open fences the groups whose records are
//     damaged, even if a checkpoint covers them.
//   - An entry bigger than MaxBatchBytes, or a head bigger than a file, may make a file grow. If
//     the disk has no room for that, the journal fails. The account counts that growth, but cannot refuse it.
//   - A move needs room for two copies of the entries. If uncommitted entries take more than about a third
//     of the limit, the journal exceeds it during the move, because it might otherwise wait for ever. The
//     engine's default of PendingBytes keeps them near that third in the smallest journals, and below it in others.
//     Fewer suffice if the journal is almost full, and has lacked room for a second, or the writer lacks a file.
//   - Each start and each election appends a few sectors, which only a checkpoint releases. If the disk never gets
//     room, the last file is full after thousands of them. Open succeeds even then, but nothing is acknowledged.
//   - The zeros between the records and the end of a batch have no checksum. They are never read.
//   - Both directories of a small batch may be in the same sector. If that sector is lost, every
//     group is fenced.
//   - If the disk cannot read some bytes of a group, the node keeps up to 16 files that no other
//     group needs. After that, the group is fenced for good.
//   - Damage found by a read-back or by Replay is reported, but recorded only if the caller calls
//     Fence. The next Open finds it again as long as the file is needed.
package journal
