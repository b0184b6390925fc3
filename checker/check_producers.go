package checker

import (
	"cmp"
	"slices"
)

// ordered checks that the batches of an idempotent producer are in the log in the order in which
// they were sent. This includes batches whose outcome the producer does not know.
func (j *judge) ordered(p *partition) {
	var sent []placed
	for _, c := range p.copies {
		if c.op.Idempotent {
			sent = append(sent, c)
		}
	}
	slices.SortFunc(sent, func(a, b placed) int {
		return cmp.Or(cmp.Compare(a.op.ProducerID, b.op.ProducerID), cmp.Compare(a.op.Call, b.op.Call), cmp.Compare(a.base, b.base))
	})
	for i, c := range sent {
		if i == 0 || sent[i-1].op.ProducerID != c.op.ProducerID {
			continue
		}
		if j.checked[oProducerOrder]++; sent[i-1].base <= c.base {
			continue
		}
		j.objectBoth(oProducerOrder, c.op, sent[i-1].op, "%v: produce %d of producer %d is at offset %d, before produce %d, which was sent earlier and is at offset %d",
			p.key, c.op.Seq, c.op.ProducerID, c.base, sent[i-1].op.Seq, sent[i-1].base)
	}
}
