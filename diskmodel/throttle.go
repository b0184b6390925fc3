package diskmodel

import (
	"cmp"
	"math/bits"
	"slices"

	"github.com/lockstep-log/lockstep/sim"
)

// SetThrottle limits the bandwidth of the disk. Reads, writes and syncs share it; a sync transfers
// the bytes that it makes durable. The transfers take place one after the other, in the order in
// which the operations begin. An operation ends when its latency has passed and its bytes are
// transferred. If the rate changes, transfers under way continue at the new rate. Zero means no
// limit.
func (d *Disk) SetThrottle(bytesPerSecond int64) {
	old := d.bytesPerSecond
	if old != max(bytesPerSecond, 0) {
		d.bytesPerSecond = max(bytesPerSecond, 0)
		d.recordFault(opThrottle, 0, uint64(d.bytesPerSecond), 0)
		d.retime(old)
	}
}

// transfer plans the transfer of an operation's bytes, which begins when all earlier transfers have
// ended. The method returns the time at which the operation will end.
func (d *Disk) transfer(op *operation, bytes int64, readyAt sim.Time) sim.Time {
	if bytes == 0 {
		return readyAt
	}
	d.transferredAt = max(d.transferredAt, d.scheduler.Now()) + scale(bytes, 1e9, d.bytesPerSecond)
	op.readyAt, op.transferredAt = readyAt, d.transferredAt
	if d.transferredAt > readyAt {
		d.stats.Throttled++
	}
	return max(readyAt, d.transferredAt)
}

// retime applies a new rate to the transfers that are already running. The parameter `old` is the
// previous rate.
func (d *Disk) retime(old int64) {
	now := d.scheduler.Now()
	under := d.underWay(func(op *operation) bool { return op.transferredAt > now })
	slices.SortFunc(under, func(a, b *operation) int { return cmp.Compare(a.transferredAt, b.transferredAt) })
	before := now
	d.transferredAt = now
	for _, op := range under {
		left := op.transferredAt - before
		before = op.transferredAt
		if d.bytesPerSecond > 0 {
			d.transferredAt += scale(left, old, d.bytesPerSecond)
		}
		op.transferredAt = d.transferredAt
		op.endAt(max(op.readyAt, op.transferredAt))
	}
}

// underWay returns the running operations for which the function `want` returns true, ordered by
// file. Only the first operation of each queue is running.
func (d *Disk) underWay(want func(op *operation) bool) []*operation {
	var out []*operation
	look := func(q *queue) {
		if !q.empty() && want(q.waiting()[0]) {
			out = append(out, q.waiting()[0])
		}
	}
	look(&d.entries)
	look(&d.dirSyncs)
	for _, n := range d.files {
		look(&n.queue)
		look(&n.syncs)
	}
	return out
}

// endAt changes the time at which a running operation ends.
func (op *operation) endAt(at sim.Time) {
	op.queue.timer.Stop()
	op.queue.timer = op.disk.scheduler.At(at, op.expire)
}

// scale returns n*num/den, but at least 1 and at most 2^60, so that adding it to a time cannot
// overflow.
func scale(n, num, den int64) sim.Time {
	const most = 1 << 60
	hi, lo := bits.Mul64(uint64(n), uint64(num))
	if hi >= uint64(den) {
		return most
	}
	q, _ := bits.Div64(hi, lo, uint64(den))
	return max(int64(min(q, most)), 1)
}
