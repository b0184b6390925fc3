package clients

import (
	"fmt"
	"hash/fnv"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/checker/clientside"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/sim"
)

// freshJob takes a new transactional id for each transaction, and later repeats some of its commits, as Flink
// does. Its transactions have no records. All its ids have one coordinator, which no other producer uses.
type freshJob struct {
	router
	home     uint32 // the coordinator's partition
	next     int    // number of the next id to try
	commits  []freshCommit
	repeated clientside.RepeatedCommits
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
	for j.home < 15 && slices.ContainsFunc(q.ids, func(id *transactionalID) bool { return homeOf(id.Name) == j.home }) {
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
		age := time.Duration(j.q.c.Scheduler().Now() - one.asked)
		j.repeated.Answered(one.request.TransactionalID, age, code == invalidProducerIDMapping)
	}
}

// JudgeFreshIDs is called after Settle. `wrong` is how far apart the times of day of two nodes may have been.
func (q *Transactions) JudgeFreshIDs(wrong time.Duration) {
	j, s := q.fresh, q.c.Schedule()
	if j == nil {
		return
	}
	expiry := time.Duration(s.Engine.TransactionalIDExpiryNs)
	within, judged := j.repeated.Judge(q.c.Findings(), TransactionTimeout(&s.Workload), expiry, wrong)
	if !judged {
		return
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
		q.c.Findings().Violate(clientside.OracleRoomForIDs, fmt.Sprintf(
			"new transactional ids are refused for %v, although all transactions have ended", within))
		left = 0
	}
}
