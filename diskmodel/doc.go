// Package diskmodel implements env.Disk in the simulator: the disk of one machine. The disk
// outlives the processes that mount it, may lose what was never synced, and can have every fault of
// a real disk. Faults can be undone.
//
// # The fault contract
//
// A file consists of the bytes that processes wrote (the page cache), the bytes that reached the
// medium (durable), and the list of unsynced changes between the two. A directory is modelled in
// the same way: the entries that processes see, those on the medium, and the changes in between.
// The medium writes whole sectors of 512 bytes.
//
// Without faults:
//
//   - A write, a truncation or a directory change is carried out when its latency has passed. From
//     then on, reads see the change. Only a later sync of the file or the directory makes the
//     change durable.
//   - Operations on one file are carried out in order. Files are independent of each other. All
//     directory operations and opens are carried out in order, too. Only the callback of RemoveSlowly
//     may come after those of later operations (Config.SlowRemoval).
//
// The disk of an ordinary program (MountProgram) is closer to Linux:
//
//   - A sync begins after the operations that were asked for before it, and covers only these. Later
//     operations do not wait for it. SyncRange covers only some pages of a file.
//   - A failed sync is told to each descriptor of the file (SyncWatch).
//   - With a journal, the sync of any file also saves the direct writes to blocks that other files
//     already had (Inode.WroteDirectly).
//   - Link gives a file a further name. Each name becomes durable or is lost by itself, and the file
//     lasts as long as one of them.
//
// When a process or the power fails (Crash and PowerLoss; with Observe, a test can choose the
// operation at which they happen):
//
//   - Crash ends only the process. The operations that were carried out stay visible, and are still
//     unsynced. For each file, and for all directories together, a random number of the queued
//     operations is still carried out, in order. The last of them may write only some of its bytes.
//     Kill also completes a program's writes with O_SYNC.
//   - After PowerLoss, a part of the unsynced changes of a file survives: nothing, a prefix, a
//     random subset, or a prefix that ends in a torn sector. In a random subset, a write may keep
//     only some of its sectors. A torn sector has new bytes up to some point and old bytes after
//     it. A lost or torn write never damages the bytes around it.
//   - Unsynced directory changes survive or are lost in the same way. A change that depends on a
//     lost one is lost, too. After a rename, the file has either the old or the new name, and never
//     both. A file whose name does not survive is lost, even if its bytes were synced.
//   - A chosen mode, such as LoseBytes, takes one definite thing and leaves the rest.
//   - SetFileSystem rules out some of these outcomes: with a journal, names and lengths survive in
//     order, and with atomic sectors, a sector keeps a prefix of the writes to it.
//
// When the disk refuses or delays:
//
//   - After a failed sync (FailNextSync, SetSyncErrors), the bytes that it should have made durable
//     can still be read, but later syncs write them only if their sector is changed again.
//   - On a full disk (SetFull, SetCapacity, Config.CapacityBytes) no file can grow. A write that
//     runs out of space may write a prefix of its bytes, as an ordinary unsynced change.
//     With Config.StrictRoom, renames and writes into holes need room, too.
//   - During a shortage (SetShortage), operations that lack room fail, and those that lack a
//     descriptor wait, as env.Shortage demands of every disk. No data is lost.
//     With MountProgram, all of them fail at once.
//   - A lost device (Lose) refuses everything and has no files. Replace replaces it by an empty
//     one, and Restore by one with the files of an earlier Backup.
//   - SetSlow, Stall and SetThrottle delay operations, without changing the order within a file.
//
// When the medium is damaged (an overlay records which bits are wrong and which bytes are
// unreadable):
//
//   - Rot flips a bit. FailReads makes reads fail. LoseNextWrite makes the next write report
//     success without changing the medium. MisdirectNextWrite makes the next write overwrite
//     another place of the file instead of the intended one.
//   - Unsynced bytes are read from the page cache, and so are bytes that a failed sync lost. All
//     other bytes are read from the medium. So a process sees damage to synced bytes at once, and
//     sees the effect of a lost or misdirected write after the next sync. A real page cache also
//     keeps synced bytes. The model does not, which is the worst case for code that relies on the
//     page cache.
//   - Bytes reach the medium by a sync or a write-back, or because they survive a power loss. They
//     repair all damage at the offsets to which they are written. A lost or misdirected write does
//     not repair its intended place. A truncation removes the damage after the new end of the file.
//     Unsynced bytes hide damage. If a power loss loses them, the damage is visible again.
//   - A sync writes the changes of a file in order. After a failed sync, later syncs of the file
//     write whole sectors from the page cache. These may include bytes that the failed sync lost.
//   - Damage to a byte is a mask of wrong bits. A second Rot of the same bit repairs it. If a byte
//     is damaged repeatedly, the last lost or misdirected write determines the kind of the damage
//     (DamageKind). Rot determines the kind only if the byte was undamaged before. A byte can be
//     both wrong and unreadable.
//   - LoseEntry removes the durable name of a file for every process. Open handles still work. A
//     new file may take the name. Once the name of the new file is durable, the old file is lost
//     for good. A directory that has only lost entries cannot be removed.
//   - LoseEnd makes a file shorter. The lost bytes count as damage until they are written again, or
//     the file is truncated before them.
//
// LiftFaults undoes all faults except a lost device. Reads then return all bytes as they were
// written, even if the device had lost the write. Only bytes that a power loss, a failed sync or
// LoseEnd has lost do not return. Damaged lists the damage, and Intact checks a range.
//
// Durable reports which bytes would survive a power loss at this moment. The durability oracle uses
// it. Durable ignores damage. For example, a write that the device lost counts as durable after a
// sync, because the device reported success. Remnants and Keeps answer the same question for names
// that are not durable yet, and Fork makes a copy on which the power can fail.
//
// Stats.Errors counts the failures that were reported to a process and caused by a fault other than
// a shortage. If a process stops itself, the simulator uses this count to check that the process
// had a reason.
//
// Each disk makes its own random decisions. The effect of a crash, or of a write that runs out of
// space, depends only on the disk, the file and the time. So adding or removing one fault does not
// change the effect of the others. The trace records the beginning and the end of every fault. A
// setting that is repeated, such as a second SetFull(true), is not recorded. Describe returns a
// text for each event.
//
// # Knobs
//
//	function              unit                            range in the scenarios
//	Config                latencies, limits               see the comments of Latency
//	SetSlow               time added to each operation    5 ms to 2 s
//	Stall                 a time                          up to 4 s from now
//	SetThrottle           bytes per second                30 KB/s to 5 MB/s
//	FailNextSync          syncs                           1
//	SetSyncErrors         on or off                       on for up to 5 s
//	SetFull               on or off                       on for up to 6 s
//	SetShortage           the missing resource            for up to 5 s
//	SetCapacity           bytes                           130 to 160 KiB
//	Rot                   bits                            1 to 512, in different sectors
//	FailReads             bytes                           1 to 64 sectors
//	MisdirectNextWrite    bytes, in whole sectors         1 to 64 sectors in either direction
//	LoseNextWrite         writes                          1
//	LoseEntry             names                           1
//	LoseEnd               files                           1, from the beginning of any sector
//	Lose, Replace         the device                      1
//
// # Limits
//
// A file has at most Config.MaxFileBytes; growing it further fails with env.ErrNoSpace. If the
// unsynced changes of a file exceed Config.DirtyBytes, all of them are written back, as an
// operating system does. The throttle does not delay this write-back. Pages that hold only zeros
// take no memory, and clean pages are stored once. Only damaged files cost additional time: their
// changes are synced one by one.
//
// # Known gaps
//
//   - A misdirected write always overwrites bytes of the same file.
//   - LoseEntry affects neither directories nor names with unsynced changes.
//   - The used space is the sum of the lengths of all files. Holes count, directory entries do not.
//   - Reads do not fill the page cache, so a repeated read always goes to the medium.
package diskmodel
