// Package ship transfers files of state machines between nodes: the files of a snapshot to the
// follower that needs it, and single files to replace damaged copies. It stages the files in the
// state machine's directory. The state machine can then install them by renaming them.
//
// # Reading order
//
//	ship.go               the functions that a node calls
//	manifest.go, ref.go   the description of a snapshot
//	serve.go              sends files
//	download.go           receives one file
//	download_sources.go   chooses the node that a download asks
//	transfer.go           receives a whole snapshot, or the file of a repair
//	fetch_files.go        receives several files at once
//	assemble.go           puts a file together from damaged copies
//	part.go, progress.go  incomplete files, which survive a crash
//	registry.go           which files were verified
//	staged.go             the result of a transfer
//	budget.go             limits the bytes per second
//	unthrottle.go         lifts these limits, and repeats requests early, while commits wait
//	room.go               whether a snapshot fits on the disk, and how far it has come
//	valid.go              the invariants of a transfer
//	inspect.go            reads manifests and progress files for people
//
// # Protocol
//
// The manifest of a snapshot lists its files, with their lengths and checksums. The leader calls
// Offer with the manifest of its newest durable checkpoint. Offer returns a Ref, which identifies
// the manifest by its length, checksum, index and term. The leader puts the Ref into raft's
// snapshot message, and the follower calls Stage with it. Stage first requests the manifest from
// the leader, and then the files. If the leader does not deliver a file, Stage requests it from the
// other members, in the order of their node ids. Members whose nodes were silent lately come last.
// The requests and answers are the messages fetch and chunk of package wire:
//
//	fetch  group, id, file name, length and checksum of the whole file, offset, count;
//	       for a manifest also index and term
//	chunk  group, id, code, file name, offset, data, checksum of (file name, offset, data)
//
// A fetch with an empty file name requests the manifest. Only the node that called Offer has the
// manifest. It answers such requests until Withdraw is called. The length, checksum, index and term
// in the request must be those of the Ref.
//
// The files of a snapshot either never change or only grow. So a node can serve any part of a file
// that it has, even if its copy is longer than the requested version. The serving node keeps no
// state about the nodes that fetch from it. After a crash of either side, or if a message is lost,
// repeated or reordered, the fetching node requests the piece again.
//
//	answer     what the fetching node does
//	ok         accepts the piece. If length, offset or checksum are wrong, it requests the piece again.
//	busy       requests the piece again when another piece arrives, or else after
//	           ChunkTimeout/8. A node that is busy for a whole timeout counts as one that does
//	           not answer.
//	gone       does not request this file from that node again
//	not here   the same as after gone
//	damaged    the same as after gone
//	no answer  requests the piece again and doubles the timeout, up to 8*ChunkTimeout. After two
//	           timeouts in a row it requests the piece from the next node, and after one if the
//	           source has sent nothing at all while another has (HeardSince). It still accepts late answers.
//	           An unthrottled snapshot begins with a quarter of the timeout once a node has lacked the file.
//
// If a piece is still missing after three later requests were answered, it is requested again at
// once. An unthrottled snapshot repeats a request after an eighth of the timeout, also to the leader, and
// goes on with the node that delivers first.
//
// If the checksum of a complete file is wrong, the file is fetched again. If one node has sent the
// whole file, that node gets a damage report (Port.Suspect) and is not asked for the file again.
// The transfer fails with ErrSources when no node is left, or when all nodes were tried three times
// without success. Once a node has answered that it cannot deliver the file, the transfer tries
// each remaining node only once. After a timeout, a repair gives up the nodes that have left the group.
//
// If every copy of a file is damaged, Repair puts the file together from their good parts. It fetches these
// parts with the same messages. Only the state machine can tell which parts are good (Assembler).
//
// # Staging
//
// Staged files are in the state machine's directory. Their names begin with [Prefix], and the state
// machine ignores them:
//
//	stage.manifest                 the manifest of the snapshot that was staged last
//	stage.progress                 how much of the incomplete file is durable
//	stage.part.FILE                an incomplete file, also called a part
//	stage.file.FILE                a complete file: verified and synced
//	stage.repair.part.FILE, stage.repair.file.FILE, stage.repair.progress.FILE
//	                               the same for a repair
//
// First the manifest is written to stage.manifest.tmp, synced and renamed, and the directory is
// synced. Then the files are fetched in the order of the manifest. The pieces of a file are
// appended to its part (stage.part.FILE). When the part is complete and its checksum is right, it
// is synced and renamed to stage.file.FILE.
//
// The sync interval is StageSyncBytes, but at least Window*ChunkBytes. A file that is longer than
// that is fetched alone. After every interval its part is synced, and the directory, too, if the
// part is new. Then one of the two slots of stage.progress (see Progress) is written and synced. It
// records how much of the part is durable. Shorter files are fetched eight at a time, in batches of
// up to eight intervals. After a batch or a long file, the directory is synced if at least one
// interval of complete files is new, or if no file is left. The snapshot is then staged.
//
// After a crash, or when another snapshot is staged, these existing files are reused:
//
//   - the manifest, if it is the one that the Ref names
//   - a complete file that the new manifest lists, if its checksum is right. It is renamed to a part and
//     back, because the sync of its name may have failed
//   - a complete file that is shorter than in the new manifest: it is the beginning of the new
//     version
//   - the bytes of a part that are durable according to its slot, if their checksum is right
//
// All other staged files of snapshots are removed before any file is fetched. If the state machine
// itself has a shorter version of a file, the bytes of this version are copied instead of fetched
// (machine.Beginner).
//
// The table shows what is on the disk after a power loss, depending on the last step before it. "Up
// to a slot" means: up to the number of durable bytes that the slot records.
//
//	last step                             on the disk
//	sync of the new manifest              the old manifest, if there was one, and all staged files
//	rename of the manifest, not synced    the old or the new manifest, and all staged files
//	write to a part                       the part up to its last slot
//	sync of a part, but not of its slot   the part up to its last slot
//	torn write of a slot                  the part up to the other slot
//	rename of a complete part             the part up to its last slot, or the complete file
//	rename of a complete file to a part   the complete file, or a part that is fetched again
//	last sync of the directory            all files of the snapshot
//
// If the Port reports too little free space for a snapshot, the transfer fails with a RoomError before it
// fetches a file. If the disk becomes full all the same, it fails with env.ErrNoSpace, and its staged files
// are removed to make room. Any other error of the disk is reported as ErrDisk, and the node must then stop.
//
// # Manifest
//
// Integers are little-endian.
//
//	offset  bytes  field
//	     0      4  magic "LKSM"
//	     4      4  CRC32C of everything from byte 8 to the end
//	     8      4  format version, 1
//	    12      4  length of the whole manifest in bytes, at most 64 MiB
//	    16      8  group
//	    24      8  index of the checkpoint
//	    32      8  term of the checkpoint
//	    40      8  id of the checkpoint on the node that offers it
//	    48      4  number of files
//	    52      4  length of meta
//	    56      4  length of body
//	    60      4  0
//	    64      -  per file: length (8), CRC32C of all its bytes (4), length of its name (4), name
//	     -      -  meta (Checkpoint.Meta), body (Manifest.Body)
//
// A name has 1 to 128 letters, digits, "-", "_" and ".", and is unique.
//
// # Progress
//
// A progress file has two slots of 512 bytes, which are written alternately. If both slots are
// intact, the one with the larger counter is valid.
//
//	offset  bytes  field
//	     0      4  magic "LKSP"
//	     4      4  CRC32C of bytes 8 to 511
//	     8      4  format version, 1
//	    12      4  length of the file's name
//	    16      8  counter
//	    24      8  bytes of the whole file
//	    32      8  bytes of the part that are durable
//	    40      4  CRC32C of the durable bytes
//	    44      4  CRC32C of the whole file
//	    48      -  name, zeros
//
// Magic, checksum and version stay in the same place in every version. A manifest of an unknown
// version gives ErrVersion. A progress file of an unknown version is ignored.
//
// # Limits
//
// [Config] lists all limits, with their units and defaults, and says what happens when they are
// reached. For each transfer, the fetching node has at most nine files open. They share Window
// requests, and hold at most Window+8 fetched pieces in memory. A file whose beginning is read from
// this node's disk needs a buffer of one piece or 256 KiB. To serve
// other nodes, a node holds at most four pieces in memory, and the manifests that it offers. A
// directory has room for one snapshot: a call of Stage for another snapshot ends the running
// transfer with ErrSuperseded, and reuses the files that this transfer has staged.
//
// # Promises
//
//   - After a Stage without an error, the staged files are equal, byte for byte, to those that the
//     manifest describes. The files and their names are durable.
//   - Stage and Fetch call the function `done` once, on the event loop, and only after they have
//     returned. They do not call it if the node stops or Close is called first.
//   - After a crash, at most these bytes are fetched again: one sync interval of a long file or
//     one batch, the files that were completed since the last SyncDir (together at most one
//     interval, plus one long file), and the pieces that were on their way.
//   - In any period a node sends at most SendBytes per second, and requests at most ReceiveBytes
//     per second, plus one piece in each direction. Snapshots for which Unthrottle was called do not count.
//
// # Known gaps
//
//   - If this process has verified a staged file, it does not read the file again for the next
//     snapshot. If the file is damaged in between, only the state machine's scrub finds the damage.
//   - If a file with a wrong checksum came from several nodes, it is unknown which of them has the
//     damaged copy. The file is then fetched again, until a single node has sent the whole file.
//   - If a repair is interrupted and never repeated, its files stay until Clean or Leave is called.
//   - Only the nodes that offered a snapshot have its manifest. If all of them are gone, staging
//     fails. The transfer of the next snapshot that a leader offers then reuses the staged files.
//   - A snapshot does not keep its files from being deleted. The engine puts off compactions for it, but
//     not retention. If records are deleted as fast as a node can fetch them, its transfers fail until the
//     load is lower.
package ship
