// Package checkpoints keeps the newest checkpoint of a state machine on the disk, in two files with
// the same bytes. This package defines in which order the files are written, read and removed. The
// state machine's own package defines their content ([Format]). Packages wal and memstate use it.
//
// # Promises
//
//   - A checkpoint survives a power loss once [Store.Commit] has returned without an error. Until
//     then the previous checkpoint survives.
//   - One of the two files may be damaged, unreadable or missing. The other file is enough, and the
//     lost file is written again.
//   - An older checkpoint is never used instead of the newest one, even if both files of the newest
//     are damaged. The older one lacks entries that the replica has acknowledged (NuRaft#185).
//
// # Protocol
//
// Each checkpoint has an id, larger than that of any checkpoint before it. Its files are named
// after the id, and their names decide which checkpoint is the newest. A file gets this name only
// when its bytes are durable. So if a file with such a name cannot be read, it is damaged, not
// unfinished.
//
//	commit   1. Write both files under temporary names, and sync them and the directory.
//	         2. Rename both files, the copy first. As soon as one of them is renamed, a
//	            process that starts finds the new checkpoint.
//	         3. Sync the directory. Until the sync has ended, a power loss may undo the
//	            renames, so nothing may rely on the new checkpoint yet.
//	         4. The caller removes the files of older checkpoints.
//	open     1. List the files and read the newest checkpoint.
//	         2. If both of its files are good and no older checkpoint has files, it is
//	            durable (IsDurable). Otherwise the last process may have ended before
//	            step 3 of a commit, or that sync may have failed. After a failed sync, the
//	            names are visible, but may never become durable, however often the
//	            directory is synced. So in both cases the caller commits the same
//	            checkpoint again, under the next id, before it relies on this checkpoint.
//	            On a full disk it calls Keep instead, which only renames files.
//	format   The first commit in a directory. If a later commit is interrupted, the
//	         files of the older checkpoint remain, so IsDurable returns false. But a
//	         format has no older checkpoint. So after an interrupted format, IsDurable
//	         may return true although the names are not durable. The caller must
//	         therefore repeat the format. If the repeated format finds a checkpoint, it
//	         commits this checkpoint again, under the next id (Confirm).
//	rewrite  Write a lost file under its temporary name, sync it, rename it, and sync
//	         the directory. The other file is good meanwhile.
//
// A file under a temporary name was left by a process that ended while it wrote the file. The
// caller removes it when it opens the directory, but see Unpublished.
//
// # Files
//
//	checkpoint-%016x<suffix>    the first file, by the checkpoint's id
//	checkpoint-%016x<suffix>.b  its copy
//	*.tmp                       one of these two files while it is being written
//
// The suffix shows which kind of state machine a directory belongs to. If a program with another kind
// opens the directory, [Store.List] returns an error, so that the program does not take the checkpoint
// for lost.
//
// # Known gaps
//
// A power loss may remove the names of both files of the newest checkpoint, although they were
// synced. If an older checkpoint is still on the disk then, Open uses that one. This takes two
// independent faults of the directory, one for each name. Keep can have the same result, if a sync
// fails and the power fails twice, in three starts in a row and each time between two of its renames.
package checkpoints
