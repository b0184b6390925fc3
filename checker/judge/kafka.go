package judge

import (
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/clientside"
	"github.com/lockstep-log/lockstep/checker/excuse"
	"github.com/lockstep-log/lockstep/checker/models/accessmodel"
	"github.com/lockstep-log/lockstep/checker/models/logmodel"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/access"
	"github.com/lockstep-log/lockstep/engine/kafka"
	"github.com/lockstep-log/lockstep/engine/quota"
	"github.com/lockstep-log/lockstep/sim/cluster/clients"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/runs"
)

// Package engine/kafka translates the answers of the engine, so what Kafka's clients get is judged once more.

// oracleOverload is the oracle for what Kafka's clients hear from a node that has reached a limit.
var oracleOverload = runs.Declare(runs.KafkaClients, checker.Oracle{
	Name: "overload", About: "a node at one of its limits does not tell Kafka clients that the leader has changed, and their fetches wait for the disk instead of being refused",
	Meaning: "A busy leader sent a Kafka client in search of another one, or refused to read a partition because it was reading others.",
})

var (
	processEnds = excuse.Declare(excuse.Excuse{
		Name: "last-answers", Oracles: []string{oracleOverload},
		When: "the process is exiting, so the reasons for its last answers are not seen", Until: "it has exited",
	})
	rulesChanged = excuse.Declare(excuse.Excuse{
		Name: "rules-changed", Oracles: []string{accessmodel.Oracle},
		When: "the access rules have changed during the request, so both the old and the new ones may have decided", Until: "the next request",
	})
	offsetsHidden = excuse.Declare(excuse.Excuse{
		Name: "offsets-hidden", Oracles: []string{checker.CommittedOffsets},
		When: "an ordinary user fetches offsets, and may not see all of them", Until: "the next request",
	})
)

// Kafka has the oracles for responses in Kafka's protocol.
type Kafka struct {
	*Judge
	listeners perProcess[listener]
}

// listener is what the oracles know about the Kafka requests of a process.
type listener struct {
	meter  accessmodel.Meter
	doubts doubts
}

// Asked is called when a request with the bytes b arrives at a node. It returns a function that must be called
// with the response.
func (c *Kafka) Asked(p *view.Process, r *kafka.Request, b []byte) func(*kafka.Response) {
	judge, doubts := c.judges(p, r, b), c.listeners.of(p).doubts.count
	confirmed := c.Messages.readsOffsets(p, r.Body)
	return func(a *kafka.Response) {
		confirmed(a.Body)
		c.judgePause(p, r, a)
		c.judgeResponse(p, doubts, a.Body)
		judge(a.Body)
	}
}

// doubts remembers when the engine last gave a reason to look for another leader of a partition.
type doubts struct {
	count uint64 // such answers so far
	last  map[namedPartition]uint64
}

type namedPartition struct {
	topic     string
	partition int32
}

// noteDoubt is called for each answer of the engine.
func (c *Kafka) noteDoubt(p *view.Process, a *clientAnswer) {
	switch {
	case p == nil, a.code == engine.None, a.code == engine.ThrottlingQuotaExceeded:
	case a.code == engine.RequestTimedOut && a.kind != checker.Fetch: // fetches have no code for it
	default:
		d := &c.listeners.of(p).doubts
		if d.count++; d.last == nil {
			d.last = map[namedPartition]uint64{}
		}
		d.last[namedPartition{a.topic, a.partition}] = d.count
	}
}

// judgeResponse checks a response to a Kafka client. `before` is doubts.count at the arrival of the request.
func (c *Kafka) judgeResponse(p *view.Process, before uint64, response kmsg.Response) {
	if c.found.Excuses(oracleOverload, processEnds, p.Host.Process != p) {
		return
	}
	told := func(topic string, partition int32, code int16) {
		if engine.Code(code) == engine.None || c.listeners.of(p).doubts.last[namedPartition{topic, partition}] > before {
			return // after a real error of the engine, no code is wrong
		}
		wrong := ""
		if engine.Code(code) == engine.NotLeaderOrFollower {
			wrong = fmt.Sprintf("node %d answers a Kafka request (%s) for %s/%d with %v, although it is only busy",
				p.Host.ID, kmsg.NameForKey(response.Key()), topic, partition, engine.Code(code))
		}
		c.found.Rule(oracleOverload, wrong)
	}
	switch r := response.(type) {
	case *kmsg.ProduceResponse:
		for _, t := range r.Topics {
			for _, a := range t.Partitions {
				told(t.Topic, a.Partition, a.ErrorCode)
			}
		}
	case *kmsg.FetchResponse:
		for _, t := range r.Topics {
			for _, a := range t.Partitions {
				told(t.Topic, a.Partition, a.ErrorCode)
				if wrong := logmodel.WrongMarkers(a.RecordBatches); wrong != "" {
					c.found.Violate(clientside.OracleKafka, fmt.Sprintf("node %d answers a fetch of %s/%d: %s", p.Host.ID, t.Topic, a.Partition, wrong))
				}
			}
		}
	case *kmsg.ListOffsetsResponse:
		for _, t := range r.Topics {
			for _, a := range t.Partitions {
				told(t.Topic, a.Partition, a.ErrorCode)
			}
		}
	case *kmsg.DeleteRecordsResponse:
		for _, t := range r.Topics {
			for _, a := range t.Partitions {
				told(t.Topic, a.Partition, a.ErrorCode)
			}
		}
	}
}

// judgeTurn checks that the fetch of a Kafka client is not refused because of FetchBytes.
func (c *Kafka) judgeTurn(p *view.Process, r *engine.FetchRequest, a *engine.FetchResponse) {
	if r.Group != nil && a.Err == engine.ThrottlingQuotaExceeded && !c.found.Excuses(oracleOverload, lowPartitionLimits, c.Answers.limitsPartitions(checker.Fetch)) {
		c.found.Rule(oracleOverload, fmt.Sprintf("node %d refuses to read %s/%d for a Kafka client, although few requests wait for this partition", p.Host.ID, r.Topic, r.Partition))
	}
}

// judges returns a function that tells the oracles about the answer to a request, which has the bytes b.
func (c *Kafka) judges(p *view.Process, r *kafka.Request, b []byte) func(kmsg.Response) {
	judge, ordinary := func(kmsg.Response) {}, r.Principal != access.UserPrefix+clients.SuperUser
	if r.Body == nil {
		return judge
	}
	body := r.Body
	if ordinary {
		again, _ := kafka.ReadRequest(b) // the server removes from r.Body what the user may not do
		body = again.Body
	}
	if _, offsets := body.(*kmsg.OffsetFetchRequest); c.Coordinators.model != nil && !c.found.Excuses(checker.CommittedOffsets, offsetsHidden, ordinary && offsets) {
		judge = c.Coordinators.model.Asked(p.Host.ID, body)
	}
	if !ordinary {
		return judge
	}
	before := accessRules(p)
	return func(a kmsg.Response) {
		judge(a)
		now := accessRules(p)
		if c.found.Excuses(accessmodel.Oracle, rulesChanged, len(now) != len(before) || len(now) > 0 && &now[0] != &before[0]) {
			return
		}
		seen, u := body.ResponseKind(), accessmodel.User{Principal: r.Principal, Host: r.Host, Rules: now}
		if err := seen.ReadFrom(a.AppendTo(nil)); err != nil {
			c.found.Rule(accessmodel.Oracle, err.Error())
			return
		}
		problem := u.Judge(body, seen)
		if problem != "" {
			problem = fmt.Sprintf("%s from %q, %s version %d: %s", r.Principal, r.Host, kmsg.NameForKey(r.Key), r.Version, problem)
		}
		c.found.Rule(accessmodel.Oracle, problem)
	}
}

// judgePause tells the oracle for quotas how long a client has to pause after a request.
func (c *Kafka) judgePause(p *view.Process, r *kafka.Request, a *kafka.Response) {
	used := accessmodel.Used{quota.RequestTime: int64(r.Spent)}
	switch kmsg.Key(r.Key) {
	case kmsg.Produce:
		used[quota.ProducedBytes] = int64(r.Size)
	case kmsg.Fetch:
		used[quota.FetchedBytes] = int64(a.RecordBytes())
	default:
	}
	var quotas []quota.Quota
	if state := p.Node.Cluster(); state != nil {
		quotas = state.Quotas().All()
	}
	meter := &c.listeners.of(p).meter
	meter.Excuses = &c.found.Tally
	problem := meter.Judge(p.Monotonic(), quotas, strings.TrimPrefix(r.Principal, access.UserPrefix), r.Client, used, a.Pause)
	if told, ok := a.Body.(kmsg.ThrottleResponse); ok && problem == "" {
		if ms, _ := told.Throttle(); int64(ms) != a.Pause.Milliseconds() {
			problem = fmt.Sprintf("a client that has to pause for %v is told %d ms", a.Pause, ms)
		}
	}
	c.found.Rule(accessmodel.OracleQuotas, problem)
}

// accessRules returns the access rules that the node knows. It is the same list until the rules change.
func accessRules(p *view.Process) []access.Rule {
	if state := p.Node.Cluster(); state != nil {
		return state.Rules().All()
	}
	return nil
}
