package clients

import (
	"time"

	"github.com/lockstep-log/lockstep/sim"
)

// library is what the producer of a Kafka library does with its default settings when it loses its leader.
type library struct {
	name string

	// choose returns the connection on which the producer asks for metadata.
	choose func(*stockProducer) *stockConn

	dialTimeout    time.Duration
	answerTimeout  time.Duration // after it, the producer closes the connection
	produceTimeout time.Duration // how long the node may take, as the request tells it

	retry     backoff // before a batch is sent again
	refresh   backoff // between two requests for metadata
	reconnect backoff // between two connections to the same node

	// rescan is how often the producer asks for metadata while it cannot connect to its leader. If it is 0, each
	// attempt that fails is a reason to ask.
	rescan time.Duration
	// redialMemory is how long attempts to connect make the next pause longer, even if they succeed. The pause then
	// begins with the attempt. If it is 0, the pause begins with a failure, and a success resets it.
	redialMemory time.Duration
	// firstLooks is how many answers a new producer asks for with the shortest pause of `retry`, and not that of `refresh`.
	firstLooks int
	// rewinds is how many answers with an older leader epoch the producer ignores. 0 means all.
	rewinds int

	asksAtOnce     bool // an error ends the pause between two requests for metadata
	takesEqualHint bool // the leader that a refusal names counts even if its epoch is not newer
	// forgetsUnlisted means that the producer forgets its leader and the epoch if an answer lacks that node.
	// Otherwise it returns to this leader when a later answer has it again.
	forgetsUnlisted bool
	// parks means that a batch waits for metadata with a leader after every refusal that names none. Such a producer has
	// separate connections for metadata, and does not ask only because a connection has ended.
	parks bool
}

// libraries are the libraries of stock producers. docs/internals/simulation.md compares them.
var libraries = [...]library{
	// librdkafka 2.15.0. CONFIGURATION.md has the times. In src, rdkafka_broker.c chooses and dials nodes,
	// rdkafka_metadata.c repeats requests and takes hints, and rdkafka_topic.c compares epochs and scans for leaders.
	{
		name: "librdkafka", choose: (*stockProducer).lastUsed,
		dialTimeout: 30 * time.Second, answerTimeout: time.Minute, produceTimeout: 30 * time.Second,
		retry:     backoff{first: 100 * time.Millisecond, most: time.Second, lessPercent: 20, morePercent: 20},
		refresh:   backoff{first: 100 * time.Millisecond, most: time.Second, lessPercent: 20, morePercent: 20},
		reconnect: backoff{first: 100 * time.Millisecond, most: 10 * time.Second, lessPercent: 25, morePercent: 50},
		rescan:    time.Second, redialMemory: 10 * time.Second, asksAtOnce: true, takesEqualHint: true,
		forgetsUnlisted: true,
	},
	// Apache Kafka 4, package org.apache.kafka.clients. ProducerConfig.java and CommonClientConfigs.java have the times.
	// NetworkClient.java (commit 00b37a85) chooses nodes, and Metadata.java (00b63173) has the pauses and the epochs.
	{
		name: "Java", choose: (*stockProducer).leastLoaded,
		dialTimeout: 10 * time.Second, answerTimeout: 30 * time.Second, produceTimeout: 30 * time.Second,
		retry:     backoff{first: 100 * time.Millisecond, most: time.Second, lessPercent: 20, morePercent: 20},
		refresh:   backoff{first: 100 * time.Millisecond, most: time.Second, lessPercent: 20, morePercent: 20},
		reconnect: backoff{first: 50 * time.Millisecond, most: time.Second, lessPercent: 20, morePercent: 20},
	},
	// franz-go 1.22.4, package kgo. config.go has the times, client.go chooses nodes, metadata.go has the pauses and the
	// epochs, and sink.go and topics_and_partitions.go handle refusals.
	{
		name: "franz-go", choose: (*stockProducer).nextInTurn,
		dialTimeout: 10 * time.Second, answerTimeout: 20 * time.Second, produceTimeout: 10 * time.Second,
		retry:      backoff{first: 250 * time.Millisecond, most: 5 * time.Second, lessPercent: 20, morePercent: 20},
		refresh:    backoff{first: 5 * time.Second, most: 5 * time.Second},
		firstLooks: 8, rewinds: 5, parks: true,
	},
}

// backoff is a pause that doubles with each failure, and varies at random.
type backoff struct {
	first, most              time.Duration
	lessPercent, morePercent time.Duration
}

// after returns the pause after a number of failures. It is 0 if there was none.
func (b backoff) after(failures int, draw *sim.Rand) time.Duration {
	if failures == 0 {
		return 0
	}
	pause := min(b.first<<min(failures-1, 16), b.most)
	return min(draw.Duration(pause-pause*b.lessPercent/100, pause+pause*b.morePercent/100), b.most)
}
