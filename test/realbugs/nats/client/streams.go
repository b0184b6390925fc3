package main

import (
	"context"
	"encoding/json"
	"fmt"
	"log"
	"slices"
	"time"

	"github.com/nats-io/nats.go/jetstream"
)

// create creates a stream or a bucket, with its consumer if the run consumes. Only then do callers use it.
func (c *caller) create(ctx context.Context, s *stream) (err error) {
	if s.bucket != "" {
		s.kv, err = c.js.CreateKeyValue(ctx, jetstream.KeyValueConfig{
			Bucket: s.bucket, Replicas: s.config.Replicas, History: uint8(s.config.MaxMsgsPerSubject),
			Compression: s.config.Compression != jetstream.NoCompression,
		})
		if err == nil {
			s.handle, err = c.js.Stream(ctx, s.name)
		}
	} else {
		s.handle, err = c.js.CreateStream(ctx, s.config)
	}
	if err == nil && slices.Contains(c.mix, consuming) {
		s.consumer, err = s.handle.CreateConsumer(ctx, jetstream.ConsumerConfig{Durable: "reader", AckWait: 5 * time.Second})
	}
	if err != nil {
		s.doubt = s.doubt || !refused(err)
		return err
	}
	log.Printf("created %s: %s", s.name, describe(s.config))
	c.mu.Lock()
	defer c.mu.Unlock()
	c.streams = append(c.streams, s)
	return nil
}

func describe(c jetstream.StreamConfig) string {
	return fmt.Sprintf("replicas=%d retention=%v messages=%d per-subject=%d bytes=%d age=%v compression=%v",
		c.Replicas, c.Retention, c.MaxMsgs, c.MaxMsgsPerSubject, c.MaxBytes, c.MaxAge, c.Compression)
}

func (c *caller) createAnother(*stream) error {
	c.mu.Lock()
	full := len(c.living()) >= mostStreams
	c.mu.Unlock()
	if full {
		return errSkipped
	}
	s := c.drawStream()
	return c.load.Repeat(func(ctx context.Context) error { return c.create(ctx, s) })
}

// deleteStream deletes a stream other than the first.
func (c *caller) deleteStream(s *stream) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if s == c.streams[0] || s.doomed {
		return errSkipped
	}
	s.doomed = true
	err := c.repeat(func(ctx context.Context) error { return c.js.DeleteStream(ctx, s.name) })
	s.gone = err == nil
	log.Printf("deletion of %s: %s", s.name, outcome(err))
	return err
}

func (c *caller) changeLimits(s *stream) error { return c.update(s, drawLimits) }

func (c *caller) scale(s *stream) error {
	return c.update(s, func(config *jetstream.StreamConfig) { config.Replicas = drawReplicas() })
}

func (c *caller) update(s *stream, change func(*jetstream.StreamConfig)) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if s.bucket != "" {
		return errSkipped
	}
	config := s.config
	change(&config)
	s.allow(config)
	s.updated = true
	err := c.repeat(func(ctx context.Context) error { _, err := c.js.UpdateStream(ctx, config); return err })
	log.Printf("update of %s to %s: %s", s.name, describe(config), outcome(err))
	return err
}

// request calls JetStream's API, for what the client library does not offer.
func (c *caller) request(subject string, body, answer any) error {
	return c.ask("$JS.API."+subject, body, answer)
}

func (c *caller) ask(subject string, body, answer any) error {
	data, err := json.Marshal(body)
	if err != nil {
		return err
	}
	return c.load.Try(func(ctx context.Context) error {
		reply, err := c.conn.RequestWithContext(ctx, subject, data)
		if err != nil {
			return err
		}
		return decode(reply.Data, answer)
	})
}

// decode returns the error in a reply of JetStream, or fills in the answer unless that is nil.
func decode(reply []byte, answer any) error {
	var failure struct{ Error *jetstream.APIError }
	if err := json.Unmarshal(reply, &failure); err != nil {
		return err
	}
	if failure.Error != nil {
		return failure.Error
	}
	if answer == nil {
		return nil
	}
	return json.Unmarshal(reply, answer)
}

// stepDown asks the leader of a stream to hand over to a server, or to any if the name is empty.
func (c *caller) stepDown(s *stream, server string) error {
	return c.request("STREAM.LEADER.STEPDOWN."+s.name, c.prefer(server), nil)
}

// prefer returns the body of a request to step down. Releases before 2.11 refuse one that names a server. They choose
// the successor themselves, so the caller has to ask until it is the right one.
func (c *caller) prefer(server string) map[string]any {
	var minor int
	_, err := fmt.Sscanf(c.conn.ConnectedServerVersion(), "2.%d", &minor)
	if server == "" || (err == nil && minor < 11) {
		return map[string]any{}
	}
	return map[string]any{"placement": map[string]string{"preferred": server}}
}

func (c *caller) info(name string) (info *jetstream.StreamInfo, err error) {
	err = c.request("STREAM.INFO."+name, struct{}{}, &info)
	return info, err
}
