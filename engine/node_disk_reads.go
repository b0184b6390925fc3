package engine

import "slices"

// Config.FetchBytes limits how much the fetches of all partitions read from the disk at the same time. A read
// that does not fit waits for its turn, so every partition is served, however many a client asks for.

// diskReads has the reads that wait for room in Config.FetchBytes.
type diskReads struct {
	queue    []diskRead // oldest first
	starting bool       // startReads is running
	// single is the size of the running and waiting reads that belong to no FetchGroup. Their clients give up
	// and ask again if an answer is late, so a long queue would be full of reads that nobody waits for.
	single int64
	// held is the size of the batches that fetches have read and keep while they wait for more. It has a
	// limit of its own, so that fetches which wait for a long time stop no reads.
	held int64
}

type diskRead struct {
	bytes int64
	start func()
}

// diskBytes estimates how many bytes a read of the log takes from the disk.
func (p *partition) diskBytes(offset int64, maxBytes int) int64 {
	if log, ok := p.log.(interface{ DiskBytes(int64, int) int64 }); ok {
		return log.DiskBytes(offset, maxBytes)
	}
	return int64(maxBytes)
}

// fitsFetchBytes reports whether more bytes may be added to those in use. A single read may exceed the limit.
func (n *Node) fitsFetchBytes(used, more int64) bool {
	return used == 0 || more == 0 || used+more <= n.cfg.FetchBytes
}

// tooManySingleReads reports whether a further read without a FetchGroup is refused. It waits instead if the disk
// is not busy, and only the size of one read is in the way.
func (n *Node) tooManySingleReads(more int64) bool {
	return !n.fitsFetchBytes(n.diskReads.single, more) && n.fetched >= n.cfg.FetchBytes/2
}

// readInTurn calls start as soon as the earlier reads have begun and there is room. The caller must call
// endRead when the read has ended. A read from memory has 0 bytes and never waits. A read that `completes` a
// response goes first, because no limit counts the rest of that response while it waits.
func (n *Node) readInTurn(bytes int64, completes bool, start func()) {
	if bytes == 0 {
		start()
		return
	}
	at := len(n.diskReads.queue)
	if completes {
		at = 0
	}
	n.diskReads.queue = slices.Insert(n.diskReads.queue, at, diskRead{bytes, start})
	n.startReads()
}

func (n *Node) endRead(bytes int64) {
	n.fetched -= bytes
	n.startReads()
}

func (n *Node) startReads() {
	d := &n.diskReads
	if d.starting { // a read has ended at once, and the stack must not grow with each such read
		return
	}
	d.starting = true
	defer func() { d.starting = false }()
	for len(d.queue) > 0 && !n.stopped && n.fitsFetchBytes(n.fetched, d.queue[0].bytes) {
		next := d.queue[0]
		d.queue[0], d.queue = diskRead{}, d.queue[1:]
		n.fetched += next.bytes
		next.start()
	}
}
