package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/simtest/expect"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

// operation is a kind of request.
type operation struct {
	name     string
	weight   int // the most that a run gives it; publishing has 16
	do       func(*caller, *stream) error
	succeeds func(bool)
}

func declare(name string, weight int, do func(*caller, *stream) error) *operation {
	return &operation{name, weight, do, expect.Sometimes("a request to " + name + " succeeds while faults strike")}
}

var (
	publishing = declare("publish", 16, func(c *caller, s *stream) error { return c.publish(s, false) })
	consuming  = declare("consume", 8, (*caller).consume)
	batching   = declare("publish a batch", 4, (*caller).publishBatch)
	operations []*operation // of which a run uses some
)

func init() {
	operations = []*operation{
		consuming,
		batching,
		declare("publish with an id", 16, func(c *caller, s *stream) error { return c.publish(s, true) }),
		declare("get a message", 8, (*caller).get),
		declare("delete a message", 32, (*caller).deleteMessage),
		declare("purge", 4, (*caller).purge),
		declare("change limits", 2, (*caller).changeLimits),
		declare("change the number of replicas", 1, (*caller).scale),
		declare("create a stream", 2, (*caller).createAnother),
		declare("delete a stream", 1, (*caller).deleteStream),
		declare("change the leader", 1, func(c *caller, s *stream) error { return c.stepDown(s, "") }),
		declare("change the leader of the metadata", 1, func(c *caller, _ *stream) error { return c.stepDownMetadata("") }),
		declare("create or delete a consumer", 2, (*caller).changeConsumers),
		declare("mirror a stream", 1, (*caller).createMirror),
		declare("get a stream's info", 2, func(c *caller, s *stream) error { _, err := c.info(s.name); return err }),
	}
}

var (
	recognized = expect.Sometimes("a message that is sent again is recognized by its id")
	keyUpdated = expect.Sometimes("a key is updated at its revision")

	errSkipped = errors.New("the operation does not apply to this stream")
	// errNotStoredYet stands for an acknowledgement with the number 0. Older releases give it for a message whose first
	// copy is still being replicated (nats-server, pull request 5827). That copy may yet be stored or lost.
	errNotStoredYet = errors.New("the message is a duplicate of one that is not stored yet")
)

// refused reports whether a request has certainly had no effect.
func refused(err error) bool {
	return errors.Is(err, nats.ErrNoResponders) || errors.Is(err, jetstream.ErrNoStreamResponse) ||
		errors.Is(err, nats.ErrReconnectBufExceeded) || errors.Is(err, jetstream.ErrKeyExists)
}

// once makes a request while other callers go on.
func (c *caller) once(request func(context.Context) error) error {
	c.mu.Unlock()
	defer c.mu.Lock()
	return c.load.Try(request)
}

// repeat is like once for a request that does no harm if an attempt that has failed takes effect much later.
func (c *caller) repeat(request func(context.Context) error) error {
	c.mu.Unlock()
	defer c.mu.Lock()
	return c.load.Repeat(request)
}

func (c *caller) drawSubject(s *stream) string { return fmt.Sprint(s.prefix, "k", rand.N(c.subjects)) }

// publish sends a new message. If it is to be careful, it gives the message an id and may send it again. In a bucket,
// it then names the revision that it expects.
func (c *caller) publish(s *stream, careful bool) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	m := s.newMessage(c.drawSubject(s), c.drawSize())
	err := c.send(s, m, careful)
	for tries := 1; careful && s.bucket == "" && tries < 4 && (err != nil || expect.OneIn(4)); tries++ {
		err = c.send(s, m, careful)
	}
	return err
}

func (s *stream) newMessage(subject string, size int) *message {
	m := &message{id: fmt.Sprint(s.name, "-m", len(s.messages)+1), subject: subject, size: size, began: time.Now()}
	s.messages[m.id] = m
	return m
}

// send sends a message once. The caller holds the lock.
func (c *caller) send(s *stream, m *message, careful bool) error {
	w, floor, key, expected := &write{subject: m.subject, size: m.size}, s.highest, m.subject[len(s.prefix):], uint64(0)
	conditional := careful && s.bucket != ""
	if conditional {
		expected = s.lastOf(m.subject)
	}
	s.unplaced = append(s.unplaced, w)
	m.sent++
	ack := &jetstream.PubAck{}
	err := c.once(func(ctx context.Context) (err error) {
		switch {
		case conditional:
			ack.Sequence, err = s.kv.Update(ctx, key, m.data(), expected)
		case s.bucket != "":
			ack.Sequence, err = s.kv.Put(ctx, key, m.data())
		case careful:
			ack, err = c.js.Publish(ctx, m.subject, m.data(), jetstream.WithMsgID(m.id))
		default:
			ack, err = c.js.Publish(ctx, m.subject, m.data())
		}
		if err == nil && ack.Duplicate && ack.Sequence == 0 {
			return errNotStoredYet
		}
		return err
	})
	if err == nil || refused(err) {
		s.unplaced = slices.DeleteFunc(s.unplaced, func(other *write) bool { return other == w })
	}
	if refused(err) {
		m.sent--
	}
	if err != nil {
		return err
	}
	if recognized(ack.Duplicate); ack.Duplicate {
		floor = 0
	}
	s.acknowledged(m, ack.Sequence, floor)
	if keyUpdated(conditional); conditional {
		s.revisions = append(s.revisions, revision{expected, ack.Sequence})
	}
	return nil
}

// get reads a message, directly from any replica if the stream allows that. The answer may be stale.
func (c *caller) get(s *stream) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	sequence, subject := 1+rand.N(s.highest+1), c.drawSubject(s)
	var m *jetstream.RawStreamMsg
	err := c.repeat(func(ctx context.Context) (err error) {
		switch {
		case expect.OneIn(2):
			m, err = s.handle.GetMsg(ctx, sequence)
		case s.bucket == "":
			m, err = s.handle.GetLastMsgForSubject(ctx, subject)
		default:
			var entry jetstream.KeyValueEntry
			if entry, err = s.kv.Get(ctx, subject[len(s.prefix):]); err == nil {
				m = &jetstream.RawStreamMsg{Sequence: entry.Revision(), Subject: subject, Data: entry.Value()}
			}
		}
		return err
	})
	if err == nil {
		s.read("a get", m.Sequence, m.Subject, m.Data)
	}
	return err
}

// deleteMessage deletes an acknowledged message, or a key.
func (c *caller) deleteMessage(s *stream) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if s.bucket != "" {
		return c.markKey(s, c.drawSubject(s), s.kv.Delete)
	}
	left := slices.DeleteFunc(slices.Clone(s.acked), func(n uint64) bool { return s.slots[n].removable })
	if len(left) == 0 {
		return errSkipped
	}
	return c.remove(s, expect.OneOf(expect.OneOf(left...), expect.OneOf(left...), left[0], left[len(left)-1]))
}

func (c *caller) remove(s *stream, sequence uint64) error {
	at := s.slots[sequence]
	at.removable = true
	remove := expect.OneOf(s.handle.DeleteMsg, s.handle.DeleteMsg, s.handle.SecureDeleteMsg)
	err := c.repeat(func(ctx context.Context) error { return remove(ctx, sequence) })
	at.deleted = at.deleted || err == nil
	return err
}

// removeLast removes the last message that was acknowledged: alone, with its subject, or with all before it.
func (c *caller) removeLast(s *stream) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case s.bucket != "" || expect.OneIn(3):
		return c.sendPurge(s, purge{subject: s.slots[s.highest].subject})
	case expect.OneIn(2):
		return c.sendPurge(s, purge{below: s.highest + 1})
	default:
		return c.remove(s, s.highest)
	}
}

// markKey deletes or purges a key, which writes a message whose number the client is not told.
func (c *caller) markKey(s *stream, subject string, mark func(context.Context, string, ...jetstream.KVDeleteOpt) error) error {
	w := &write{subject: subject}
	s.unplaced = append(s.unplaced, w)
	err := c.once(func(ctx context.Context) error { return mark(ctx, subject[len(s.prefix):]) })
	if err == nil || refused(err) {
		w.ended = time.Now()
	}
	return err
}

// purge purges a stream or one subject: completely, below a sequence number, or but for the last messages.
func (c *caller) purge(s *stream) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	var p purge
	if s.bucket != "" || expect.OneIn(3) {
		p.subject = c.drawSubject(s)
	}
	switch kind := rand.N(4); {
	case s.bucket != "":
	case kind == 0 && s.highest > 0:
		p.below = 2 + rand.N(s.highest)
	case kind == 1:
		p.keep = expect.OneOf[uint64](1, 10)
	}
	// Each attempt is a purge of its own, because one without an answer may take effect after the others.
	return c.load.Repeat(func(context.Context) error { return c.sendPurge(s, p) })
}

func (c *caller) sendPurge(s *stream, p purge) (err error) {
	p.began, s.purges = time.Now(), append(s.purges, &p)
	if s.bucket != "" {
		err = c.markKey(s, p.subject, s.kv.Purge)
	} else {
		err = c.once(func(ctx context.Context) error {
			return s.handle.Purge(ctx, func(r *jetstream.StreamPurgeRequest) error {
				r.Subject, r.Sequence, r.Keep = p.subject, p.below, p.keep
				return nil
			})
		})
	}
	if err == nil {
		p.ended = time.Now()
	} else if refused(err) {
		s.purges = slices.DeleteFunc(s.purges, func(other *purge) bool { return other == &p })
	}
	log.Printf("purge of %s, subject %q, below %d, keeping %d: %v", s.name, p.subject, p.below, p.keep, outcome(err))
	return err
}

func outcome(err error) string {
	if err != nil {
		return err.Error()
	}
	return "done"
}
