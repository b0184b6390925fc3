package clients

// QuietTopic is the topic of WorkloadSpec.QuietTopic. It has one partition.
const QuietTopic = "quiet"

// partition returns the partition for a client's next operation. Beside a quiet topic, each client keeps to one. Otherwise
// all of them would soon wait for the slowest node, and the others would have no load.
func (c *logClient) partition() int {
	l := c.load
	if !l.spec.QuietTopic {
		return l.live[c.draw.Pick(len(l.live))]
	}
	quiet := len(l.parts) - 1
	if c.id == 0 {
		return quiet
	}
	return c.id % quiet
}
