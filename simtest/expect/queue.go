package expect

import "time"

// Delivery is something that a queue promises.
type Delivery string

// The promises of a queue. Whatever it promises, it delivers no item that nobody has added, or whose Add has Failed.
const (
	AtLeastOnce Delivery = "at-least-once" // no acknowledged item is lost
	AtMostOnce  Delivery = "at-most-once"  // no item is delivered twice
	ExactlyOnce Delivery = "exactly-once"  // both

	// InOrder means that a consumer gets an item after those that were acknowledged before its Add began, and after the
	// earlier ones of its producer that are acknowledged at all. An item that is added or delivered again may come late.
	InOrder Delivery = "in-order"
)

// DurableAfter is AtLeastOnce for servers that sync periodically. When a server goes down, the items that were
// acknowledged in the last d may be lost, but none that was acknowledged before the Add of a surviving one began. Time
// in which a fault pauses or slows a server or its disk does not count. For a set, use a Queue with Add and Members.
func DurableAfter(d time.Duration) Delivery { return Delivery("durable-after-" + d.String()) }

// Set records the operations on a set that only grows.
type Set struct{ name string }

// NewSet names a set, which starts empty.
func NewSet(name string) Set { return Set{name} }

// Add begins to add an item.
func (s Set) Add(item string) Op { return begin("add", s.name, item) }

// Members begins to read the whole set. Pass all items to OK. They must include each item that was acknowledged or read
// before, and none more often than it was added.
func (s Set) Members() Op { return begin("members", s.name) }

// Queue records the operations on a queue, or on one partition of a topic.
type Queue struct{ name string }

// NewQueue declares a queue, which starts empty. All its clients use the same name and promises.
func NewQueue(name string, promised ...Delivery) Queue {
	words := []string{name}
	for _, p := range promised {
		words = append(words, string(p))
	}
	connect().say("queue", words...)
	return Queue{name}
}

// Add begins to add an item, which no other Add has unless it repeats this one. Name the producer if the queue keeps the
// order of its items although several are in flight, and pass "" otherwise. The names of producers and consumers count
// only on the caller's machine.
func (q Queue) Add(item, producer string) Op { return begin("add", q.name, item, producer) }

// Take begins to receive items. Pass them to OK, in their order. A Take of unknown outcome may have removed one item,
// so end it with Failed if the queue delivers an item again until it is confirmed.
func (q Queue) Take(consumer string) Op { return begin("take", q.name, consumer) }

// Drain is a Take that goes on until the queue is empty. If it ends with OK, each item that was acknowledged before it
// began must be taken by the end of the run. Only Drain and Members can show that an item is lost. A Drain of unknown
// outcome may have removed any number of items, so no loss shows after it.
func (q Queue) Drain(consumer string) Op { return begin("drain", q.name, consumer) }

// Members begins to read a queue that keeps its items after they are taken, such as a topic, from its beginning to its
// end. Pass all items to OK, in their order.
func (q Queue) Members() Op { return begin("members", q.name) }
