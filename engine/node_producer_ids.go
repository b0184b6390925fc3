package engine

import "time"

// NewProducerID returns a producer id that no other producer has or will have, as Kafka's InitProducerId does. Its
// epoch is 0. The id is 62 random bits, because a counter would go back with a recovery or a restored directory. A log
// would then take the records of a new producer for repetitions of an old one.
func (n *Node) NewProducerID(_ time.Duration, done func(id int64, code Code)) {
	if !n.Ready() {
		done(-1, NotController)
		return
	}
	done(max(int64(n.env.Entropy.Uint64()>>2), 1), None)
}
