package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/simtest/expect"
	"github.com/nats-io/nats.go/jetstream"
)

const mostIdleConsumers = 4 // that are ever created for one stream

// idleConsumer is a durable consumer that is only created and deleted.
type idleConsumer struct {
	name         string
	created      bool // this was confirmed
	doomed, gone bool // its deletion was asked for, and was confirmed
}

func (c *caller) changeConsumers(s *stream) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if i := slices.IndexFunc(s.idle, func(one *idleConsumer) bool { return one.created && !one.doomed }); i >= 0 && expect.OneIn(2) {
		one := s.idle[i]
		one.doomed = true
		err := c.repeat(func(ctx context.Context) error { return c.js.DeleteConsumer(ctx, s.name, one.name) })
		one.gone = err == nil
		log.Printf("deletion of consumer %s of %s: %s", one.name, s.name, outcome(err))
		return err
	}
	if len(s.idle) == mostIdleConsumers || s.config.Retention != jetstream.LimitsPolicy { // it would keep messages
		return errSkipped
	}
	one := &idleConsumer{name: fmt.Sprint("idle", len(s.idle)+1)}
	s.idle = append(s.idle, one)
	err := c.once(func(ctx context.Context) error {
		_, err := c.js.CreateConsumer(ctx, s.name, jetstream.ConsumerConfig{Durable: one.name})
		return err
	})
	one.created = err == nil
	log.Printf("creation of consumer %s of %s: %s", one.name, s.name, outcome(err))
	return err
}

func (c *caller) verifyConsumers(s *stream) {
	for _, one := range s.idle {
		lookUp := func() error { _, err := c.js.Consumer(context.Background(), s.name, one.name); return err }
		if one.gone {
			eventually(consumerStaysDeleted, one.name+" of "+s.name, func() error { return absent(lookUp(), jetstream.ErrConsumerNotFound) })
		} else if one.created && !one.doomed {
			eventually(consumerStays, one.name+" of "+s.name, lookUp)
		}
	}
}

// absent returns an error unless a request for information has failed with notFound.
func absent(err, notFound error) error {
	if errors.Is(err, notFound) {
		return nil
	}
	return fmt.Errorf("a request for its info: %s", outcome(err))
}

// stepDownMetadata asks the leader of the metadata to hand over to a server, or to any if the name is empty.
func (c *caller) stepDownMetadata(server string) error {
	if c.operator == nil {
		return errSkipped
	}
	return c.operator.request("META.LEADER.STEPDOWN", c.operator.prefer(server), nil)
}

// leadMetadata returns nil if a server says that it leads the metadata. Otherwise it asks the leader to hand over.
func (c *caller) leadMetadata(server string) error {
	var answer struct {
		Data struct {
			Metadata struct{ Leader string } `json:"meta_cluster"`
		}
	}
	err := c.operator.ask("$SYS.REQ.SERVER.PING.JSZ", map[string]string{"server_name": server}, &answer)
	if err != nil || answer.Data.Metadata.Leader == server {
		return err
	}
	return fmt.Errorf("it does not lead; the request to hand over: %s", outcome(c.stepDownMetadata(server)))
}

// verifyMetadata checks that each server knows which streams exist. Only the leader of the metadata lists them, so each
// in turn becomes that leader.
func (c *caller) verifyMetadata() {
	if c.operator == nil {
		return
	}
	for address := range strings.SplitSeq(*addresses, ",") {
		server, _, _ := strings.Cut(address, ":")
		var answer struct{ Streams []string }
		listed := onReplica("the metadata on "+server, func() error {
			if err := c.leadMetadata(server); err != nil {
				return err
			}
			return c.request("STREAM.NAMES", struct{}{}, &answer)
		})
		if !listed {
			continue
		}
		for _, s := range c.streams {
			has := slices.Contains(answer.Streams, s.name)
			s.check(streamStays, has, "%s leads the metadata, and lists only %v", server, answer.Streams)
			streamStaysDeleted.check(!has || !s.gone || s.doubt, "%s leads the metadata, and lists %s", server, s.name)
		}
	}
}
