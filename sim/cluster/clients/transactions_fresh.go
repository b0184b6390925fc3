package clients

import (
	"fmt"
	"hash/fnv"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/excuse"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// OracleRoomForIDs is the oracle for coordinators that have as many transactional ids as they may.
var OracleRoomForIDs = runs.Declare(freshIDs, checker.Oracle{
	Name:    "room-for-ids",
	About:   "a transactional id makes room for a new one when it has finished longer ago than the longest timeout, and not before",
	Meaning: "A program could not repeat a recent commit, or got no new transactional id although the old ones were of no use.",
})

var freshIDs = runs.Subject{Runs: "runs with a new id for each transaction", In: func(s *schedule.Schedule) bool {
	return s.Workload.FreshIDs && s.Workload.TransactionalIDs > 0
}}

var (
	clocksFarApart = excuse.Declare(excuse.Excuse{
		Name: "clocks-far-apart", Oracles: []string{OracleRoomForIDs},
		When: "two clocks are or were more than a minute apart", Until: excuse.EndOfRun,
		EngineLimit: true,
	})
	idForgottenEarly = excuse.Declare(excuse.Excuse{
		Name: "id-forgotten-early", Oracles: []string{OracleRoomForIDs},
		When: "an id is forgotten too early", Plus: "as much as two clocks are or were apart",
		EngineLimit: true,
	})
	roomTime = excuse.Declare(excuse.Excuse{
		Name: "room-for-new-ids", Oracles: []string{OracleRoomForIDs},
		When: "new ids are refused just after the last transaction has ended", For: 30 * time.Second, Plus: "twice the timeout of transactions and twice the difference of the clocks",
	})
)

// freshJob takes a new transactional id for each transaction, and later repeats some of its commits, as Flink
// does. Its transactions have no records. All its ids have one coordinator, which no other producer uses.
type freshJob struct {
	router
	home     uint32 // the coordinator's partition
	next     int    // number of the next id to try
	commits  []freshCommit
	lost     string        // the youngest id whose commit could not be repeated, or ""
	lostAt   time.Duration // at most this long after its end
	repeated uint64        // number of repeated commits that got an answer
}

// freshCommit is a commit that was acknowledged.
type freshCommit struct {
	request kmsg.EndTxnRequest
	asked   sim.Time
}

// homeOf returns the partition of __consumer_offsets that stores a transactional id.
func homeOf(id string) uint32 {
	h := fnv.New32a()
	_, _ = h.Write([]byte(id)) // writing to a hash never fails
	return h.Sum32() % 16
}

func newFreshJob(q *Transactions, number int) *freshJob {
	j := &freshJob{router: newRouter(q, number, "", q.c.Scheduler().Rand("fresh ids", 0))}
	for j.home < 15 && slices.ContainsFunc(q.ids, func(id *transactionalID) bool { return homeOf(id.name) == j.home }) {
		j.home++
	}
	return j
}

func (j *freshJob) run(t *env.Task) {
	for !j.q.closed {
		if id, self, ok := j.begin(t); ok {
			j.commit(t, id, self)
		}
		if n := len(j.commits); n > 0 {
			j.repeat(t, &j.commits[max(0, n-1-j.draw.Pick(8))])
		}
		j.q.sleep(t, j.draw.Duration(0, 200*time.Millisecond))
	}
}

// begin asks for a producer with an id that was never used.
func (j *freshJob) begin(t *env.Task) (id string, self identity, ok bool) {
	for id == "" || homeOf(id) != j.home {
		j.next++
		id = fmt.Sprint("job-", j.next)
	}
	request := kmsg.NewPtrInitProducerIDRequest()
	request.TransactionalID, request.TransactionTimeoutMillis = &id, int32(TransactionTimeout(&j.q.c.Schedule().Workload).Milliseconds())
	j.own.group = id
	a, code, _ := j.tell(t, &j.own, request)
	if code != 0 {
		return "", noIdentity, false
	}
	got := a.(*kmsg.InitProducerIDResponse)
	return id, identity{got.ProducerID, got.ProducerEpoch}, true
}

// commit runs a transaction, and gives it up at the first error.
func (j *freshJob) commit(t *env.Task, id string, self identity) {
	add := kmsg.NewPtrAddPartitionsToTxnRequest()
	add.TransactionalID, add.ProducerID, add.ProducerEpoch = id, self.ID, self.Epoch
	add.Topics = []kmsg.AddPartitionsToTxnRequestTopic{{Topic: TransactionTopic, Partitions: []int32{0}}}
	if _, code, _ := j.tell(t, &j.own, add); code != 0 {
		return
	}
	commit := kmsg.EndTxnRequest{TransactionalID: id, ProducerID: self.ID, ProducerEpoch: self.Epoch, Commit: true}
	one := freshCommit{commit, j.q.c.Scheduler().Now()}
	if _, code, _ := j.tell(t, &j.own, &one.request); code == 0 {
		j.commits = append(j.commits, one)
	}
}

func (j *freshJob) repeat(t *env.Task, one *freshCommit) {
	_, code, _ := j.tell(t, &j.own, &one.request)
	if code != noAnswer {
		j.repeated++
	}
	age := time.Duration(j.q.c.Scheduler().Now() - one.asked)
	if code == invalidProducerIDMapping && (j.lost == "" || age < j.lostAt) {
		j.lost, j.lostAt = one.request.TransactionalID, age
	}
}

// JudgeFreshIDs is called after Settle. `wrong` is how far apart the times of day of two nodes may have been.
func (q *Transactions) JudgeFreshIDs(wrong time.Duration) {
	j, s := q.fresh, q.c.Schedule()
	if j == nil || q.c.Excuses().Excuses(OracleRoomForIDs, clocksFarApart, wrong > time.Minute) {
		return
	}
	stays := TransactionTimeout(&s.Workload)
	within := time.Duration(roomTime.Limit(int64(2 * (stays + wrong))))
	if expiry := time.Duration(s.Engine.TransactionalIDExpiryNs); expiry > 0 {
		stays = min(stays, expiry)
	}
	q.c.Judged(OracleRoomForIDs, j.repeated+1)
	if early := stays - j.lostAt; j.lost != "" && early > 0 && !q.c.Excuses().Allows(OracleRoomForIDs, idForgottenEarly, int64(early), int64(wrong)) {
		q.c.Violate(OracleRoomForIDs, fmt.Sprintf("%s was forgotten %v after its commit, but must stay for %v", j.lost, j.lostAt, stays), "")
	}
	left := 1 + min(s.Engine.MaxTransactionalIDs, 20) // more than fit, if the limit is a sensible one
	q.tasks.Go("new ids", func(t *env.Task) {
		for left > 0 {
			if _, _, ok := j.begin(t); ok {
				left--
			} else {
				q.sleep(t, coordinatorPause)
			}
		}
	})
	if !q.c.Until(within, func() bool { return left <= 0 }) {
		q.c.Violate(OracleRoomForIDs, fmt.Sprintf("new transactional ids are refused for %v, although all transactions have ended", within), "")
		left = 0
	}
}
