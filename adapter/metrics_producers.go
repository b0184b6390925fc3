package adapter

import (
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/lockstep-log/lockstep/engine"
)

// producerMetrics describe idempotent producers and transactions.
type producerMetrics struct {
	stable, oldest, maxTimeout *prometheus.Desc
	count, limit, forgotten    *prometheus.Desc
	ids, idsLimit              *prometheus.Desc
}

func (m *producerMetrics) describe(desc func(name, help string, labels ...string) *prometheus.Desc) {
	partition := []string{"topic", "partition"}
	m.stable = desc("partition_last_stable_offset", "Offset below which all transactions have ended. Readers with read_committed stop there.", partition...)
	m.oldest = desc("partition_oldest_transaction_seconds", "How long the oldest open transaction of the partition has been open; 0 if there is none.", partition...)
	m.maxTimeout = desc("transaction_max_timeout_seconds", "The longest timeout that a transaction may have (maxTransactionTimeout).")
	m.count = desc("partition_producers", "Idempotent producers that the partition remembers. Absent if there are none.", partition...)
	m.limit = desc("partition_producers_limit", "The most idempotent producers that the partition remembers.", partition...)
	m.forgotten = desc("partition_producers_forgotten_early_total", "Idempotent producers that the partition forgot before they expired, because it had too many.", partition...)
	m.ids = desc("transactional_ids_needed", "Transactional ids that are in use or have finished within maxTransactionTimeout, in the fullest coordinator on this node.")
	m.idsLimit = desc("transactional_ids_limit", "The number of needed transactional ids at which a coordinator refuses new ones.")
}

func (m *producerMetrics) collect(out chan<- prometheus.Metric, n *Node) {
	var s engine.ProducerStatus
	if !n.loop.Call(func() { s = n.engine.ProducerStatus() }) {
		return
	}
	gauge(out, m.maxTimeout, s.MaxTimeout.Seconds())
	gauge(out, m.ids, float64(s.NeededIDs))
	gauge(out, m.idsLimit, float64(s.MaxIDs))
	for i := range s.Partitions {
		p := &s.Partitions[i]
		labels, age := []string{p.Topic, strconv.Itoa(int(p.Partition))}, time.Duration(0)
		if p.Oldest != nil {
			age = p.Oldest.Age
		}
		gauge(out, m.oldest, age.Seconds(), labels...)
		if p.StableOffset >= 0 {
			gauge(out, m.stable, float64(p.StableOffset), labels...)
		}
		if p.Count > 0 || p.Displaced > 0 {
			gauge(out, m.count, float64(p.Count), labels...)
			gauge(out, m.limit, float64(p.Limit), labels...)
			counter(out, m.forgotten, p.Displaced, labels...)
		}
	}
}
