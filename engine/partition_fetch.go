package engine

import (
	"errors"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/internal/reads"
	"github.com/lockstep-log/lockstep/engine/record"
	"github.com/lockstep-log/lockstep/engine/replica"
	"github.com/lockstep-log/lockstep/engine/wal"
)

// fetch is a fetch request that is not answered yet.
type fetch struct {
	request  FetchRequest
	deadline time.Duration
	done     func(FetchResponse) // nil once it is answered
	have     []byte              // the batches that were read so far, while the fetch waits for more
	aborted  []wal.Aborted       // the aborted transactions in the batches that were read last
	counted  int                 // size of the batches that FetchGroup.bytes includes for this fetch
	joined   bool                // the fetch is in the list of its FetchGroup
	// confirmed is true if this node has confirmed its leadership since the request arrived.
	confirmed bool
	lent      [][]byte // memory of the batches that were read; FetchResponse.Release gives it back

	referredTo env.NodeID // the follower that should serve the fetch instead of this leader, or 0
}

// maxWait is the longest time that a request may wait. Without this limit, the computation of a
// deadline could overflow.
const maxWait = 24 * time.Hour

// fetches are the reads of a partition that are not answered yet.
type fetches struct {
	waiting []*fetch // fetches that wait for more records
	reading []*fetch // fetches that read from the disk, or wait for their turn to do so
}

// Fetch reads committed batches. The function `done` is called exactly once, unless the node is
// killed.
func (n *Node) Fetch(r FetchRequest, done func(FetchResponse)) {
	if r.MaxWait <= 0 && !r.Linearizable { // the client does not even wait for a new leader
		if p, code := n.find(r.Topic, r.Partition); code == None {
			n.fetch(p, code, r, done)
			return
		}
	}
	locate(n, r.Topic, r.Partition, r.MaxWait, r, done, (*Node).fetch)
}

func (n *Node) fetch(p *partition, code Code, r FetchRequest, done func(FetchResponse)) {
	if code != None {
		leader, epoch := n.leaderHint(r.Topic, r.Partition)
		response := FetchResponse{Err: code, HighWatermark: -1, LastStable: -1, LogStart: -1, Leader: leader, LeaderEpoch: epoch}
		response.ReadFrom = n.wayBack(&r, &response)
		done(response)
		r.Group.End()
		return
	}
	if r.MaxBytes <= 0 || r.MaxBytes > n.cfg.MaxFetchBytes {
		r.MaxBytes = n.cfg.MaxFetchBytes
	}
	if r.Group == nil {
		r.MinBytes = min(r.MinBytes, r.MaxBytes)
	}
	r.MaxWait = min(r.MaxWait, maxWait)
	f := &fetch{request: r, deadline: n.env.Clock.Monotonic() + r.MaxWait, done: done}
	if r.Linearizable {
		p.confirm(f)
	} else if !p.refer(f) {
		p.fetch(f)
	}
}

// confirm makes sure that this node leads the partition, and has every record that was acknowledged
// before the request. It then continues with the fetch.
func (p *partition) confirm(f *fetch) {
	p.readBarrier(orDefault(f.request.MaxWait, p.node.cfg.ProduceTimeout), func(err error) {
		if err != nil {
			code := readCodeOf(err)
			if code == RequestTimedOut && !f.request.Linearizable {
				code = OffsetNotAvailable // Kafka's Java client fails if a fetch gets REQUEST_TIMED_OUT
			}
			p.answerFetch(f, code, nil)
			return
		}
		f.confirmed = true
		p.fetch(f)
	})
}

// fetch answers the request at once, or waits for more records if the request allows that.
func (p *partition) fetch(f *fetch) {
	p.unhold(f)
	p.node.readBuffers.Give(f.lent) // the batches are read again
	f.lent = nil
	code, end := p.checkFetch(&f.request), p.log.EndOffset()
	if code == OffsetOutOfRange && f.request.Offset > end && p.asksFollower(&f.request) {
		p.awaitCommit(f)
		return
	}
	if code == OffsetOutOfRange && f.request.Offset > end && !f.confirmed {
		// The requested offset is beyond the end of this node's log. Perhaps another node leads the
		// partition now, and the client has the offset from that node. So this node first confirms that
		// it still leads. After a wrong OFFSET_OUT_OF_RANGE, the client would continue at the start or the
		// end of the log.
		p.confirm(f)
		return
	}
	if code != None {
		p.answerFetch(f, code, nil)
		return
	}
	if end = p.readEnd(f.request.ReadCommitted); f.request.Offset >= end {
		p.await(f, nil)
		return
	}
	switch g := f.request.Group; {
	case len(p.fetches.reading) >= p.node.cfg.MaxWaiters:
		p.answerFetch(f, ThrottlingQuotaExceeded, nil)
	case g.room(f) > 0:
		p.reserve(f, end, g.room(f))
	case g.reserved > 0:
		p.fetches.reading = append(p.fetches.reading, f)
		g.deferred = append(g.deferred, func() {
			if p.stopsReading(f); f.done != nil && !p.node.stopped {
				p.fetch(f)
			}
		})
	default:
		p.answerFetch(f, None, nil) // other partitions have filled the response
	}
}

// reserve reads up to the offset `end` as soon as the node has room for the batches.
func (p *partition) reserve(f *fetch, end int64, maxBytes int) {
	queue := p.node.reads
	g := f.request.Group
	read := reads.Read{
		Bytes:     p.diskBytes(f.request.Offset, maxBytes),
		Single:    g == nil,
		Completes: g != nil && g.resuming,
	}
	if queue.Refuses(read) {
		p.answerFetch(f, ThrottlingQuotaExceeded, nil)
		return
	}
	done := func(batches []byte, err error) {
		g.reserve(-read.Bytes)
		queue.Done(read)
		p.read(f, end, batches, err)
		g.resume()
	}
	g.reserve(read.Bytes)
	p.fetches.reading = append(p.fetches.reading, f)
	queue.Add(read, func() {
		if f.done == nil { // the replica has ended meanwhile
			done(nil, nil)
			return
		}
		p.readLog(f, end, maxBytes, done)
	})
}

// diskBytes estimates how many bytes a read of the log takes from the disk.
func (p *partition) diskBytes(offset int64, maxBytes int) int64 {
	if log, ok := p.log.(interface{ DiskBytes(int64, int) int64 }); ok {
		return log.DiskBytes(offset, maxBytes)
	}
	return int64(maxBytes)
}

// readLog reads into memory that the node lends to the fetch.
func (p *partition) readLog(f *fetch, end int64, maxBytes int, done func(batches []byte, err error)) {
	var lent [][]byte
	memory := func(size int) []byte {
		b := p.node.readBuffers.Take(size)
		lent = append(lent, b)
		return b
	}
	read := func(batches []byte, err error) {
		f.lent = lent
		done(batches, err)
	}
	log, ok := p.log.(*wal.Log)
	if !ok || !f.request.ReadCommitted {
		p.log.ReadInto(memory, f.request.Offset, end, maxBytes, read)
		return
	}
	log.ReadCommitted(memory, f.request.Offset, end, maxBytes, func(batches []byte, aborted []wal.Aborted, err error) {
		f.aborted = aborted
		read(batches, err)
	})
}

// read handles the batches that the log has read for a fetch. The parameter `end` is the result of
// readEnd from the time when the read began. Since then the fetch may have been answered, the log
// may have grown, or this node may have lost the leadership.
func (p *partition) read(f *fetch, end int64, batches []byte, err error) {
	p.stopsReading(f)
	switch {
	case f.done == nil:
	case errors.Is(err, wal.ErrReplaced):
		p.fetch(f)
	case errors.Is(err, wal.ErrCompacting):
		p.await(f, nil)
	case errors.Is(err, wal.ErrOffsetOutOfRange): // the records were deleted meanwhile
		p.answerFetch(f, OffsetOutOfRange, nil)
	case err != nil:
		p.answerFetch(f, KafkaStorageError, nil)
	// The response has enough bytes, further batches would exceed MaxBytes of the request, or the disk is slow.
	case f.enough(batches), record.End(batches) < end:
		p.answerRecords(f, batches)
	case p.readEnd(f.request.ReadCommitted) != end, p.checkFetch(&f.request) != None:
		p.fetch(f)
	default:
		p.await(f, batches)
	}
}

func (p *partition) stopsReading(f *fetch) {
	if i := slices.Index(p.fetches.reading, f); i >= 0 {
		p.fetches.reading = slices.Delete(p.fetches.reading, i, i+1)
	}
}

// enough reports whether the request has its MinBytes, now that this fetch has read the
// given batches.
func (f *fetch) enough(batches []byte) bool {
	g := f.request.Group
	if g == nil {
		return len(batches) >= f.request.MinBytes
	}
	g.bytes += len(batches) - f.counted
	f.counted = len(batches)
	return g.bytes >= f.request.MinBytes
}

// readEnd returns the offset at which the log ends for a reader: the last stable offset if it reads only
// committed records, and otherwise the high watermark.
func (p *partition) readEnd(committed bool) int64 {
	if log, ok := p.log.(*wal.Log); ok && committed {
		return log.StableOffset()
	}
	return p.log.EndOffset()
}

func (p *partition) checkFetch(r *FetchRequest) Code {
	if err := p.checkReader(r); err != nil {
		return readCodeOf(err)
	}
	if code := p.epoch(r.LeaderEpoch); code != None {
		return code
	}
	if r.Offset < p.log.StartOffset() || r.Offset > p.log.EndOffset() {
		return OffsetOutOfRange
	}
	return None
}

// await makes a fetch wait until more records are applied or its deadline passes. If too many fetches
// wait, or they keep too many bytes, it is answered at once.
func (p *partition) await(f *fetch, have []byte) {
	n, g := p.node, f.request.Group
	over := n.env.Clock.Monotonic() >= f.deadline || (g != nil && g.ended)
	if over || len(p.fetches.waiting) >= n.cfg.MaxWaiters || !n.reads.TryHold(len(have)) {
		p.answerFetch(f, None, have)
		return
	}
	p.fetches.waiting = append(p.fetches.waiting, f)
	f.have = have
	if g != nil && !f.joined {
		f.joined = true
		g.waiting = append(g.waiting, func() { p.endWait(f) })
	}
	p.node.needTicks(p)
}

// unhold drops the batches that a fetch has kept while it waited.
func (p *partition) unhold(f *fetch) {
	p.node.reads.Unhold(len(f.have))
	f.have = nil
}

// endWait answers a fetch that still waits for more records with the batches that were already
// read.
func (p *partition) endWait(f *fetch) {
	if i := slices.Index(p.fetches.waiting, f); i >= 0 {
		p.fetches.waiting = slices.Delete(p.fetches.waiting, i, i+1)
		p.answerRecords(f, f.have)
	}
}

// answerRecords answers a fetch that has read or waited. If this node has lost the leadership
// meanwhile, the answer is an error, because an answer with records would combine the epoch of the
// new leader with an old high watermark.
func (p *partition) answerRecords(f *fetch, batches []byte) {
	if err := p.checkReader(&f.request); err != nil {
		p.answerFetch(f, readCodeOf(err), nil)
		return
	}
	p.answerFetch(f, None, batches)
}

func (p *partition) answerFetch(f *fetch, code Code, batches []byte) {
	done := f.done
	if done == nil || p.node.stopped {
		return
	}
	f.done = nil
	p.unhold(f)
	follower := p.asksFollower(&f.request)
	if follower {
		code = followerCode(code)
	}
	response := FetchResponse{
		Err: code, HighWatermark: -1, LastStable: -1, LogStart: p.log.StartOffset(), Batches: batches,
		Leader: p.leader(), LeaderEpoch: p.leaderEpoch(), Follower: follower, ReadFrom: f.referredTo,
	}
	if code != None {
		response.ReadFrom = p.node.wayBack(&f.request, &response)
	}
	if code == None || code == OffsetOutOfRange || code == ThrottlingQuotaExceeded && f.request.Offset <= p.log.EndOffset() {
		response.HighWatermark, response.LastStable = p.log.EndOffset(), p.readEnd(true)
	}
	if len(batches) > 0 {
		response.Aborted = f.aborted
	}
	if lent := f.lent; len(lent) > 0 {
		response.Release = func() { p.node.readBuffers.Give(lent) }
	}
	done(response)
	f.request.Group.End()
}

// Applied implements replica.Host. It tries the waiting fetches again.
func (n *Node) Applied(r *replica.Replica) {
	if p := n.byGroup[r.Group()]; p != nil {
		p.noteLeader()
		p.retryFetches(func(*fetch) bool { return true })
		p.freeLeftoversSoon()
		if n.managed != nil {
			n.managed.applied(p) // a new leader proposes the settings of the topic before it accepts records
		}
		p.serveEarly()
		p.serveAwaited()
		p.endQuestions()
	}
}

// retryFetches tries again all waiting fetches for which due(f) is true.
func (p *partition) retryFetches(due func(*fetch) bool) {
	if len(p.fetches.waiting) == 0 {
		return
	}
	var again []*fetch
	p.fetches.waiting = slices.DeleteFunc(p.fetches.waiting, func(f *fetch) bool {
		if due(f) {
			again = append(again, f)
			return true
		}
		return false
	})
	for _, f := range again {
		p.fetch(f)
	}
}

func (p *partition) expireFetches() {
	if len(p.fetches.waiting) == 0 {
		return
	}
	now := p.node.env.Clock.Monotonic()
	p.retryFetches(func(f *fetch) bool { return now >= f.deadline })
}

func (p *partition) failFetches(code Code) {
	waiting := append(p.fetches.waiting, p.fetches.reading...)
	p.fetches.waiting, p.fetches.reading = nil, nil
	for _, f := range waiting {
		p.answerFetch(f, code, nil)
	}
	p.serveEarly()
}
