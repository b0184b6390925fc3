package main

import (
	"context"
	"fmt"
	"log"

	"github.com/nats-io/nats.go/jetstream"
)

// createMirror gives a stream its one mirror, which has no limits.
func (c *caller) createMirror(s *stream) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if s.mirrored || s != c.streams[0] || s.config.Retention != jetstream.LimitsPolicy {
		return errSkipped
	}
	s.mirrored = true
	config := jetstream.StreamConfig{Name: "MIRROR", Mirror: &jetstream.StreamSource{Name: s.name}, Replicas: drawReplicas()}
	err := c.repeat(func(ctx context.Context) error { _, err := c.js.CreateStream(ctx, config); return err })
	if err == nil {
		s.mirror = config.Name
	}
	log.Printf("creation of a mirror of %s with %d replicas: %s", s.name, config.Replicas, outcome(err))
	return err
}

// verifyMirror waits until the mirror has what its stream has. Removals are not mirrored, so it may have more.
func (c *caller) verifyMirror(s *stream, original *contents) {
	if s.mirror == "" {
		return
	}
	var copied *contents
	eventually(mirrorFollows, s.mirror, func() error {
		info, err := c.info(s.mirror)
		if err != nil {
			return err
		}
		last := info.State.LastSeq
		if n := len(original.sequences); n > 0 && last < original.sequences[n-1] && s.config.MaxAge == 0 {
			return fmt.Errorf("it ends at number %d, and %s at %d", last, s.name, original.sequences[n-1])
		}
		copied, err = c.readAll(s, s.mirror)
		return err
	})
	for _, sequence := range original.sequences {
		if at := s.slots[sequence]; at != nil && !s.mayBeGone(sequence) {
			s.check(mirrorFollows, copied.messages[sequence].id == at.id, "the mirror on %s lacks number %d, %s", copied.server, sequence, at.id)
		}
	}
}
