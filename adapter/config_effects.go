package adapter

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/wal"
)

// Some keys mean something else in a managed cluster than in a static one. A key takes effect, or the node says why it
// does not.

// newTopics returns the settings of new topics that follow from the tuning. A smaller maxBatchBytes needs none, because
// the nodes refuse larger batches for all topics.
func (c *Config) newTopics() (all []metadata.Setting) {
	t := &c.Tuning
	lag := metadata.Setting{Key: metadata.LagMs, Value: min(time.Duration(t.ISRLag), 24*time.Hour).Milliseconds()}
	if t.ISRLag != 0 && lag != metadata.LagMs.Default() {
		all = append(all, lag)
	}
	if bytes := int64(t.MaxBatchBytes); bytes > metadata.MaxMessageBytes.Default().Value && c.NewMachine == nil {
		all = append(all, metadata.Setting{Key: metadata.MaxMessageBytes, Value: bytes})
	}
	return all
}

// idleKey is a key that is set, but has no effect.
type idleKey struct{ key, why string }

// These keys of the tuning are only for coordinators, and only for logs of records.
var (
	coordinatorKeys = []string{"consumerSession", "maxTransactionTimeout", "transactionalIdExpiry"}
	recordKeys      = []string{
		"segmentBytes", "maxFetchBytes", "fetchBytes", "logTailBytes", "logTailsBytes", "zeroBytes",
		"produceWindowBytes", "retentionEvery", "idleClose",
	}
)

func (c *Config) idleKeys() (idle []idleKey) {
	note := func(holds bool, key, why string) {
		if holds {
			idle = append(idle, idleKey{key, why})
		}
	}
	for f, v := range reflect.ValueOf(c.Tuning).Fields() {
		switch key, _, _ := strings.Cut(f.Tag.Get("yaml"), ","); {
		case v.IsZero():
		case c.NewMachine != nil:
			note(slices.Contains(coordinatorKeys, key) || slices.Contains(recordKeys, key), "tuning."+key,
				"this program replicates a state of its own, and no records")
		case c.managed():
			note(key == "segmentBytes", "tuning."+key, "in a managed cluster, each topic has the setting segment.bytes")
		default:
			note(slices.Contains(coordinatorKeys, key), "tuning."+key,
				"a static cluster has no groups and no transactions")
		}
	}
	const noLogins = "security.authentication is not required"
	s := &c.Security
	note(c.Admin == "" && len(c.AdminNames) > 0, "adminNames", "admin is not set")
	note(c.Admin == "" && c.OpenConsole, "openConsole", "admin is not set")
	note(!c.TLS.used() && c.TLS.ClientCertAuth, "tls.clientCertAuth", "the node does not use TLS")
	note(!c.managed() && s.FirstPassword != "", "security.firstPassword", "a static cluster has no users")
	note(!c.demandsLogin() && s.FirstPassword == "" && len(s.SuperUsers) > 0, "security.superUsers", noLogins)
	note(!c.demandsLogin() && s.SessionLifetime != 0, "security.sessionLifetime", noLogins)
	return idle
}

// logEffects tells the operator which keys have no effect, and which apply only to new topics.
func (n *Node) logEffects() {
	for _, k := range n.cfg.idleKeys() {
		n.logIdle(k)
	}
	if !n.cfg.managed() {
		return
	}
	keys := map[metadata.Key]string{metadata.LagMs: "tuning.isrLag", metadata.MaxMessageBytes: "tuning.maxBatchBytes"}
	for _, s := range n.cfg.newTopics() {
		n.log.Info("a key gives new topics a setting; existing topics keep theirs until they are altered",
			"key", keys[s.Key], "setting", s.Key.String(), "value", s.Value)
	}
}

func (n *Node) logIdle(k idleKey) {
	n.log.Warn("a key of the configuration has no effect", "key", k.key, "reason", k.why)
}

// logFixedKeys tells the operator of a static cluster which keys were changed although the logs keep the values with
// which they were formatted. It must be called on the event loop, after the recovery.
func (n *Node) logFixedKeys() {
	cfg := n.cfg.Engine()
	var idle []idleKey
	for i := range cfg.Topology.Partitions {
		p := &cfg.Topology.Partitions[i]
		log, ok := n.engine.Machine(p.Group).(*wal.Log)
		if !ok || log.Settings().SegmentBytes == 0 { // it is not on this node, or not open
			continue
		}
		compare := func(key string, configured, stored int64) {
			k := idleKey{key, fmt.Sprintf("topic %s keeps the value with which the node was formatted", p.Topic)}
			if configured != stored && !slices.Contains(idle, k) {
				idle = append(idle, k)
				n.logIdle(k)
			}
		}
		compare("tuning.segmentBytes", cfg.Log.SegmentBytes, log.Settings().SegmentBytes)
		compareRetention := func(key string, configured, stored int64) {
			if configured != 0 && (stored == 0 || configured < stored) { // a longer retention applies
				compare(key, configured, stored)
			}
		}
		compareRetention("topics.retentionBytes", p.RetentionBytes, log.Settings().RetentionBytes)
		compareRetention("topics.retention", p.RetentionMs, log.Settings().RetentionMs)
	}
}
