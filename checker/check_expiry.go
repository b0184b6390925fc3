package checker

import (
	"slices"
	"time"
)

// Expiry is a decision to delete records because of their age.
type Expiry struct {
	AtNs   int64 `json:"atNs"`   // time of the decision
	Offset int64 `json:"offset"` // all records below this offset are deleted
	// BeforeNs is the limit for the age: only records that were produced before this time are old
	// enough. The limit includes a tolerance for wrong clocks.
	BeforeNs int64 `json:"beforeNs"`
}

// expired checks the deletions by age: every deleted record must have been old enough. It skips
// records that a client asked to delete, and those that compaction may already have removed.
func (j *judge) expired(p *partition) {
	if len(p.log.Expired) == 0 {
		return
	}
	for _, o := range p.produces {
		if o.Outcome == OK {
			j.expiredBatch(p, o)
		}
	}
}

// expiredBatch checks the age of an acknowledged batch, if a decision has deleted some of its records.
func (j *judge) expiredBatch(p *partition, o *Op) {
	for place := range slices.Backward(o.Values) {
		offset := o.Offset + int64(place)
		if offset < p.asked || offset >= p.log.StartOffset {
			continue
		}
		first := slices.IndexFunc(p.log.Expired, func(e Expiry) bool { return offset < e.Offset })
		if first < 0 {
			continue
		}
		e := p.log.Expired[first]
		young := o.CallNs > e.BeforeNs
		if j.excused(oRetention, recordsCompacted, young && p.perhapsRemoved(o, place, e.AtNs)) {
			continue
		}
		j.checked[oRetention]++
		if young {
			j.fail(oRetention, Violation{AtNs: e.AtNs, Seq: o.Seq}.WithOps(o.Seq),
				"%v: offset %d was produced at %v and deleted for its age at %v; only what was produced before %v was old enough",
				p.key, offset, time.Duration(o.CallNs), time.Duration(e.AtNs), time.Duration(e.BeforeNs))
		}
		return
	}
}
