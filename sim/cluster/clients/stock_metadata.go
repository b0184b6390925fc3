package clients

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/runs"
)

// stockMetadata is what a stock producer believes about the cluster, and the state of its requests for metadata. No run
// lasts until metadata expires, which takes five minutes in all three libraries.
type stockMetadata struct {
	brokers []env.NodeID // as the last answer has advertised them; nil while the producer uses its bootstrap addresses
	leader  env.NodeID   // 0 if there is none, or if it is not among the brokers
	named   env.NodeID   // the leader, even if it is not among the brokers
	epoch   int32

	wanted     bool
	source     *stockConn // the connection that was chosen for the next answer, or nil
	asked      bool       // the request is on that connection
	answeredBy env.NodeID
	answeredNs sim.Time
	refreshNs  sim.Time // no request is sent before then
	fruitless  int      // answers without a new epoch; see library.refresh
	failures   int      // requests without an answer, one after the other
	firstLooks int      // how many of library.firstLooks are left
	rewinds    int      // see library.rewinds

	turn []env.NodeID // the brokers that nextInTurn has not tried since the last answer
	seed int          // counts the bootstrap addresses that nextInTurn has tried
}

func (p *stockProducer) wantMetadata() {
	m := &p.known
	m.wanted = true
	if p.library.asksAtOnce {
		m.refreshNs = 0
		m.fruitless = 0
	}
}

// refresh asks for metadata if the producer wants some and its pause is over.
func (p *stockProducer) refresh() {
	m := &p.known
	if every := sim.Time(p.library.rescan); every > 0 && p.batch != nil && m.leader != 0 && !m.wanted {
		m.wanted = !p.conn(m.leader, false).up && !p.pauses(refreshPause, m.answeredNs+every)
	}
	if !m.wanted || m.asked || p.pauses(refreshPause, m.refreshNs) {
		return
	}
	if m.source == nil || !p.library.parks {
		m.source = p.library.choose(p)
	}
	if !m.source.open() {
		return
	}
	request := kmsg.NewPtrMetadataRequest()
	request.Version = stockMetadataVersion
	request.Topics = []kmsg.MetadataRequestTopic{{Topic: new(p.topic)}}
	m.asked = true
	var attempt *runs.Attempt
	attempt = m.source.send(request, func(body kmsg.Response) {
		m.asked = false
		if response, ok := body.(*kmsg.MetadataResponse); ok {
			p.learn(response, attempt)
		}
	})
	if attempt != nil {
		attempt.Request = fmt.Sprintf("%s asks for the leader of %s/%d", p.library.name, p.topic, p.partition)
	}
}

// attemptsInTurn is how many nodes franz-go tries for one answer before it makes its long pause.
const attemptsInTurn = 4

// notAnswered is called when the connection that was chosen for metadata has failed.
func (p *stockProducer) notAnswered() {
	m := &p.known
	l := p.library
	m.source = nil
	m.failures++
	pause := l.retry.after(m.failures, p.draw)
	if l.parks && m.failures == attemptsInTurn {
		pause = l.refresh.most
		m.failures = 0
	}
	if !l.asksAtOnce {
		m.refreshNs = p.now() + sim.Time(pause)
	}
}

// learn believes an answer.
func (p *stockProducer) learn(response *kmsg.MetadataResponse, attempt *runs.Attempt) {
	m := &p.known
	source := p.known.source
	bootstrapped := m.brokers == nil
	m.source = nil
	m.failures = 0
	m.answeredNs = p.now()
	m.answeredBy = source.node
	m.brokers = nil
	for _, b := range response.Brokers {
		m.brokers = append(m.brokers, env.NodeID(b.NodeID))
	}
	m.turn = p.shuffled(m.brokers)
	leader, epoch := p.leaderOf(response)
	text := fmt.Sprintf("metadata with the nodes %v and %s", m.brokers, leaderText(leader, epoch))
	attempt.Answers(p.c, text, true)
	p.note(source.node, text)
	if epoch > m.epoch && !p.library.asksAtOnce && !p.library.parks {
		m.fruitless = 0
	} else {
		m.fruitless++
	}
	m.wanted = !p.takeLeader(leader, epoch)
	pause := p.library.refresh.after(m.fruitless, p.draw)
	if m.firstLooks--; !m.wanted {
		m.firstLooks = 0
	} else if m.firstLooks > 0 {
		pause = p.library.retry.first
	}
	m.refreshNs = p.now() + sim.Time(pause)
	if bootstrapped && len(source.pending) == 0 { // to a library, a bootstrap address is not the broker that it leads to
		source.close(errHungUp)
		source.failures = 0
		source.redialNs = 0
	}
}

// leaderOf returns the leader of the producer's partition, or 0 if the answer has none with an address.
func (p *stockProducer) leaderOf(response *kmsg.MetadataResponse) (leader env.NodeID, epoch int32) {
	for _, t := range response.Topics {
		for _, part := range t.Partitions {
			if part.Partition != p.partition {
				continue
			}
			leader, _ = leaderIn(part.Leader, part.LeaderEpoch)
			if engine.Code(part.ErrorCode) != engine.None || !slices.Contains(p.known.brokers, leader) {
				leader = 0
			}
			return leader, part.LeaderEpoch
		}
	}
	return 0, -1
}

// takeLeader compares the leader of an answer with the known one. It reports whether the producer is content. After
// "leader -1", librdkafka and Java's client forget their leader and send nothing, whereas franz-go keeps it.
func (p *stockProducer) takeLeader(leader env.NodeID, epoch int32) bool {
	m := &p.known
	l := p.library
	if l.parks {
		if leader == 0 {
			return false
		}
		if m.rewinds++; epoch < m.epoch && (epoch < 0 || m.rewinds <= l.rewinds) {
			return false
		}
		m.rewinds = 0
		if p.batch != nil {
			p.batch.parked = false
		}
	} else if epoch >= 0 && epoch < m.epoch {
		return p.keepLeader()
	}
	p.follow(leader, epoch)
	return leader != 0
}

// keepLeader is called for an answer with an old epoch. It reports whether the answer lists the known leader.
func (p *stockProducer) keepLeader() bool {
	m := &p.known
	if slices.Contains(m.brokers, m.named) {
		m.leader = m.named
		return true
	}
	if m.leader != 0 && p.library.forgetsUnlisted {
		p.follow(0, -1)
	}
	m.leader = 0
	return false
}

// takeHint is called with the leader that a refusal names. It reports whether the producer follows it.
func (p *stockProducer) takeHint(leader env.NodeID, epoch int32) bool {
	m := &p.known
	if leader == 0 || epoch < m.epoch || (epoch == m.epoch && !p.library.takesEqualHint) {
		return false
	}
	if m.brokers != nil && !slices.Contains(m.brokers, leader) {
		m.brokers = append(m.brokers, leader)
	}
	newer := epoch > m.epoch
	p.follow(leader, epoch)
	return newer
}

func (p *stockProducer) follow(leader env.NodeID, epoch int32) {
	m := &p.known
	if p.batch != nil && (epoch > m.epoch || (p.library.parks && leader != m.leader)) { // franz-go has a backoff for each node
		p.batch.retryNs = 0
	}
	m.leader = leader
	m.named = leader
	m.epoch = epoch
}

func (p *stockProducer) shuffled(nodes []env.NodeID) []env.NodeID {
	nodes = slices.Clone(nodes)
	p.draw.Shuffle(len(nodes), func(i, k int) { nodes[i], nodes[k] = nodes[k], nodes[i] })
	return nodes
}

// candidates returns the connections to the advertised nodes, in a random order. If all of them have failed, the producer
// returns to its bootstrap addresses, which are those of all nodes (KIP-899).
func (p *stockProducer) candidates() (conns []*stockConn) {
	m := &p.known
	if !slices.ContainsFunc(m.brokers, func(node env.NodeID) bool { return !p.conn(node, false).failed }) {
		m.brokers = nil
	}
	nodes := m.brokers
	if nodes == nil {
		nodes = p.c.Nodes()
	}
	for _, node := range p.shuffled(nodes) {
		conns = append(conns, p.conn(node, false))
	}
	return conns
}

// lastUsed chooses as librdkafka does: the connected node that has been idle for the fewest seconds. It connects to another
// node only if it has no connection, and prefers one that it has never tried.
func (p *stockProducer) lastUsed() *stockConn {
	return p.best(func(c *stockConn) (class int, rank int64) {
		switch {
		case c.up:
			return 0, (p.now() - c.usedNs) / int64(time.Second)
		case c.tcp != nil:
			return 1, 0
		case c.dialedNs == 0:
			return 2, 0
		}
		return 3, max(c.redialNs, p.now())
	})
}

// leastLoaded chooses as Java's client does: the connected node with the fewest requests. Without a connection, it
// chooses the node that it has not tried for the longest time.
func (p *stockProducer) leastLoaded() *stockConn {
	return p.best(func(c *stockConn) (class int, rank int64) {
		switch {
		case c.up:
			return 0, int64(len(c.pending))
		case c.tcp != nil:
			return 1, 0
		case c.redialNs <= p.now():
			return 2, c.dialedNs
		}
		return 3, c.redialNs
	})
}

// best returns the candidate of the lowest class that has the lowest rank.
func (p *stockProducer) best(rate func(*stockConn) (class int, rank int64)) *stockConn {
	return slices.MinFunc(p.candidates(), func(a, b *stockConn) int {
		classA, rankA := rate(a)
		classB, rankB := rate(b)
		return cmp.Or(cmp.Compare(classA, classB), cmp.Compare(rankA, rankB))
	})
}

// nextInTurn chooses as franz-go does: each advertised node in a random order, whether it is connected or not, and then a
// bootstrap address.
func (p *stockProducer) nextInTurn() *stockConn {
	m := &p.known
	if len(m.turn) == 0 {
		seeds := p.c.Nodes()
		m.seed++
		m.turn = append([]env.NodeID{seeds[m.seed%len(seeds)]}, p.shuffled(m.brokers)...)
	}
	node := m.turn[0]
	m.turn = m.turn[1:]
	return p.conn(node, false)
}
