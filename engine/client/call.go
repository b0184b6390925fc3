package client

import (
	"errors"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
)

// Outcome is how an operation ended. Every result contains one.
type Outcome struct {
	// Err is None after a success. Otherwise it is the error of the last attempt, or
	// REQUEST_TIMED_OUT if there was no answer. But if the last attempt was cut short by the
	// operation's deadline, by Close or by a cancellation, Err is the error of the attempt before
	// it, because that error says more than a timeout. For the same reason, KAFKA_STORAGE_ERROR of the
	// leader stays while the other nodes only answer that they do not lead.
	Err engine.Code
	// Unknown is set only together with an error. It means that the data of a produce or a deletion
	// may have been written, or may still be written. After an error without Unknown, nothing was
	// written and nothing will be.
	Unknown bool
	// Attempts is the number of requests. UnknownAttempts is the number of requests that may have
	// changed the log although they were not acknowledged.
	Attempts        int
	UnknownAttempts int
	// Repeated means that a request was sent again after an attempt with an unknown outcome.
	Repeated bool
	// Node is the node that was asked last, or 0 if none was asked.
	Node env.NodeID
}

// call is one operation with its attempts.
//
//	begin -> attempt -> answered or timedOut -> finish
//	                                         -> attempt, at once or after a pause (retryLater)
type call struct {
	client   *Client
	key      partitionKey
	anyNode  bool // any node can answer the request
	writes   bool // the operation writes, so its outcome can be unknown
	wait     time.Duration
	deadline time.Duration // on the monotonic clock
	turn     int           // index of the node that is asked next if the leader is not known
	next     env.NodeID    // that node, once the operation has asked nodes in turn; 0 before
	place    int           // index in client.live, or -1 after the operation has ended
	serial   int           // number of the current attempt; answers to other attempts are ignored
	asked    bool          // whether an attempt is in flight; if not, the operation waits for one
	short    bool          // whether the current attempt has less time than usual, because of the deadline
	refuser  env.NodeID    // the leader that has last answered with KAFKA_STORAGE_ERROR, or 0
	timer    env.Timer
	out      Outcome

	sent *sent // the batch of an idempotent producer, or nil

	// ask makes one attempt, which may take at most the time `limit`. It must call `answer` at most
	// once.
	ask  func(node env.NodeID, limit time.Duration, answer func(reply))
	body any // the last answer
	done func()
}

// reply has the fields that the client needs from every answer.
type reply struct {
	code    engine.Code
	unknown bool
	leader  env.NodeID
	epoch   int32
	err     error
	body    any
}

// attempt sends the request to the node that the method `pick` chooses.
func (op *call) attempt() {
	if op.place < 0 {
		return // the operation was closed before its first attempt
	}
	c := op.client
	left := op.deadline - c.clock.Monotonic()
	if left <= 0 {
		op.finish(op.lastFailure())
		return
	}
	limit := min(c.cfg.AttemptTimeout+op.wait, left)
	op.short = limit == left
	op.serial++
	op.asked, op.body = true, nil
	op.out.Attempts++
	op.out.Node = op.pick()
	c.stats.Attempts++
	if op.sent != nil {
		op.sent.noteAttempt()
	}
	serial := op.serial
	op.timer = c.clock.AfterFunc(limit, op.timedOut)
	op.ask(op.out.Node, limit, func(r reply) {
		if op.serial != serial {
			return // the attempt was given up, so its answer is ignored
		}
		op.abandon()
		op.answered(r)
	})
}

// pick returns the leader if it is known, and otherwise the next node in turn.
func (op *call) pick() env.NodeID {
	nodes := op.client.cfg.Nodes
	if !op.anyNode {
		if node := op.client.leaders.of(op.key); node != 0 {
			return node
		}
		// After a failed attempt, the known leader is in doubt, so all nodes are asked in turn. The
		// leader gets a turn even if the configuration does not list it. Otherwise the client would
		// never ask it again.
		if at := op.client.leaders.known[op.key]; at.node != 0 && !slices.Contains(nodes, at.node) {
			nodes = append(slices.Clone(nodes), at.node)
		}
	}
	op.turn %= len(nodes) // the list may have become shorter
	if op.out.Attempts == 1 {
		if i := slices.Index(nodes, op.client.leaders.resume(op.key)); i >= 0 {
			op.turn = i
		}
		op.turn = op.client.silent.skip(nodes, op.turn)
	}
	node := nodes[op.turn]
	op.turn = (op.turn + 1) % len(nodes)
	if node == op.out.Node && len(nodes) > 1 {
		// The last attempt went to this node, because it was the presumed leader. So the next node
		// is asked instead.
		node = nodes[op.turn]
		op.turn = (op.turn + 1) % len(nodes)
	}
	op.next = nodes[op.turn]
	return node
}

// abandon gives up the current attempt, if there is one. If its answer arrives later, it is
// ignored.
func (op *call) abandon() {
	op.serial++
	op.asked = false
	if op.timer != nil {
		op.timer.Stop()
		op.timer = nil
	}
}

// wasSent is called at the end of each attempt whose request may have been sent. It must be called
// before this attempt is counted in UnknownAttempts.
func (op *call) wasSent() { op.out.Repeated = op.out.UnknownAttempts > 0 }

func (op *call) timedOut() {
	op.client.silent.add(op.out.Node)
	op.wasSent()
	op.abandon()
	op.client.stats.Timeouts++
	op.failed(reply{code: engine.RequestTimedOut, unknown: true}, true)
}

// close ends the operation as if its deadline had passed.
func (op *call) close() {
	if op.asked && op.writes {
		op.wasSent()
		op.out.UnknownAttempts++
	}
	op.abandon()
	op.finish(op.lastFailure())
}

// answered handles the answer to the current attempt.
func (op *call) answered(r reply) {
	if r.err == nil {
		op.client.silent.remove(op.out.Node)
	}
	op.body = r.body
	if !errors.Is(r.err, ErrNotSent) {
		op.wasSent()
	}
	switch {
	case r.err != nil:
		// An error of the Conn is handled like a missing answer. But after ErrNotSent it is certain
		// that nothing was written.
		r.code, r.unknown = engine.RequestTimedOut, !errors.Is(r.err, ErrNotSent)
		op.failed(r, true)
	case r.code == engine.None:
		op.recordLeader(r)
		op.finish(engine.None)
	default:
		r.unknown = r.unknown || r.code == engine.RequestTimedOut || r.code == engine.NotEnoughReplicasAfterAppend
		denied := deniesLeadership(r.code)
		if !denied {
			op.recordLeader(r)
		}
		op.failed(r, denied)
	}
}

// deniesLeadership reports whether the code means that the node does not lead the partition.
func deniesLeadership(code engine.Code) bool {
	return code == engine.NotLeaderOrFollower || code == engine.LeaderNotAvailable ||
		code == engine.KafkaStorageError || code == engine.UnknownTopicOrPartition
}

// recordLeader records that the node has answered as the partition's leader.
func (op *call) recordLeader(r reply) {
	if !op.anyNode {
		op.client.leaders.serves(op.key, op.out.Node, r.epoch)
	}
}

// failed is called after a failed attempt, and decides what to do next. The parameter `doubt` is
// true if the node that was asked is perhaps not the leader.
func (op *call) failed(r reply, doubt bool) {
	c := op.client
	op.noteError(r)
	unknown := op.writes && r.unknown
	if unknown {
		op.out.UnknownAttempts++
	}
	redirected := false
	if doubt && !op.anyNode {
		inTurn := c.leaders.of(op.key) != op.out.Node
		c.leaders.doubts(op.key, op.out.Node)
		news := c.leaders.hint(op.key, r.leader, r.epoch)
		redirected = news && r.leader != op.out.Node
		if inTurn && !news {
			// This answer is not newer than what the client knows. The client may still accept the
			// leader that the answer names (see hintInDoubt), but not if the presumed leader itself
			// has sent the answer. Without this rule, two nodes that wrongly name each other as the
			// leader could keep the client from asking any other node.
			c.leaders.hintInDoubt(op.key, r.leader, r.epoch)
		}
	}
	switch {
	case op.sent != nil && op.sent.misplaced(r.code):
		op.sent.sendInNextEpoch()
	case !op.mayRetry(r.code, unknown),
		c.cfg.Retries < 0, c.cfg.Retries > 0 && op.out.Attempts > c.cfg.Retries:
		op.finish(op.out.Err)
	case redirected:
		c.stats.Redirects++
		op.attempt()
	default:
		op.retryLater()
	}
}

// noteError makes the error of an attempt that of the operation, unless the earlier one says more.
func (op *call) noteError(r reply) {
	cutShort := op.short && r.code == engine.RequestTimedOut && op.out.Err != engine.None
	follows := r.code == engine.NotLeaderOrFollower && op.out.Node != op.refuser && (r.leader == op.refuser || r.leader == 0)
	if cutShort || op.refuser != 0 && follows {
		return
	}
	op.out.Err, op.refuser = r.code, 0
	if r.code == engine.KafkaStorageError && r.leader == op.out.Node {
		op.refuser = r.leader
	}
}

// mayRetry reports whether the client may send the same request again. It returns false if the
// request would fail again. After an unknown outcome, it returns true only if Config.RetryUnknown
// is set or the batch is from an idempotent producer.
func (op *call) mayRetry(code engine.Code, unknown bool) bool {
	switch {
	case unknown:
		return op.client.cfg.RetryUnknown || op.sent != nil
	case code == engine.OutOfOrderSequenceNumber:
		return op.sent != nil && !op.sent.first // a retry succeeds once the earlier batches have arrived
	default:
		return code.Transient()
	}
}

// retryLater makes the next attempt after a pause. If the operation would time out during the
// pause, retryLater ends it at once.
func (op *call) retryLater() {
	c := op.client
	pause := op.pause()
	if left := op.deadline - c.clock.Monotonic(); pause >= left {
		op.finish(op.lastFailure())
		return
	}
	op.timer = c.clock.AfterFunc(pause, op.attempt)
}

// pause returns the length of the pause before the next attempt. It is a random value between half
// of the current back-off and all of it, so that clients that failed at the same moment do not all
// retry at the same moment.
func (op *call) pause() time.Duration {
	cfg := &op.client.cfg
	full := cfg.Backoff
	for i := 1; i < op.out.Attempts && full < cfg.MaxBackoff; i++ {
		full *= 2
	}
	full = min(full, cfg.MaxBackoff)
	half := full / 2
	return half + time.Duration(op.client.entropy.Uint64()%uint64(full-half+1))
}

// lastFailure returns the error code for an operation that has run out of time. This is the error of
// the last attempt that has failed, or REQUEST_TIMED_OUT if none has.
func (op *call) lastFailure() engine.Code {
	if op.out.Err == engine.None {
		return engine.RequestTimedOut
	}
	return op.out.Err
}

// finish ends the operation. The caller's function `done` is called later, from the event loop.
func (op *call) finish(code engine.Code) {
	op.out.Err = code
	op.out.Unknown = code != engine.None && op.out.UnknownAttempts > 0
	if code != engine.None {
		op.client.silent.operationFailed(&op.out)
		op.client.leaders.interrupt(op.key, op.next)
	}
	if op.place >= 0 {
		op.client.end(op)
	}
	op.client.clock.Post(op.done)
	if op.sent != nil {
		op.sent.ended()
	}
}
