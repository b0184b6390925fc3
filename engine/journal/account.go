package journal

// account counts the bytes of all files in the journal's directory, whatever they are used for. It does no I/O.
//
// A slot is the room for one file of Config.FileBytes. A file takes its slots before it is created, and gives them back
// once it is removed. The files in use never take all slots, because they are only released when a further file is begun.
type account struct {
	slotBytes  int64 // Config.FileBytes
	maxBytes   int64 // Config.MaxBytes
	limitBytes int64 // MaxBytes and a slot for each of Config.Spares
	batchBytes int64 // Config.MaxBatchBytes
	headBytes  int64 // of the newest file
	usedBytes  int64
}

func newAccount(c *Config) account {
	return account{slotBytes: c.FileBytes, maxBytes: c.MaxBytes, limitBytes: c.MaxBytes + int64(c.Spares)*c.FileBytes, batchBytes: int64(c.MaxBatchBytes)}
}

// resize sets the size of a file. It must be called before the file is created or grows, and after it was removed.
func (a *account) resize(f *file, size int64) {
	a.usedBytes += size - f.size
	f.size = size
}

// fits reports whether there are free slots for a further file of this size.
func (a *account) fits(size int64) bool { return a.usedBytes+size <= a.limitBytes }

// sizeFor returns the size of a file into which so many bytes of entries can be moved. Half a slot remains for its head
// and for appends. In tiny files, up to three quarters remain, so that a batch and its seal need not make the file longer.
func (a *account) sizeFor(movedBytes int64) int64 {
	const framing = 3 * sectorBytes // the seal, and the headers and the padding of the moved entries
	rest := min(max(a.headBytes+a.batchBytes+framing, a.slotBytes/2), a.slotBytes/4*3)
	slots := (movedBytes + rest + a.slotBytes - 1) / a.slotBytes
	return slots * a.slotBytes
}

// mostInUse returns how many bytes the files in use may take. It holds back a slot for the file that Open begins, and the
// slots for one more file. That file releases all others once the groups have made their checkpoints, so it must have
// room for the entries that no checkpoint can cover.
func (a *account) mostInUse(unappliedBytes int64) int64 {
	return min(a.maxBytes, a.limitBytes-a.slotBytes-a.sizeFor(unappliedBytes))
}

// leavesASlot reports whether a further file can be begun while the files in use take so many bytes.
func (a *account) leavesASlot(inUseBytes int64) bool { return inUseBytes+a.slotBytes <= a.limitBytes }

// recordsUpTo returns up to which size of the needed files the journal admits records. The last two files before
// MaxBytes are for small appends.
func (a *account) recordsUpTo() int64 { return a.maxBytes - 2*a.slotBytes }
