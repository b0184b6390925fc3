// Package osenv uses the operating system to implement interfaces of package env: those for the
// event loop, the clocks, random numbers, and the data directory.
//
// # The event loop
//
// A Loop runs callbacks one at a time, from one queue. Everything that comes from outside (a
// completed disk operation, a frame, a client's request) is passed to it with Submit. A turn of the
// event loop runs all waiting events, then the timers that are due, then the functions that were
// posted in the meantime. So if many events need the same work, the first of them posts it, and it
// is done once for the whole turn. Most turns run in the event loop's own goroutine. If the event
// loop is idle, a disk worker without other work runs the callback of its completed operation
// itself. The callback often requests the next write of the same file, which the worker then
// executes at once. This saves two thread switches.
//
// The queue has a limit. Submit blocks while it is full, which slows down the connections of a busy
// node. A callback on the event loop must not call Submit; it must call Post.
//
// # The disk
//
// A Disk owns one data directory, which is locked against other processes while it is open. Every
// file has a queue of operations, which all its handles share. A file with pending operations is
// assigned a worker goroutine; the number of workers is limited. Operations on directories share
// one queue. Those that cannot affect each other run concurrently (dirs_at_once.go). The completions
// of all files are collected and passed to the event loop as a single event. A file is made durable
// with fdatasync on Linux and File.Sync elsewhere, a directory with fsync.
//
// Linux lets a write run beside a sync of its file, and that sync need not cover it. Here a worker begins
// an operation only when the one before it in the queue has returned. So a sync covers all
// operations that were requested before it, through any handle, as in package diskmodel. The queues of
// files and that of directories are independent of each other, and only SyncDir makes a name durable.
//
// On Linux, a write of whole sectors that is followed by a sync through the same handle becomes
// a single direct write if the file system supports it (see direct.go). The journal writes from memory that is physically
// contiguous (MakeBuffer), which makes direct writes faster.
//
// Work that nobody waits for reaches the device in small steps, so that the journal's syncs never
// wait behind much of it (pacer.go). On Linux, appended data is written before its sync asks for
// that (write_early.go), and RemoveSlowly frees a large file piece by piece (remove_slowly.go).
//
// Names are resolved by os.Root, so no name, link or ".." leads out of the data directory.
//
// After a Sync has failed, every later Sync through the same handle returns the same error, because
// the kernel reports such an error only once. A handle that is opened later does not know about the
// failure. This is safe because the engine then deletes the file, writes all of it again, or stops.
// After a stop, some data may exist only in the page cache. The engine writes this data again when
// it starts. If writing early fails, every later Sync of the file fails, through any handle.
//
// # Known gaps
//
//   - Truncate, Remove and Rename free a file's blocks at once, which can delay the journal.
//   - The queue of a file has no limit. The data of queued operations stays in memory, so each
//     caller has to limit how many operations it requests, as the journal does.
//   - Durability depends on the device: a drive that acknowledges a sync before its cache is
//     durable is not detected.
//   - The lock is flock. On some network file systems it does not work across machines.
//   - Data directories need Linux or macOS. On Windows, OpenDisk returns an error that says so.
package osenv
