package perfetto

import (
	"fmt"
	"slices"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/tools/story"
)

// clients draws the requests of clients.
type clients struct {
	d *drawing
	// `again` maps a request to the time at which the client repeated it.
	again    map[*runs.Attempt]int64
	requests map[*runs.Attempt]*request
	sent     map[link][]*request // requests for which `sender` has found no message yet, oldest first
	// answers maps a message to the requests that it answers.
	answers map[arrival][]*request
	pending crowd
}

type link struct{ from, to netmodel.Addr }

// arrival identifies a message by its sender, its receiver and the time at which it arrives.
type arrival struct {
	link
	atNs int64
}

// request is a client's request. If the request was answered, one slice shows the request and its
// answer. If the request was never answered, the slice shows only the request.
type request struct {
	thread       thread
	text         string
	fromNs, toNs int64
}

func newClients(d *drawing) *clients {
	c := &clients{
		d: d, again: map[*runs.Attempt]int64{}, requests: map[*runs.Attempt]*request{},
		sent: map[link][]*request{}, answers: map[arrival][]*request{},
	}
	c.findRepeated()
	return c
}

// content identifies what a client asks for. If two requests have the same content, the second one
// repeats the first.
type content struct {
	client    int
	kind      checker.OpKind
	topic     string
	partition int32
	offset    int64
	batch     uint64 // digest of the records
}

// findRepeated finds the requests that a client sent again, and fills c.again.
func (c *clients) findRepeated() {
	next := map[content]int64{}
	for _, e := range slices.Backward(c.d.story.Events) {
		if e.Kind != story.Requested {
			continue
		}
		a := e.Attempt
		id := content{a.Client, a.Kind, a.Topic, a.Partition, a.Offset, sim.Sum(a.Batch)}
		if at, repeated := next[id]; repeated {
			c.again[a] = at
		}
		next[id] = a.SentNs
	}
}

// requested is called for each request that a client has sent. If the request has an answer, the
// method `answered` draws it later. Otherwise it is drawn here, as a bar that ends when the client
// sends the request again. If the client does not send it again, the bar has no length, because the
// trace does not show how long the client waited.
func (c *clients) requested(a *runs.Attempt, text string) {
	r := &request{text: text, fromNs: a.SentNs, toNs: a.AnsweredNs}
	if a.AnsweredNs == 0 {
		r.toNs = max(c.again[a], a.SentNs)
	}
	client, node := netmodel.ClientBase+netmodel.Addr(a.Client), netmodel.Addr(a.Node)
	r.thread = c.d.free(c.d.clientsPid(), fmt.Sprintf("client %d", a.Client), a.Client, r.fromNs, r.toNs)
	c.requests[a] = r
	c.sent[link{client, node}] = append(c.sent[link{client, node}], r)
	if a.Node != 0 { // 0 if the history does not name the node
		c.pending.lasts(a.Node, r.fromNs, r.toNs)
	}
	if a.AnsweredNs == 0 {
		c.draw(r, text, true)
		return
	}
	back := arrival{link{node, client}, a.AnsweredNs}
	c.answers[back] = append(c.answers[back], r)
}

func (c *clients) answered(a *runs.Attempt, text string) {
	r := c.requests[a]
	c.draw(r, r.text+" and "+text, a.Error != "" || a.Code != 0)
}

func (c *clients) draw(r *request, name string, bad bool) {
	c.d.slice(r.thread, slice{name: name, category: "request", fromNs: r.fromNs, toNs: r.toNs, bad: bad})
}

func (c *clients) end() { c.d.crowd(&c.pending, "pending", "requests") }

// sender returns the request that a client's message carries, or nil. It matches messages and
// requests by their order, not by their times, because a message may have to wait for bandwidth
// after its request has begun. The method must therefore be called for all messages of clients, in
// the order in which they were sent.
func (c *clients) sender(m *story.Message) *request {
	l := link{m.From, m.To}
	waiting := c.sent[l]
	if len(waiting) == 0 || waiting[0].fromNs > m.SentNs {
		return nil
	}
	c.sent[l] = waiting[1:]
	return waiting[0]
}

// receiver returns the request that the message answers, or nil.
func (c *clients) receiver(m *story.Message) *request {
	at := arrival{link{m.From, m.To}, m.ArriveNs}
	waiting := c.answers[at]
	if len(waiting) == 0 {
		return nil
	}
	c.answers[at] = waiting[1:]
	return waiting[0]
}

// begin returns the first microsecond of a request.
func (r *request) begin() place { return place{r.thread, micros(r.fromNs)} }

// last returns the last microsecond of a request. The next request may begin in the microsecond
// after it.
func (r *request) last() place {
	return place{r.thread, max(micros(r.toNs)-1, micros(r.fromNs))}
}
