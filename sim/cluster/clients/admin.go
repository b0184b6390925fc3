package clients

import (
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/checker/clientside"
	"github.com/lockstep-log/lockstep/checker/excuse"
	"github.com/lockstep-log/lockstep/sim"
)

// Administrator is a client that sends all kinds of administrative requests in Kafka's protocol, one after
// the other. Each answer is compared with what its earlier requests have done (see clientside.Facts).
type Administrator struct {
	groupClient
	versions map[int16][2]int16 // the first and the last version of each request; nil until a node has listed them
	facts    clientside.Facts
	rules    []kmsg.CreateACLsRequestCreation // the access rules that it creates and deletes
	topics   []string                         // names of the topics that it has asked for
	chosen   map[string][][]int32             // the nodes that requests have chosen for each partition; nil if they have not
	serial   int                              // number of topics so far
	cluster  string                           // id of the cluster; empty until a node has told it
	logDir   string
	first    int // how many requests are left that prepare the cluster
	closed   bool
	settled  sim.Time // when the cluster had recovered from all faults; 0 until then
	busy     bool
	every    time.Duration // mean pause between two requests
}

// chore sends one request. It calls next() when it has judged the answer, or when there is none.
type chore func(a *Administrator, next func())

// chores are the requests of an administrator.
var chores = []chore{
	(*Administrator).alterUsers, (*Administrator).describeUsers,
	(*Administrator).createRules, (*Administrator).deleteRules, (*Administrator).describeRules,
	(*Administrator).alterQuotas, (*Administrator).describeQuotas,
	(*Administrator).createTopics, (*Administrator).createTopics, (*Administrator).deleteTopics, (*Administrator).growTopics,
	(*Administrator).alterSettings, (*Administrator).alterSettings, (*Administrator).replaceSettings, (*Administrator).describeSettings,
	(*Administrator).describeNode,
	(*Administrator).movePartition, (*Administrator).movePartition, (*Administrator).listMoves, (*Administrator).electLeaders,
	(*Administrator).describeCluster, (*Administrator).describeLogDirs, (*Administrator).alterLogDirs, (*Administrator).logIn,
}

// NewAdministrator returns an administrator with the given client number. It sends about perMinute requests
// in a minute.
func NewAdministrator(c Cluster, number int, perMinute int64) *Administrator {
	draw := c.Scheduler().Rand("administrator", uint64(number))
	return &Administrator{
		groupClient: groupClient{c: c, draw: draw, conn: &kafkaConn{c: c, from: number}},
		first:       8, facts: clientside.Facts{}, rules: drawRules(draw),
		chosen: map[string][][]int32{}, every: time.Minute / time.Duration(perMinute),
	}
}

// Start begins the first request.
func (a *Administrator) Start() {
	a.step()
	newInquirer(a).work()
}

// Close ends the requests. One of them may still be in progress.
func (a *Administrator) Close() { a.closed = true }

// adminPatience is how long an administrator waits for an answer. Nodes answer within 5 s, even if they
// cannot reach the controller.
const adminPatience = 7 * time.Second

func (a *Administrator) step() {
	if a.closed || a.busy {
		return
	}
	do := chores[a.draw.Pick(len(chores))]
	switch {
	case a.versions == nil:
		do = (*Administrator).listVersions
	case a.first > 0: // some access rules and quotas exist from the beginning
		a.first--
		do = []chore{(*Administrator).createRules, (*Administrator).alterQuotas}[a.first%2]
	}
	a.busy = true
	do(a, func() {
		a.busy = false
		a.c.Scheduler().After(a.draw.Duration(0, 2*a.every), a.step)
	})
}

// Settle is called when the cluster has recovered from all faults. Every request must succeed then, and the
// cluster must have everything that it has acknowledged.
func (a *Administrator) Settle() {
	last := []chore{
		(*Administrator).learnVersions, (*Administrator).alterUsers, (*Administrator).alterQuotas, (*Administrator).createRules,
		(*Administrator).describeUsers, (*Administrator).describeRules, (*Administrator).describeQuotas, (*Administrator).describeCluster,
	}
	for range a.topics {
		last = append(last, (*Administrator).describeSettings)
	}
	if a.c.Schedule().Restart != "" && a.draw.Chance(1, 4) && a.crowdFits() {
		last = append(last, (*Administrator).addCrowd)
	}
	var next func()
	next = func() {
		if a.busy = len(last) > 0; a.busy {
			do := last[0]
			last = last[1:]
			do(a, next)
		}
	}
	if a.finishes() {
		a.settled = a.c.Scheduler().Now()
		next()
		a.finishes()
	}
}

// finishes waits for the requests in progress, and reports whether they have ended in time.
func (a *Administrator) finishes() bool {
	ended := a.c.Until(time.Duration(clientside.LastRequests.Limit(0)), func() bool { return !a.busy })
	if !ended {
		a.object("no node answers an administrator")
	}
	return ended
}

// excuses applies an excuse of the oracle for administrative requests, and returns `holds`.
func (a *Administrator) excuses(e *excuse.Excuse, holds bool) bool {
	return a.c.Findings().Excuses(clientside.OracleAdministration, e, holds)
}

// send sends a request to any node, in any version from `least` on that the nodes support. It calls done with
// the response, or with nil if there is none in time. Some requests come from an ordinary user, who may be refused.
func (a *Administrator) send(request kmsg.Request, least int16, done func(kmsg.Response)) {
	if a.conn.user = ""; !a.closed && a.first == 0 && a.draw.Chance(1, 4) {
		a.conn.user = ordinaryUsers[a.draw.Pick(len(ordinaryUsers))]
	}
	v := a.versions[request.Key()]
	request.SetVersion(int16(a.draw.Between(int64(max(v[0], least)), int64(v[1]))))
	a.ask(anyNode(a.c, a.draw), request, adminPatience, done)
}

func (a *Administrator) object(format string, args ...any) {
	a.c.Findings().Violate(clientside.OracleAdministration, fmt.Sprintf(format, args...))
}

// outcomeOf judges the error code of a request that changes something. The request may be refused with one of
// the `allowed` codes.
func (a *Administrator) outcomeOf(what string, code int16, allowed ...int16) clientside.Outcome {
	denied := a.conn.user != "" && slices.Contains(denials, code)
	return clientside.JudgeCode(a.c.Findings(), what, code, denied || slices.Contains(allowed, code))
}

// sees has a value in an answer compared with what the administrator knows. If the answer may be old, earlier
// values are possible, too.
func (a *Administrator) sees(name, value string, mayBeOld bool) {
	a.facts.Judge(a.c.Findings(), name, value, mayBeOld, a.c.Scheduler().Now())
}

// change notes the effect of a request.
func (a *Administrator) change(name, value string, o clientside.Outcome) {
	a.facts.Of(name).Change(value, o, a.c.Scheduler().Now())
}

// mayLack reports whether a thing may not exist now.
func (a *Administrator) mayLack(name string) bool {
	return a.facts.Of(name).MayBe("")
}

// learnVersions repeats listVersions until some node has answered it, because all other requests need the versions.
func (a *Administrator) learnVersions(next func()) {
	a.listVersions(func() {
		if a.versions == nil {
			a.c.Scheduler().After(100*time.Millisecond, func() { a.learnVersions(next) })
			return
		}
		next()
	})
}

// listVersions asks a node which versions of the requests it supports.
func (a *Administrator) listVersions(next func()) {
	request := kmsg.NewPtrApiVersionsRequest()
	request.Version = int16(a.draw.Pick(3))
	a.ask(anyNode(a.c, a.draw), request, adminPatience, func(r kmsg.Response) {
		if r != nil {
			a.versions = map[int16][2]int16{}
			for _, one := range r.(*kmsg.ApiVersionsResponse).ApiKeys {
				a.versions[one.ApiKey] = [2]int16{one.MinVersion, one.MaxVersion}
			}
		}
		next()
	})
}

// codes of refusals for which the state of the whole cluster is the reason.
const (
	policyViolation   = 44
	invalidConfig     = 40
	unknownTopic      = 3
	topicExists       = 36
	invalidPartitions = 37
	invalidFactor     = 38
	invalidPlacement  = 39
	invalidTopic      = 17
	invalidRequest    = 42
	notFound          = 91
	duplicate         = 92
	unacceptable      = 93

	unsupportedMechanism = 33
	nothingMoves         = 85
)
