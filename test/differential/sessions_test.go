package differential

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

const sessionPartitions = 64

// fetchSession is a consumer of one topic at node 1.
type fetchSession struct {
	c         *cluster
	topic     string
	id, epoch int32
}

// fetch sends the given offsets, and describes the answer.
func (s *fetchSession) fetch(offsets map[int32]int64, forgotten ...int32) string {
	r := kmsg.NewPtrFetchRequest()
	r.Version, r.MaxBytes, r.SessionID, r.SessionEpoch = 12, wholeLog, s.id, s.epoch
	for _, partition := range sortedKeys(offsets) {
		p := kmsg.NewFetchRequestTopicPartition()
		p.Partition, p.FetchOffset, p.PartitionMaxBytes = partition, offsets[partition], wholeLog
		r.Topics = append(r.Topics, kmsg.FetchRequestTopic{Topic: s.topic, Partitions: []kmsg.FetchRequestTopicPartition{p}})
	}
	if len(forgotten) > 0 {
		r.ForgottenTopics = []kmsg.FetchRequestForgottenTopic{{Topic: s.topic, Partitions: forgotten}}
	}
	a := asked[*kmsg.FetchResponse](s.c, 1, r)
	var parts []string
	for _, t := range a.Topics {
		for _, p := range t.Partitions {
			if p.ErrorCode != 0 {
				p.HighWatermark = -1 // Lockstep tells the end of the log even then; see permitted_test.go
			}
			parts = append(parts, fmt.Sprintf("%d: error %d, end %d, records %v", p.Partition, p.ErrorCode, p.HighWatermark, len(p.RecordBatches) > 0))
		}
	}
	if slices.Sort(parts); a.SessionID != 0 {
		s.id, s.epoch = a.SessionID, s.epoch+1
	}
	return fmt.Sprintf("error %d, session %v, %q", a.ErrorCode, a.SessionID != 0, parts)
}

func sessionHistory(c *cluster, name string) string {
	c.create(name, sessionPartitions, nil)
	s, all := &fetchSession{c: c, topic: name}, map[int32]int64{}
	for p := range int32(sessionPartitions) {
		c.write(name, p, "a")
		all[p] = 1
	}
	seen := []string{s.fetch(all), s.fetch(nil)}
	c.write(name, 3, "b")
	c.write(name, 4, "b")
	seen = append(seen, s.fetch(nil), s.fetch(map[int32]int64{3: 2}), s.fetch(nil, 4),
		s.fetch(map[int32]int64{4: 2, 5: 9}), s.fetch(nil), s.fetch(map[int32]int64{5: 1}), s.fetch(nil))
	s.epoch++
	seen = append(seen, s.fetch(nil))
	s.epoch = -1
	seen = append(seen, s.fetch(map[int32]int64{3: 1}))
	s.epoch = 1
	return strings.Join(append(seen, s.fetch(nil)), "\n")
}

// TestFetchSessionsAreThoseOfApacheKafka compares the answers in a fetch session (KIP-227), while records arrive,
// partitions leave and return, an error comes and goes, and the session ends.
func TestFetchSessionsAreThoseOfApacheKafka(t *testing.T) {
	t.Parallel()
	compareHistories(t, "session", map[string]func(*cluster, string) string{"a session from its beginning to its end": sessionHistory}, nil)
}
