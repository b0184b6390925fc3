package main

import (
	"errors"
	"fmt"
	"log"
	"maps"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/simtest/expect"
	"github.com/nats-io/nats.go/jetstream"
)

var compared = expect.Sometimes("two replicas are compared")

// contents is what one replica has.
type contents struct {
	server    string
	info      *jetstream.StreamInfo
	sequences []uint64
	messages  map[uint64]stored
}

type stored struct {
	id, subject string
	time        time.Time
}

// verify makes the last checks of a stream, when all callers have ended. Only a leader's answers are promised to be
// current, so each replica in turn becomes the leader and is read.
func (c *caller) verify(s *stream) {
	if s.doomed {
		c.verifyDeletion(s)
		return
	}
	eventually(canRead, s.name, func() error { _, err := c.info(s.name); return err })
	// Once this is acknowledged, every earlier request has taken effect or never will.
	eventually(canPublish, s.name, func() error {
		c.mu.Lock()
		defer c.mu.Unlock()
		return c.send(s, s.newMessage(s.prefix+"last", 0), false)
	})
	var first *contents
	eventually(canRead, s.name, func() (err error) { first, err = c.readAll(s, s.name); return err })
	s.judge(first)
	for _, server := range replicas(first.info)[1:] {
		var other *contents
		read := func() (err error) { other, err = c.readReplica(s, server); return err }
		onReplica(s.name+" on "+server, read)
		if compared(other != nil); other != nil {
			s.compare(first, other)
			s.compare(other, first)
			s.judge(other)
		}
	}
	if s.consumer != nil {
		c.drain(s, first)
	}
	c.verifyConsumers(s)
	c.verifyMirror(s, first)
	log.Printf("checked %s: %d acknowledged, %d stored", s.name, len(s.acked), len(first.sequences))
}

// onReplica retries something that needs a certain server, and reports whether it has succeeded. A server may refuse
// its damaged disk, so only without damage is it a breach if not.
func onReplica(what string, try func() error) bool {
	if !damaged() {
		eventually(replicaRecovers, what, try)
		return true
	}
	for end := time.Now().Add(10 * time.Second); try() != nil; time.Sleep(time.Second) {
		if time.Now().After(end) {
			log.Printf("%s is not checked", what)
			return false
		}
	}
	return true
}

func (c *caller) verifyDeletion(s *stream) {
	if !s.gone || s.doubt {
		return
	}
	eventually(streamStaysDeleted, s.name, func() error {
		_, err := c.info(s.name)
		return absent(err, jetstream.ErrStreamNotFound)
	})
}

// replicas returns the servers that have a stream, the leader first.
func replicas(info *jetstream.StreamInfo) []string {
	if info.Cluster == nil {
		return []string{"the server"}
	}
	all := []string{info.Cluster.Leader}
	for _, peer := range info.Cluster.Replicas {
		all = append(all, peer.Name)
	}
	return all
}

// readReplica makes a server the leader and reads the stream. It returns nil if the stream has left that server.
func (c *caller) readReplica(s *stream, server string) (*contents, error) {
	info, err := c.info(s.name)
	if err != nil || !slices.Contains(replicas(info), server) {
		return nil, err
	}
	if leader := replicas(info)[0]; leader != server {
		return nil, fmt.Errorf("%q still leads; the request to hand over: %s", leader, outcome(c.stepDown(s, server)))
	}
	all, err := c.readAll(s, s.name)
	if err == nil && all.server != server {
		return nil, fmt.Errorf("%s has taken over", all.server)
	}
	return all, err
}

// readAll reads the messages of s from the leader of the named stream, which is s or its mirror.
func (c *caller) readAll(s *stream, name string) (*contents, error) {
	info, err := c.info(name)
	if err != nil {
		return nil, err
	}
	all := &contents{server: replicas(info)[0], info: info, messages: map[uint64]stored{}}
	if all.server == "" {
		return nil, errors.New("the stream has no leader")
	}
	for next := uint64(1); ; {
		var answer struct {
			Message struct {
				Subject string
				Seq     uint64
				Data    []byte
				Time    time.Time
			}
		}
		m := &answer.Message
		err := c.request("STREAM.MSG.GET."+name, map[string]any{"seq": next, "next_by_subj": ">"}, &answer)
		if errors.Is(err, jetstream.ErrMsgNotFound) {
			return all, nil
		} else if err != nil {
			return nil, err
		} else if m.Seq < next {
			return nil, fmt.Errorf("the first message from number %d on has number %d", next, m.Seq)
		}
		s.read(all.server, m.Seq, m.Subject, m.Data)
		all.sequences, all.messages[m.Seq], next = append(all.sequences, m.Seq), stored{idOf(m.Data), m.Subject, m.Time}, m.Seq+1
	}
}

// compare checks that b has what a has.
func (s *stream) compare(a, b *contents) {
	for _, sequence := range a.sequences {
		other, has := b.messages[sequence]
		id, at := a.messages[sequence].id, s.slots[sequence]
		if has {
			s.check(replicasAgree, other.id == id, "as number %d, %s has %s and %s has %s", sequence, a.server, id, b.server, other.id)
			continue
		}
		broken := replicasComplete
		switch {
		case at == nil: // it marks a key as deleted
		case s.mayVanish(at):
			continue
		case s.updated && s.mayBeDisplaced(sequence):
			broken = sameLimits
		case s.mayBeGone(sequence):
			broken = sameRemovals
		}
		s.check(broken, false, "%s has number %d, %s, and %s does not", a.server, sequence, id, b.server)
	}
}

// judge checks what a replica has against what the client was told.
func (s *stream) judge(all *contents) {
	var lost []uint64
	for _, sequence := range slices.Sorted(maps.Keys(s.slots)) {
		at := s.slots[sequence]
		if all.messages[sequence].id == at.id {
			how := s.removal(sequence)
			s.check(staysRemoved, how == "", "%s has number %d, %s, which was %s", all.server, sequence, at.id, how)
		} else if !at.acked.IsZero() && !s.mayBeGone(sequence) {
			lost = append(lost, sequence)
		}
	}
	s.check(messageStays, lost == nil, "%s lacks %d messages up to number %d: %v", all.server, len(lost), s.highest, lost[:min(len(lost), 10)])

	window, firsts := all.info.Config.Duplicates/2, map[string]uint64{}
	for _, sequence := range all.sequences {
		m := all.messages[sequence]
		if first, again := firsts[m.id]; again && m.id != "" {
			s.check(storedOnce, m.time.Sub(all.messages[first].time) > window, "%s has %s as numbers %d and %d", all.server, m.id, first, sequence)
		}
		firsts[m.id] = sequence
	}
	for _, r := range s.revisions {
		for between := r.expected + 1; between < r.stored; between++ {
			if at := s.slots[between]; at != nil && at.subject == s.slots[r.stored].subject {
				s.check(revisionCompared, false, "%s went from revision %d to %d, but has had %d", at.subject, r.expected, r.stored, between)
			}
		}
	}
	s.judgeBatches(all)
	s.judgeInfo(all)
}

func (s *stream) judgeInfo(all *contents) {
	config, state := all.info.Config, all.info.State
	within := func(what string, n, limit int64) {
		s.check(withinLimits, limit <= 0 || n <= limit, "%s has %d %s, and the limit is %d", all.server, n, what, limit)
	}
	within("messages", int64(len(all.sequences)), config.MaxMsgs)
	within("bytes", int64(state.Bytes), config.MaxBytes)
	counts := map[string]int64{}
	for _, sequence := range all.sequences {
		subject := all.messages[sequence].subject
		counts[subject]++
		within("messages on "+subject, counts[subject], config.MaxMsgsPerSubject)
	}
	s.check(freshSequence, state.LastSeq >= s.highest, "%s ends at number %d, but %d was acknowledged", all.server, state.LastSeq, s.highest)
	if config.MaxAge == 0 && config.Retention == jetstream.LimitsPolicy { // otherwise messages may go while they are read
		s.check(infoAgrees, state.Msgs == uint64(len(all.sequences)), "%s counts %d messages, and has %d", all.server, state.Msgs, len(all.sequences))
	}
}
