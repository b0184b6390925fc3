package adapter

import (
	"time"

	"github.com/lockstep-log/lockstep/engine/metadata"
)

// Some keys mean something else in a managed cluster than in a static one. A key takes effect, or the node says why it
// does not.

// newTopics returns the settings of new topics that follow from the tuning. A smaller maxBatchBytes needs none, because
// the nodes refuse larger batches for all topics.
func (t *TuningConfig) newTopics() (all []metadata.Setting) {
	lag := metadata.Setting{Key: metadata.LagMs, Value: min(time.Duration(t.ISRLag), 24*time.Hour).Milliseconds()}
	if t.ISRLag != 0 && lag != metadata.LagMs.Default() {
		all = append(all, lag)
	}
	if bytes := int64(t.MaxBatchBytes); bytes > metadata.MaxMessageBytes.Default().Value {
		all = append(all, metadata.Setting{Key: metadata.MaxMessageBytes, Value: bytes})
	}
	return all
}

// idleKey is a key that is set, but has no effect in this kind of cluster.
type idleKey struct{ key, why string }

func (c *Config) idleKeys() (idle []idleKey) {
	t := &c.Tuning
	note := func(isSet bool, key, why string) {
		if isSet {
			idle = append(idle, idleKey{key, why})
		}
	}
	if c.managed() {
		note(t.SegmentBytes != 0, "tuning.segmentBytes", "in a managed cluster, each topic has the setting segment.bytes")
		return idle
	}
	const noCoordinators = "a static cluster has no consumer groups and no transactions"
	note(t.ConsumerSession != 0, "tuning.consumerSession", noCoordinators)
	note(t.MaxTransactionTimeout != 0, "tuning.maxTransactionTimeout", noCoordinators)
	note(t.TransactionalIDExpiry != 0, "tuning.transactionalIdExpiry", noCoordinators)
	return idle
}

// logEffects tells the operator which keys have no effect, and which apply only to new topics.
func (n *Node) logEffects() {
	for _, k := range n.cfg.idleKeys() {
		n.log.Warn("a key of the configuration has no effect", "key", k.key, "reason", k.why)
	}
	if !n.cfg.managed() {
		return
	}
	keys := map[metadata.Key]string{metadata.LagMs: "tuning.isrLag", metadata.MaxMessageBytes: "tuning.maxBatchBytes"}
	for _, s := range n.cfg.Tuning.newTopics() {
		n.log.Info(`a key gives new topics a setting; existing topics keep theirs until "adapter topic alter" changes it`,
			"key", keys[s.Key], "setting", s.Key.String(), "value", s.Value)
	}
}
