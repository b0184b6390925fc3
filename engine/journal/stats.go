package journal

// Stats holds counters since Open, and current sizes.
type Stats struct {
	Batches   uint64 // written batches, including seals
	Seals     uint64
	Syncs     uint64 // completed syncs of batches
	Records   uint64
	Entries   uint64
	Bytes     uint64 // total length of the written batches
	Rolls     uint64
	Recycled  uint64 // files that were no longer needed and became spares or were removed
	Spares    uint64 // spares that were created and filled with zeros
	ReadBacks uint64
	Purges    uint64 // purges that have ended, see Config.PurgeAfter

	RollsWaiting int // 1 while the journal needs its next file and no spare is ready; otherwise 0

	Full bool // the journal refused an append and still has no room for it, see Journal.Admit

	Files       int   // number of journal files, including the current one
	QueueLength int   // requests that wait to be written
	WindowBytes int64 // bytes of the newest entries, which are kept in memory
	PinnedBytes int64 // the part of WindowBytes that is not durable or not applied
	ColdBytes   int64 // bytes of older entries that were read back into memory

	PendingBytes int64 // PinnedBytes and the bytes that Journal.Expect has announced
	PendingLimit int64 // if PendingBytes is greater than this, Journal.Pressure reports true
}

// Stats returns the current values.
func (j *Journal) Stats() Stats {
	s := j.stats
	s.Full = j.writer.waits || j.Room() < max(j.space.refused, 1)
	s.Files = len(j.files)
	s.QueueLength = j.queue.len()
	s.WindowBytes, s.PinnedBytes, s.ColdBytes = j.memory.window, j.memory.pinned, j.memory.cold
	s.PendingBytes, s.PendingLimit = j.pending()
	return s
}
