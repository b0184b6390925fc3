package main

import (
	"strconv"
	"strings"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/internal/replicated"
)

// kafkasSurplus is by how many bytes Kafka's default for max.message.bytes exceeds 1 MiB, which is not worth a note.
const kafkasSurplus = 12

// limitsOfSettings returns a note for each setting of a topic whose value does not apply. maxBatchBytes is the
// smallest limit of the nodes, or 0 if it is not known.
func limitsOfSettings(t *metadata.Topic, info *adapter.TopicInfo, maxBatchBytes int64) map[string]string {
	notes := map[string]string{}
	policy := info.Values["cleanup.policy"]
	for name := range info.Values {
		switch {
		case name == "min.insync.replicas" || name == "replica.lag.time.max.ms":
		case t.Groups || t.Name == replicated.Topic:
			notes[name] = "no effect: the topic has no records"
		case strings.HasPrefix(name, "retention.") && !strings.Contains(policy, "delete"):
			notes[name] = "no effect without the cleanup.policy delete"
		case name == "max.message.bytes" && maxBatchBytes > 0 && maxBatchBytes < info.Settings[name]-kafkasSurplus:
			notes[name] = "but tuning.maxBatchBytes allows only " +
				showSetting(name, strconv.FormatInt(maxBatchBytes, 10))
		}
	}
	return notes
}
