package producer

import "encoding/binary"

// Time is the time of day as the leader of a log knows it, in ms since the Unix epoch. It is a range, because
// the clocks of the nodes differ. Both fields are 0 if the leader does not know the time.
type Time struct{ EarliestMs, LatestMs int64 }

// AppendTo appends the encoded time.
func (now Time) AppendTo(dst []byte) []byte {
	return binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint64(dst, uint64(now.EarliestMs)), uint64(now.LatestMs))
}

// ParseTime reads what Time.AppendTo has written. The result `ok` is false for other bytes, and for a range
// that is negative or ends before it begins.
func ParseTime(b []byte) (now Time, ok bool) {
	if len(b) != 16 {
		return Time{}, false
	}
	now = Time{int64(binary.LittleEndian.Uint64(b)), int64(binary.LittleEndian.Uint64(b[8:]))}
	return now, 0 <= now.EarliestMs && now.EarliestMs <= now.LatestMs
}

// lacks reports whether something with this date must get the present time as its date: it has none, or one
// in the future, from a clock that was wrong.
func (now Time) lacks(dateMs int64) bool {
	return now.LatestMs != 0 && (dateMs == 0 || dateMs > now.LatestMs)
}

// Tell gives the table the leader's time. It dates the producers that have appended since the last call and
// the transactions that have begun, and forgets the producers that have expired. From the first call on, the
// timestamps of batches make no producer expire.
func (t *Table) Tell(now Time) {
	t.told++
	for at := t.order.newest; at != nowhere && now.lacks(t.entries[at].dateMs); at = t.entries[at].older {
		t.entries[at].dateMs = now.LatestMs
	}
	for _, o := range t.transactions.open {
		if now.lacks(o.dateMs) {
			o.dateMs = now.LatestMs
		}
	}
	for t.oldestExpired(now) {
		t.forget(t.order.oldest)
	}
	t.shrink()
}

// Told returns how often Tell was called in the life of the log.
func (t *Table) Told() uint64 { return t.told }

// AwaitsTime reports whether Tell would date or forget a producer that can expire.
func (t *Table) AwaitsTime(now Time) bool {
	if t.settings.ExpiryMs == 0 || t.order.newest == nowhere {
		return false
	}
	return now.lacks(t.entries[t.order.newest].dateMs) || t.oldestExpired(now)
}

func (t *Table) oldestExpired(now Time) bool {
	if t.settings.ExpiryMs == 0 || t.order.oldest == nowhere {
		return false
	}
	dateMs := t.entries[t.order.oldest].dateMs
	return dateMs != 0 && now.EarliestMs-dateMs >= t.settings.ExpiryMs
}

// OpenSinceMs returns a time of day at which the producer's open transaction had begun, or 0 if none is known.
func (t *Table) OpenSinceMs(id int64) int64 {
	if o := t.transactions.byID[id]; o != nil {
		return o.dateMs
	}
	return 0
}
