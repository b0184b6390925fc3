package journal

// account counts the bytes of all files in the journal's directory, whatever they are used for. It does no I/O. A slot
// is the room for one file of Config.FileBytes.
type account struct {
	slotBytes  int64 // Config.FileBytes
	maxBytes   int64 // Config.MaxBytes
	limitBytes int64 // MaxBytes and a slot for each of Config.Spares
	usedBytes  int64
}

func newAccount(c *Config) account {
	return account{slotBytes: c.FileBytes, maxBytes: c.MaxBytes, limitBytes: c.MaxBytes + int64(c.Spares)*c.FileBytes}
}

// resize sets the size of a file. It must be called before the file is created or grows, and after it was removed.
func (a *account) resize(f *file, size int64) {
	a.usedBytes += size - f.size
	f.size = size
}
