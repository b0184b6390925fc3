package expected

import (
	"errors"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/models/delivery"
	"github.com/lockstep-log/lockstep/checker/models/span"
	"github.com/lockstep-log/lockstep/checker/userprograms"
)

// queue has the operations on a queue, or on a set.
type queue struct {
	*delivery.History
	promises delivery.Promises
	window   time.Duration // of the promise durable-after, or 0
	declared bool          // otherwise it is a set
}

// queueOp is an open operation on a queue or a set.
type queueOp struct{ *delivery.Op }

// queue returns the queue or set with this name.
func (c *Checks) queue(name string) *queue {
	q := c.queues[name]
	if q == nil {
		q = &queue{History: delivery.NewHistory(), promises: delivery.Promises{AtLeastOnce: true, AtMostOnce: true}}
		c.queues[name] = q
	}
	return q
}

// declareQueue carries out "queue NAME PROMISE...".
func (d *device) declareQueue(words []string) error {
	var p delivery.Promises
	var window time.Duration
	for _, word := range words[1:] {
		if text, found := strings.CutPrefix(promiseName(word), "durable-after"); found {
			window, _ = time.ParseDuration(strings.TrimPrefix(text, "-"))
			if window <= 0 {
				return errors.New("durable-after needs a positive time with its unit, as in durable-after-2s")
			}
			p.AtLeastOnce = true
			continue
		}
		switch promiseName(word) {
		case "at-least-once":
			p.AtLeastOnce = true
		case "at-most-once":
			p.AtMostOnce = true
		case "exactly-once":
			p.AtLeastOnce, p.AtMostOnce = true, true
		case "in-order":
			p.InOrder = true
		default:
			return errors.New("there is no such promise; the promises are at-least-once, at-most-once, exactly-once, in-order, durable-after-TIME")
		}
	}
	q := d.queue(words[0])
	if q.declared && (q.promises != p || q.window != window) {
		return errors.New("this queue was declared as " + q.promised() + "; all its clients must name the same promises")
	}
	q.promises, q.declared = p, true
	q.window = window
	q.OnlyAcknowledged = window == 0
	if window > 0 {
		q.Outages = func() []delivery.Outage { return d.outages.within(window) }
	}
	return nil
}

func (q *queue) promised() string {
	var words []string
	switch p := q.promises; {
	case q.window > 0:
		words = []string{"durable-after-" + q.window.String()}
		if p.AtMostOnce {
			words = append(words, "at-most-once")
		}
	case p.AtLeastOnce && p.AtMostOnce:
		words = []string{"exactly-once"}
	case p.AtLeastOnce:
		words = []string{"at-least-once"}
	case p.AtMostOnce:
		words = []string{"at-most-once"}
	case !p.InOrder:
		return "only what was added"
	}
	if q.promises.InOrder {
		words = append(words, "in-order")
	}
	return strings.Join(words, " and ")
}

// addItem carries out "add ID NAME ITEM [PRODUCER]".
func (d *device) addItem(words []string) error {
	producer := ""
	if words[3] != "" {
		producer = d.local(words[3])
	}
	return d.begin(words[0], queueOp{d.queue(words[1]).Add(words[2], producer, d.beginSpan())})
}

// members carries out "members ID NAME".
func (d *device) members(words []string) error {
	return d.begin(words[0], queueOp{d.queue(words[1]).Begin(delivery.Members, "", d.beginSpan())})
}

// takes returns the function of a verb with the words ID QUEUE [CONSUMER].
func takes(verb delivery.Verb) func(*device, []string) error {
	return func(d *device, words []string) error {
		q := d.queue(words[1])
		if !q.declared {
			return errors.New("this queue is not declared; write queue NAME PROMISE... first")
		}
		return d.begin(words[0], queueOp{q.Begin(verb, d.local(words[2]), d.beginSpan())})
	}
}

func (o queueOp) end(d *device, outcome checker.Outcome, values []string) error {
	if len(values) > 0 && !o.Returns() {
		return errNoValues
	}
	d.history.CountEnd(outcome)
	o.End(outcome, values, d.w.Now())
	return nil
}

// judgeQueues reports the broken promises of each queue and set.
func (c *Checks) judgeQueues() {
	for name, q := range sorted(c.queues) {
		found, judged := q.Check(q.promises)
		c.w.Found.Count(userprograms.Delivery, uint64(judged))
		c.require("an item of a queue or set was checked", judged > 0)
		if q.promises.AtLeastOnce {
			c.require("a drain or a read of all members could show a lost item", q.ShowsLoss())
		}
		where := "The set is " + span.Quote(name) + "."
		if q.declared {
			where = "The queue " + span.Quote(name) + " promises " + q.promised() + "."
		}
		for _, f := range found {
			c.include(userprograms.Delivery, f.AtNs, f.Title, f.Text, where)
		}
	}
}
