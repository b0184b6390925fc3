package reads

import "slices"

// Read describes one read of a log.
type Read struct {
	// Bytes is how much it is expected to take from the disk. It is 0 for a read from memory, which never waits.
	Bytes int64
	// Single is true if the client has asked for this partition alone. Such clients give up and ask again if an
	// answer is late, so a long queue would be full of reads that nobody waits for.
	Single bool
	// Completes is true if the other parts of its response are read already. It then goes first, because no limit
	// counts these parts while they wait.
	Completes bool
}

// Queue limits the bytes that are read at the same time. A read that does not fit waits for its turn, so every
// partition is served, however many a client asks for.
//
// Queue owns the waiting reads and three counts of bytes. The limit applies to each count separately, and a read
// that is alone may exceed it.
type Queue struct {
	limit   int64
	running int64 // reads that have begun and not ended
	single  int64 // single reads, whether they run or wait
	held    int64 // batches that fetches keep while they wait for more

	waiting  []waiter // the next one first
	starting bool     // startWaiting is running
	stopped  bool
}

type waiter struct {
	bytes int64
	start func()
}

// NewQueue returns an empty queue.
func NewQueue(limitBytes int64) *Queue { return &Queue{limit: limitBytes} }

// RunningBytes returns the size of the reads that have begun and not ended.
func (q *Queue) RunningBytes() int64 { return q.running }

// Refuses reports whether r should be refused instead of added, because there are too many single reads. It may
// wait if the disk is not busy, and only the size of one read is in the way.
func (q *Queue) Refuses(r Read) bool {
	return r.Single && !q.fits(q.single, r.Bytes) && q.running >= q.limit/2
}

// Add calls start as soon as the earlier reads have begun and there is room, which may be at once. The caller must
// call Done when the read has ended.
func (q *Queue) Add(r Read, start func()) {
	if r.Bytes == 0 {
		start()
		return
	}
	if r.Single {
		q.single += r.Bytes
	}
	at := len(q.waiting)
	if r.Completes {
		at = 0
	}
	q.waiting = slices.Insert(q.waiting, at, waiter{r.Bytes, start})
	q.startWaiting()
}

// Done gives the room of a read that has ended to those that wait.
func (q *Queue) Done(r Read) {
	if r.Single {
		q.single -= r.Bytes
	}
	q.running -= r.Bytes
	q.startWaiting()
}

// TryHold reports whether a fetch may keep the bytes that it has read while it waits for more. If so, they count
// until Unhold. They take no room from reads, however long the fetch waits.
func (q *Queue) TryHold(bytes int) bool {
	if !q.fits(q.held, int64(bytes)) {
		return false
	}
	q.held += int64(bytes)
	return true
}

// Unhold undoes a successful TryHold.
func (q *Queue) Unhold(bytes int) { q.held -= int64(bytes) }

// Stop keeps all further reads from the disk from beginning.
func (q *Queue) Stop() { q.stopped = true }

func (q *Queue) fits(used, more int64) bool {
	return used == 0 || more == 0 || used+more <= q.limit
}

func (q *Queue) startWaiting() {
	if q.starting { // a read has ended at once, and the stack must not grow with each such read
		return
	}
	q.starting = true
	defer func() { q.starting = false }()
	for len(q.waiting) > 0 && !q.stopped && q.fits(q.running, q.waiting[0].bytes) {
		next := q.waiting[0]
		q.waiting[0] = waiter{}
		q.waiting = q.waiting[1:]
		q.running += next.bytes
		next.start()
	}
}
