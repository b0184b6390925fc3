package clients

import (
	"slices"

	"github.com/lockstep-log/lockstep/engine"
)

// mustAcknowledge reports whether a partition must acknowledge the batches of clients.
func (l *LogLoad) mustAcknowledge(part int) bool {
	return slices.Contains(l.live, part) && l.cluster.MustAcknowledge(l.parts[part].Group)
}

// Adopt makes the clients also use the given partitions.
func (l *LogLoad) Adopt(parts []engine.Partition) {
	everybody := l.clients
	if l.prover != nil {
		everybody = append(slices.Clone(everybody), l.prover)
	}
	for _, p := range parts {
		if slices.ContainsFunc(l.parts, func(o engine.Partition) bool { return o.Group == p.Group }) {
			continue
		}
		l.live = append(l.live, len(l.parts))
		l.parts = append(l.parts, p)
		for _, c := range everybody {
			c.cursors, c.starts, c.ends = append(c.cursors, 0), append(c.starts, 0), append(c.ends, 0)
			if c.senders != nil {
				c.senders = append(c.senders, c.api.NewProducer(p.Topic, p.Partition, c.producer, 0))
			}
		}
	}
}

// Abandon makes the clients stop using a topic.
func (l *LogLoad) Abandon(topic string) {
	l.live = slices.DeleteFunc(l.live, func(part int) bool { return l.parts[part].Topic == topic })
}
