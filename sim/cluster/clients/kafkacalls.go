package clients

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/sim/runs"
)

// target is the partition that a request is about, and the node that gets the request.
type target struct {
	node      env.NodeID
	topic     string
	partition int32
}

// kafkaCall is a fetch or a produce of a single partition. The client still waits for the answer.
type kafkaCall[Request, Response any] struct {
	target
	r        Request
	done     func(Response, error)
	attempt  *runs.Attempt
	follower bool // the node is a follower that the leader has named for fetches
}

// kafkaCalls are calls that a client makes at the same virtual time. Calls to the same node share a
// request.
type kafkaCalls[Request, Response any] []*kafkaCall[Request, Response]

// add adds a call to the list. The calls in the list are sent a little later, but at the same
// virtual time. The function `send` is called once for each request, with the calls that share this
// request.
func (l *kafkaCalls[Request, Response]) add(n *kafkaConn, call *kafkaCall[Request, Response], send func(kafkaCalls[Request, Response])) {
	n.c.Probes().Asks(n.from, call.node)
	if len(*l) == 0 {
		n.c.Scheduler().After(0, func() {
			for len(*l) > 0 {
				now, later := l.sharing()
				*l = later
				send(now)
			}
		})
	}
	*l = append(*l, call)
}

// sharing splits the list in two: `now` has the calls that fit into one request, and `later` has
// the others. A request goes to one node, and has at most one call for each partition.
func (l kafkaCalls[Request, Response]) sharing() (now, later kafkaCalls[Request, Response]) {
	for _, one := range l {
		same := func(o *kafkaCall[Request, Response]) bool { return o.target == one.target }
		if one.node != l[0].node || slices.ContainsFunc(now, same) {
			later = append(later, one)
		} else {
			now = append(now, one)
		}
	}
	return now, later
}

// exchange sends the request that the calls share. When the response arrives, it runs the function
// `answered` once for each call. This function passes the call's result to the client, or returns
// false if the response does not contain the result.
func (l kafkaCalls[Request, Response]) exchange(n *kafkaConn, request kmsg.Request, answered func(*kafkaCall[Request, Response], kmsg.Response) bool) {
	first := n.exchange(l[0].node, request, func(response kmsg.Response) {
		for i, call := range l {
			if i > 0 {
				call.attempt.Ends(n.c.Scheduler().Now(), nil)
			}
			if !answered(call, response) {
				n.garbled(call.node, request, fmt.Errorf("the response lacks %s/%d", call.topic, call.partition))
			}
		}
	}, func(err error) {
		var none Response
		for i, call := range l {
			if i > 0 {
				call.attempt.Ends(n.c.Scheduler().Now(), err)
			}
			call.done(none, err)
		}
	})
	for i, call := range l {
		if call.attempt = first; i > 0 {
			call.attempt = n.c.Observe(n.from, call.node, "")
		}
	}
}
