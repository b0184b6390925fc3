package adapter

import (
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/lockstep-log/lockstep/adapter/kafka"
	"github.com/lockstep-log/lockstep/adapter/osenv"
	"github.com/lockstep-log/lockstep/adapter/rpc"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/internal/drops"
)

// metrics collects the metrics of a node when they are requested. It has counters (of events,
// clients' requests, the network and the disk), and gauges for each partition.
type metrics struct {
	node *Node
	all  []*prometheus.Desc

	events, written, ackedBatches, ackedRecords *prometheus.Desc
	requests, producedBytes, fetchedBytes       *prometheus.Desc

	sent, sentBytes, received, receivedBytes *prometheus.Desc
	dropped, sessions, refused               *prometheus.Desc
	refusedConnections, droppedOther         *prometheus.Desc
	kafkaRequests, kafkaClosed, kafkaSeconds *prometheus.Desc
	kafkaThrottled, followerBytes            *prometheus.Desc
	kafkaOpen, kafkaRefused                  *prometheus.Desc

	reads, readBytes, writes, writeBytes *prometheus.Desc
	syncs, diskFailures                  *prometheus.Desc

	clockAhead                                  *prometheus.Desc
	ready, leader, epoch, isr, minISR, replicas *prometheus.Desc
	highWatermark, logStart, applied, serves    *prometheus.Desc
	differ                                      *prometheus.Desc

	storage   storageMetrics
	groups    groupMetrics
	producers producerMetrics
}

func newMetrics(n *Node) *metrics {
	m := &metrics{node: n}
	desc := func(name, help string, labels ...string) *prometheus.Desc {
		d := prometheus.NewDesc("lockstep_"+name, help, labels, nil)
		m.all = append(m.all, d)
		return d
	}
	m.events = desc("events_total", "Events of the engine, by kind.", "kind")
	m.written = desc("journal_written_bytes_total", "Bytes of log entries and raft states written to the journal.")
	m.ackedBatches = desc("produce_acknowledged_batches_total", "Record batches that this node, as leader, acknowledged.")
	m.ackedRecords = desc("produce_acknowledged_records_total", "Records that this node, as leader, acknowledged.")
	m.requests = desc("client_requests_total", "Answered client requests, by kind and error code; NONE means success. A request of a Kafka client counts once for each of its partitions.", "request", "code")
	m.producedBytes = desc("client_produced_bytes_total", "Bytes of record batches that clients produced successfully.")
	m.fetchedBytes = desc("client_fetched_bytes_total", "Bytes of record batches that clients fetched.")

	m.kafkaRequests = desc("kafka_requests_total", "Requests of Kafka clients, by their name in Kafka's protocol.", "request")
	m.kafkaSeconds = desc("kafka_request_seconds", "Time from the receipt of a Kafka client's request to its answer, by the request's name. Fetch and JoinGroup wait for records and for other members.", "request")
	m.kafkaThrottled = desc("kafka_throttled_requests_total", "Requests after which a Kafka client had to pause, because it exceeded a quota.")
	m.followerBytes = desc("kafka_follower_fetched_bytes_total", "Bytes of record batches that this node served as a follower to Kafka clients in its rack.")
	m.kafkaOpen = desc("kafka_listener_connections", "Open connections of Kafka clients, by listener.", "listener")
	m.kafkaRefused = desc("kafka_listener_refused_connections_total", "Connections of Kafka clients that were refused because too many were open, by listener.", "listener")
	m.kafkaClosed = desc("kafka_closed_connections_total", "Connections of Kafka clients that this node closed: refused because too many were open, or broken because of what the client sent, or did not send or read.", "reason")

	m.sent = desc("network_sent_frames_total", "Frames sent to peers, by lane.", "lane")
	m.sentBytes = desc("network_sent_bytes_total", "Bytes of frames sent to peers, by lane.", "lane")
	m.received = desc("network_received_frames_total", "Frames received from peers, by lane.", "lane")
	m.receivedBytes = desc("network_received_bytes_total", "Bytes of frames received from peers, by lane.", "lane")
	m.dropped = desc("network_dropped_frames_total", "Frames that were dropped instead of sent or accepted, by reason.", "reason")
	m.droppedOther = desc("dropped_total", "Messages between nodes, requests, answers, connections and log lines that were dropped, by reason.", "what", "reason")
	m.sessions = desc("network_sessions_total", "Sessions with peers that were accepted, including reconnects.")
	m.refusedConnections = desc("network_refused_connections_total", "Client connections, and requests on them, that were refused because too many were open.")
	m.refused = desc("network_refused_streams_total", "Streams from peers that this node refused.")

	m.reads = desc("disk_reads_total", "Reads of files, by directory.", "directory")
	m.readBytes = desc("disk_read_bytes_total", "Bytes read from files, by directory.", "directory")
	m.writes = desc("disk_writes_total", "Writes to files, by directory.", "directory")
	m.writeBytes = desc("disk_written_bytes_total", "Bytes written to files, by directory, including the preparation of empty journal files.", "directory")
	m.syncs = desc("disk_sync_seconds", "Duration of syncs of files and directories, by directory.", "directory")
	m.diskFailures = desc("disk_failures_total", "File operations that failed in the operating system, including those for lack of space, by directory.", "directory")

	m.ready = desc("ready", "1 if the node serves.")
	m.clockAhead = desc("clock_ahead_seconds", "How far this node's wall clock is ahead of those of the other nodes; negative if it is behind. Absent while no other clock is known.")
	m.describePartitions(desc)
	return m
}

// describePartitions declares the metrics of partitions and of what they store.
func (m *metrics) describePartitions(desc func(name, help string, labels ...string) *prometheus.Desc) {
	partition := []string{"topic", "partition"}
	m.leader = desc("partition_leader", "1 if this node leads the partition.", partition...)
	m.epoch = desc("partition_leader_epoch", "Leader epoch (raft term) known to this node.", partition...)
	m.isr = desc("partition_in_sync_replicas", "Number of in-sync replicas known to this node.", partition...)
	m.minISR = desc("partition_min_in_sync_replicas", "In-sync replicas on which a record must be durable before it is acknowledged.", partition...)
	m.replicas = desc("partition_replicas", "Replicas of the partition, except those that are leaving.", partition...)
	m.highWatermark = desc("partition_high_watermark", "Offset after the last record that is committed and applied on this node.", partition...)
	m.logStart = desc("partition_log_start_offset", "Offset of the first record that this node keeps.", partition...)
	m.applied = desc("partition_applied_index", "Raft index up to which this node has applied entries.", partition...)
	m.differ = desc("partition_replicas_differ", "1 if this node knows that the replicas of the partition have different content.", partition...)
	m.storage.describe(desc)
	m.groups.describe(desc)
	m.producers.describe(desc)
	m.serves = desc("partition_replica_serves", "1 if the replica on this node serves, 0 if it is fenced.", partition...)
}

// Describe implements prometheus.Collector.
func (m *metrics) Describe(out chan<- *prometheus.Desc) {
	for _, d := range m.all {
		out <- d
	}
}

// Collect implements prometheus.Collector.
func (m *metrics) Collect(out chan<- prometheus.Metric) {
	t := m.node.tracer
	for kind := env.EventBooted; kind < env.EventKinds; kind++ {
		counter(out, m.events, t.events[kind].Load(), eventName(kind))
	}
	counter(out, m.written, t.written.Load())
	counter(out, m.ackedBatches, t.events[env.EventProduceAcked].Load())
	counter(out, m.ackedRecords, t.records.Load())
	m.collectServed(out)
	m.collectDropped(out)
	m.collectNetwork(out, m.node.network.Stats())
	for dir, s := range m.node.disk.Stats() {
		m.collectDisk(out, dir, &s)
	}
	m.storage.collect(out, m.node)
	m.groups.collect(out, m.node)
	m.producers.collect(out, m.node)
	if s, ok := m.node.status(); ok {
		gauge(out, m.ready, flag(s.Ready))
		if s.Clock.Known {
			gauge(out, m.clockAhead, s.Clock.Ahead.Seconds())
		}
		m.collectDifferences(out, s.Metadata.Partitions)
		node := uint64(s.Metadata.Node)
		for i := range s.Metadata.Partitions {
			one := s.Metadata.Partitions[i]
			one.Replicas = one.Targets() // otherwise a move would look like replicas that are out of sync
			p := partitionStatus(&one)
			m.collectPartition(out, node, &p)
		}
	}
}

// collectServed reports the requests of all clients.
func (m *metrics) collectServed(out chan<- prometheus.Metric) {
	s := m.node.served()
	if m.node.kafka != nil {
		k := m.node.kafka.connections.Stats()
		for request, n := range k.Requests {
			counter(out, m.kafkaRequests, n, request)
		}
		for request, d := range k.Durations {
			histogram(out, m.kafkaSeconds, kafka.DurationBounds[:], d.Buckets[:], d.Count, d.Sum, request)
		}
		for _, p := range k.Ports {
			gauge(out, m.kafkaOpen, float64(p.Open), p.Name)
			counter(out, m.kafkaRefused, p.Refused, p.Name)
		}
		counter(out, m.kafkaThrottled, k.Throttled)
		counter(out, m.followerBytes, k.FollowerBytes)
		counter(out, m.kafkaClosed, k.Refused, "refused")
		counter(out, m.kafkaClosed, k.Broken, "broken")
	}
	for a, n := range s.Requests {
		counter(out, m.requests, n, a.Request, a.Code.String())
	}
	counter(out, m.producedBytes, s.ProducedBytes)
	counter(out, m.fetchedBytes, s.FetchedBytes)
}

func (m *metrics) collectNetwork(out chan<- prometheus.Metric, s rpc.Stats) {
	for lane := range env.Lanes {
		counter(out, m.sent, s.Sent[lane], lane.String())
		counter(out, m.sentBytes, s.SentBytes[lane], lane.String())
		counter(out, m.received, s.Received[lane], lane.String())
		counter(out, m.receivedBytes, s.ReceivedBytes[lane], lane.String())
	}
	counter(out, m.sessions, s.Sessions)
	counter(out, m.refused, s.Refused)
	refused, _ := m.node.budgets.Refused()
	counter(out, m.refusedConnections, refused)
}

func (m *metrics) collectDropped(out chan<- prometheus.Metric) {
	all, ok := m.node.dropped()
	if !ok {
		return
	}
	for r := range drops.Reasons {
		if words := r.Describe(); words.What == drops.Frames {
			counter(out, m.dropped, all[r].Total, words.Label)
		} else {
			counter(out, m.droppedOther, all[r].Total, words.What, words.Label)
		}
	}
}

func (m *metrics) collectDisk(out chan<- prometheus.Metric, dir string, s *osenv.DirStats) {
	counter(out, m.reads, s.Reads, dir)
	counter(out, m.readBytes, s.ReadBytes, dir)
	counter(out, m.writes, s.Writes, dir)
	counter(out, m.writeBytes, s.WriteBytes, dir)
	counter(out, m.diskFailures, s.Failed, dir)
	histogram(out, m.syncs, osenv.SyncBounds[:], s.SyncBuckets[:], s.Syncs, s.SyncTime, dir)
}

func (m *metrics) collectPartition(out chan<- prometheus.Metric, node uint64, p *PartitionStatus) {
	labels := []string{p.Topic, strconv.Itoa(int(p.Partition))}
	if p.HighWatermark < 0 {
		return // this node has no open replica of the partition
	}
	gauge(out, m.leader, flag(p.Leader == node), labels...)
	gauge(out, m.epoch, float64(p.LeaderEpoch), labels...)
	gauge(out, m.isr, float64(len(p.ISR)), labels...)
	gauge(out, m.minISR, float64(p.MinISR), labels...)
	gauge(out, m.replicas, float64(len(p.Replicas)), labels...)
	gauge(out, m.highWatermark, float64(p.HighWatermark), labels...)
	gauge(out, m.logStart, float64(p.LogStart), labels...)
	gauge(out, m.applied, float64(p.applied), labels...)
	gauge(out, m.serves, flag(p.Fenced == ""), labels...)
}

func counter(out chan<- prometheus.Metric, d *prometheus.Desc, v uint64, labels ...string) {
	out <- prometheus.MustNewConstMetric(d, prometheus.CounterValue, float64(v), labels...)
}

func gauge(out chan<- prometheus.Metric, d *prometheus.Desc, v float64, labels ...string) {
	out <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, v, labels...)
}

// histogram reports durations. counts[i] is the number of durations between bounds[i-1] and
// bounds[i]. The parameters `count` and `sum` also include durations that are longer than the last
// bound.
func histogram(out chan<- prometheus.Metric, d *prometheus.Desc, bounds []time.Duration, counts []uint64, count uint64, sum time.Duration, labels ...string) {
	buckets, total := map[float64]uint64{}, uint64(0)
	for i, bound := range bounds {
		total += counts[i]
		buckets[bound.Seconds()] = total
	}
	out <- prometheus.MustNewConstHistogram(d, count, sum.Seconds(), buckets, labels...)
}

func flag(b bool) float64 {
	if b {
		return 1
	}
	return 0
}
