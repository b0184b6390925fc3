package judge

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/excuse"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/runs"
)

// oracleSettings is the oracle that ties the metadata to the operator's requests. Other oracles take the settings of a topic
// from the metadata, so they would follow an engine that stores wrong ones.
var oracleSettings = runs.Declare(runs.Managed, checker.Oracle{
	Name: "topic-settings", About: "a node that acknowledges settings of a topic has them in its metadata",
	Meaning: "A topic has other settings than the operator has given it.",
})

var minISRRaised = excuse.Declare(excuse.Excuse{
	Name: "min-isr-raised", Oracles: []string{checker.Durability},
	When: "a leader has only just learnt of a higher min ISR", For: 500 * time.Millisecond,
})

// Settings is the state of the oracles for the settings of topics.
type Settings struct {
	*Judge
	requests []*SettingsRequest
	raised   perMember[raisedMinISR]
}

// SettingsRequest is a request of the operator that sets settings of a topic.
type SettingsRequest struct {
	topic  string
	set    []metadata.Setting
	sentNs sim.Time
	overNs sim.Time // since when no copy of the request can take effect; 0 if one still may
}

// Requested is called before the operator sends a command for the first time. It returns nil if that sets no setting.
func (c *Settings) Requested(command metadata.Command) *SettingsRequest {
	r := &SettingsRequest{sentNs: c.Now()}
	switch command := command.(type) {
	case metadata.CreateTopic:
		r.topic = command.Name
		r.set = command.Configs
	case metadata.AlterTopic:
		r.topic = command.Name
		r.set = command.Set
	default:
		return nil
	}
	c.requests = append(c.requests, r)
	return r
}

// Repeated is called when the operator sends the request again, as it does if the acknowledgement was lost.
func (r *SettingsRequest) Repeated() { r.overNs = 0 }

// Acknowledges is called when a node with the metadata s acknowledges a request. If that was the first attempt, no other
// copy of the request exists.
func (c *Settings) Acknowledges(r *SettingsRequest, node env.NodeID, s *metadata.State, firstAttempt bool) {
	if firstAttempt {
		r.overNs = c.Now()
	}
	t := s.Topic(r.topic)
	if t == nil || t.Deleting {
		return // the oracle topic-exists judges that
	}
	configs := s.ConfigsOf(s.Partition(t.Group(0)))
	for _, want := range r.set {
		got, _ := configs.Get(want.Key)
		mayHaveSet := func(o *SettingsRequest) bool {
			return o.topic == r.topic && (o.overNs == 0 || o.overNs >= r.sentNs) && slices.Contains(o.set, metadata.Setting{Key: want.Key, Value: got})
		}
		problem := ""
		if !slices.ContainsFunc(c.requests, mayHaveSet) {
			problem = fmt.Sprintf("node %d acknowledges that %v of topic %s is %d, but its metadata has %d", node, want.Key, r.topic, want.Value, got)
		}
		c.found.Rule(oracleSettings, problem)
	}
}

// raisedMinISR measures for how long a leader has acknowledged records by a lower min ISR than its metadata has.
type raisedMinISR struct {
	lastNs, forNs sim.Time
}

// longestAckGap is how much of the time between two acknowledgements counts. The node may have been paused for the rest.
const longestAckGap = sim.Time(100 * time.Millisecond)

// minISRFor returns on how many replicas the entry of an EventProduceAcked must be durable, in a managed cluster.
func (c *Settings) minISRFor(p *view.Process, m *view.Member, e *env.Event) uint64 {
	least, _ := minISROn(p, m.Group)
	r := c.raised.of(m)
	if uint64(least) <= e.MinISR() {
		*r = raisedMinISR{}
		return e.MinISR()
	}
	if r.lastNs != 0 {
		r.forNs += min(c.Now()-r.lastNs, longestAckGap)
	}
	r.lastNs = c.Now()
	if c.found.Allows(checker.Durability, minISRRaised, r.forNs, 0) {
		return e.MinISR()
	}
	return uint64(least)
}
