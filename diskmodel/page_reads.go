package diskmodel

import "time"

// pageReads counts a program's reads in a row within one page. Linux serves them from its cache, so programs such as
// Kafka walk through a file in tiny reads, and would miss their timeouts if each waited for the disk. The first few
// still wait, because that varies the order of threads. Faults apply to all of them.
type pageReads struct {
	page  int64
	count int
}

const (
	uncachedReads  = 8
	cachedReadTime = time.Microsecond
)

// hitsCache counts a read, and reports whether it need not wait for the disk.
func (r *pageReads) hitsCache(off int64, bytes int) bool {
	first := off / pageBytes
	last := (off + int64(bytes) - 1) / pageBytes
	if first != r.page || last != r.page {
		*r = pageReads{page: last}
	}
	r.count++
	return r.count > uncachedReads
}
