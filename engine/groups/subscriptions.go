package groups

import (
	"encoding/binary"
	"regexp"
	"slices"
)

// readTopics returns a function that reports whether a member of a group subscribes to a topic. The
// result `known` is false if the protocol type of the group is not "consumer". The coordinator cannot
// read the subscriptions in such a group.
func (c *Coordinator) readTopics(id string) (reads func(topic string) bool, known bool) {
	if g := c.consumers[id]; g != nil {
		now := g.now.reads()
		before := c.replicatedConsumers(id).reads() // the change between them may still fail
		return func(topic string) bool { return now(topic) || before(topic) }, true
	}
	g := c.groups[id]
	switch {
	case g == nil || len(g.members) == 0:
		mayResume := c.host.State().Group(id).mayResume()
		return func(string) bool { return mayResume }, true
	case g.protocolType != consumerType:
		return nil, false
	}
	var topics []string
	for _, m := range g.members {
		some, ok := subscribedTopics(metadata(m.protocols, g.protocol))
		// During a rebalance, members may yet add topics, and the next coordinator would go on with the former members.
		if !ok || g.phase != stable {
			return func(string) bool { return true }, true
		}
		topics = append(topics, some...)
	}
	return func(topic string) bool { return slices.Contains(topics, topic) }, true
}

// reads returns a function that reports whether any member of the group subscribes to a topic.
func (c *Consumers) reads() func(topic string) bool {
	names, patterns := map[string]bool{}, map[string]*regexp.Regexp{}
	for _, m := range c.Members {
		for _, name := range m.Names {
			names[name] = true
		}
		if compiled, err := compilePattern(m.Pattern); err == nil && m.Pattern != "" {
			patterns[m.Pattern] = compiled
		}
	}
	return func(topic string) bool {
		for _, p := range patterns { //lockstep:unordered one match is enough
			if p.MatchString(topic) {
				return true
			}
		}
		return names[topic]
	}
}

// subscribedTopics reads the topics from the subscription of a consumer
// (ConsumerProtocolSubscription in Kafka). The result `ok` is false if the subscription has another
// format.
func subscribedTopics(subscription []byte) (topics []string, ok bool) {
	f := fields{b: subscription}
	f.number(2) // the version
	for range f.count() {
		topics = append(topics, f.text())
	}
	return topics, !f.bad
}

// namedPartition is a partition in a subscription or in an assignment.
type namedPartition struct {
	topic  string
	number int
}

// givesUp reports whether a consumer has to give up partitions (KIP-429). These are the partitions
// that it had when it joined the present generation, and that its new assignment lacks. No other
// member gets them in this generation. After the consumer has given them up, it joins again, and then
// other members can get them.
func givesUp(subscription, assignment []byte) bool {
	f := fields{b: subscription}
	if f.number(2) < 1 {
		return false // a subscription of version 0 does not list the partitions that the consumer kept
	}
	for range f.count() {
		f.text()
	}
	f.skip(max(f.number(4), 0)) // data of the assignor; its length is -1 if there is none
	kept := f.partitions()
	has := map[namedPartition]bool{}
	if g := (fields{b: assignment}); len(assignment) > 0 {
		g.number(2) // the version
		for _, p := range g.partitions() {
			has[p] = true
		}
		f.bad = f.bad || g.bad
	}
	return !f.bad && slices.ContainsFunc(kept, func(p namedPartition) bool { return !has[p] })
}

// fields decodes the subscriptions and assignments of Kafka's consumers
// (ConsumerProtocolSubscription and ConsumerProtocolAssignment). Numbers are big-endian, the length
// of a text is an int16, and the length of a list is an int32. After an error, `bad` is true and
// all results are 0 or empty.
type fields struct {
	b   []byte
	bad bool
}

// skip removes and returns the next n bytes.
func (f *fields) skip(n int) []byte {
	if n < 0 || n > len(f.b) {
		f.b, f.bad = nil, true
		return nil
	}
	skipped := f.b[:n]
	f.b = f.b[n:]
	return skipped
}

// number reads a signed number of 2 or 4 bytes.
func (f *fields) number(size int) int {
	b := f.skip(size)
	switch {
	case b == nil:
		return 0
	case size == 2:
		return int(int16(binary.BigEndian.Uint16(b)))
	default:
		return int(int32(binary.BigEndian.Uint32(b)))
	}
}

// count reads the length of a list. Each element has at least two bytes, so the list is invalid if
// fewer than two bytes per element are left.
func (f *fields) count() int {
	n := f.number(4)
	if n < 0 || n > len(f.b)/2 {
		f.b, f.bad = nil, true
		return 0
	}
	return n
}

func (f *fields) text() string { return string(f.skip(f.number(2))) }

func (f *fields) partitions() (all []namedPartition) {
	for range f.count() {
		topic := f.text()
		for range f.count() {
			all = append(all, namedPartition{topic, f.number(4)})
		}
	}
	return all
}
