package checker

import "time"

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
		last := p.lasting(o)
		if o.Outcome != OK || j.excused(oRetention, recordsCompacted, last < 0 && o.Offset < p.log.StartOffset) || last < p.asked || last >= p.log.StartOffset {
			continue
		}
		for _, e := range p.log.Expired {
			if last >= e.Offset {
				continue
			}
			young := o.CallNs > e.BeforeNs
			if j.excused(oRetention, recordsCompacted, young && p.perhapsReplaced(o, e.AtNs)) {
				break
			}
			j.checked[oRetention]++
			if young {
				j.fail(oRetention, Violation{AtNs: e.AtNs, Seq: o.Seq}.WithOps(o.Seq),
					"%v: offset %d was produced at %v and deleted for its age at %v; only what was produced before %v was old enough",
					p.key, last, time.Duration(o.CallNs), time.Duration(e.AtNs), time.Duration(e.BeforeNs))
			}
			break // this decision deleted the batch, so later decisions do not matter
		}
	}
}
