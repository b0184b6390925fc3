package main

import (
	"errors"
	"fmt"
	"time"

	"github.com/lockstep-log/lockstep/simtest/expect"
	"github.com/nats-io/nats.go/jetstream"
)

var errNothingFetched = errors.New("the consumer has no message")

func (c *caller) consume(s *stream) error { return c.fetch(s, expect.OneOf(1, 10), true) }

// fetch gets messages from the stream's consumer, and acknowledges them. A sloppy reader rejects or ignores some.
func (c *caller) fetch(s *stream, most int, sloppy bool) error {
	began := time.Now()
	batch, err := s.consumer.Fetch(most, jetstream.FetchMaxWait(200*time.Millisecond))
	if err != nil {
		return err
	}
	err = errNothingFetched
	for m := range batch.Messages() {
		c.load.Stall()
		err = c.receive(s, m, began, sloppy && expect.OneIn(5))
	}
	return errors.Join(batch.Error(), err)
}

// receive checks and answers a message that was asked for at a certain time.
func (c *caller) receive(s *stream, m jetstream.Msg, asked time.Time, neglect bool) error {
	meta, err := m.Metadata()
	if err != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	at := s.read("the consumer", meta.Sequence.Stream, m.Subject(), m.Data())
	if at == nil {
		return m.Ack()
	}
	at.delivered = true
	// A consumer without replicas writes its state in the background, and delivers at least once.
	s.check(ackIsFinal, at.consumed.IsZero() || asked.Before(at.consumed) || s.least.Replicas == 1,
		"number %d, %s, came again after %v", meta.Sequence.Stream, at.id, time.Since(at.consumed))
	if neglect {
		return expect.OneOf(m.Nak, m.InProgress)()
	}
	at.removable = at.removable || s.config.Retention != jetstream.LimitsPolicy
	err = c.once(m.DoubleAck)
	if err == nil && at.consumed.IsZero() {
		at.consumed = time.Now()
	}
	return err
}

// drain consumes until each message of the stream has been delivered at least once.
func (c *caller) drain(s *stream, stored *contents) {
	eventually(allDelivered, s.name, func() error {
		for _, sequence := range stored.sequences {
			for at := s.slots[sequence]; at != nil && !at.delivered && !s.mayVanish(at); {
				if err := c.fetch(s, 20, false); err != nil {
					return fmt.Errorf("number %d, %s, has not come: %w", sequence, at.id, err)
				}
			}
		}
		return nil
	})
}
