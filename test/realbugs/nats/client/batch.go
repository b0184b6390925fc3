package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

// publishBatch sends a few messages that must be stored together.
func (c *caller) publishBatch(s *stream) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !s.config.AllowAtomicPublish {
		return errSkipped
	}
	batch, floor := make([]*message, 2+rand.N(4)), s.highest
	var writes []*write
	for i := range batch {
		m := s.newMessage(c.drawSubject(s), c.drawSize())
		m.sent++
		batch[i], writes = m, append(writes, &write{subject: m.subject, size: m.size})
	}
	s.batches, s.unplaced = append(s.batches, batch), append(s.unplaced, writes...)
	var ack jetstream.PubAck
	if err := c.once(func(ctx context.Context) error { return c.sendBatch(ctx, batch, &ack) }); err != nil {
		return err
	}
	s.unplaced = slices.DeleteFunc(s.unplaced, func(w *write) bool { return slices.Contains(writes, w) })
	for i, m := range batch {
		s.acknowledged(m, ack.Sequence-uint64(len(batch)-1-i), floor)
	}
	return nil
}

// sendBatch waits only for the answer to the last message, which commits the batch.
func (c *caller) sendBatch(ctx context.Context, batch []*message, ack *jetstream.PubAck) error {
	numbered := func(i int) *nats.Msg {
		header := nats.Header{"Nats-Batch-Id": {batch[0].id}, "Nats-Batch-Sequence": {fmt.Sprint(i + 1)}}
		return &nats.Msg{Subject: batch[i].subject, Data: batch[i].data(), Header: header}
	}
	for i := range len(batch) - 1 {
		if err := c.conn.PublishMsg(numbered(i)); err != nil {
			return err
		}
	}
	last := numbered(len(batch) - 1)
	last.Header.Set("Nats-Batch-Commit", "1")
	reply, err := c.conn.RequestMsgWithContext(ctx, last)
	if err != nil {
		return err
	}
	return decode(reply.Data, ack)
}

// judgeBatches checks that a replica with one message of a batch has the others beside it, unless they were removed.
func (s *stream) judgeBatches(all *contents) {
	numbers := map[string]uint64{}
	for _, sequence := range all.sequences {
		numbers[all.messages[sequence].id] = sequence
	}
	for _, batch := range s.batches {
		known := slices.IndexFunc(batch, func(m *message) bool { return numbers[m.id] != 0 })
		if known < 0 {
			continue
		}
		for i, m := range batch {
			sequence := numbers[batch[known].id] + uint64(i) - uint64(known)
			if s.slots[sequence] == nil {
				s.slots[sequence] = &slot{message: m}
			}
			s.check(batchIsAtomic, numbers[m.id] == sequence || s.slots[sequence].message == m && s.mayBeGone(sequence),
				"%s has %s, but not %s as number %d", all.server, batch[known].id, m.id, sequence)
		}
	}
}
