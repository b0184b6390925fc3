package clients

import "math/bits"

// burstEvery is how many produces there are for each burst, on average.
const burstEvery = 20

// burst sends many batches to a partition as fast as the cluster takes them, several at a time. The usual load is so
// light that queues are nearly always empty, and that a disk has ended one operation before the next batch arrives. Short
// bursts are as likely as those that are twice as long. A burst ends at the first failure.
func (c *logClient) burst(part int, then func()) {
	most := c.load.spec.MaxBurst
	left := 1 + c.draw.Pick(most>>c.draw.Pick(bits.Len(uint(most))))
	lanes := 1 + c.draw.Pick(6)
	if c.assigned || c.senders != nil {
		lanes = 1 // each call of produce has several batches in flight
	}
	var next func(ok bool)
	next = func(ok bool) {
		if left--; ok && left >= 0 && !c.load.pace.stopped {
			c.produce(part, next)
			return
		}
		if left, lanes = 0, lanes-1; lanes == 0 {
			then()
		}
	}
	for range lanes {
		c.produce(part, next)
	}
}
