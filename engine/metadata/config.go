package metadata

import (
	"math"
	"strconv"
	"strings"
)

// Key identifies a setting of a topic. The numbers are stored, so they must not change.
type Key uint8

// These are the settings of a topic. The comment of each setting contains its name in Kafka.
const (
	MinISR          Key = 1 // min.insync.replicas
	RetentionBytes  Key = 2 // retention.bytes; its value may be Forever
	RetentionMs     Key = 3 // retention.ms; its value may be Forever
	SegmentBytes    Key = 4 // segment.bytes
	MaxMessageBytes Key = 5 // max.message.bytes: the size of the largest record batch
	// LagMs is replica.lag.time.max.ms: a replica that is behind for longer leaves the in-sync set.
	LagMs Key = 6

	// The first release does not know the settings from here on (see the method `later`).

	CleanupPolicy      Key = 7  // cleanup.policy: PolicyDelete, PolicyCompact or their sum
	MinDirtyRatio      Key = 8  // min.cleanable.dirty.ratio, in millionths
	DeleteRetentionMs  Key = 9  // delete.retention.ms
	MinCompactionLagMs Key = 10 // min.compaction.lag.ms
	SegmentMs          Key = 11 // segment.ms

	lastKey = SegmentMs
)

// Forever is the value of a retention without a limit.
const Forever int64 = -1

// These are limits and defaults for the values of settings. Most of the limits are the same as in
// package wal, which uses the settings.
const (
	maxRetention   = 1 << 53
	maxBytes       = 1 << 30
	minBatchBytes  = 61
	maxLagMs       = dayMs
	defaultSegment = 64 << 20
	defaultMessage = 1 << 20
	defaultLagMs   = 10_000
	dayMs          = 24 * 60 * 60 * 1000
)

type configRule struct {
	name        string
	least, most int64
	forever     bool  // whether the value may also be Forever
	value       int64 // the default
}

var configRules = [lastKey + 1]configRule{
	MinISR:          {"min.insync.replicas", 1, MaxFactor, false, 1},
	RetentionBytes:  {"retention.bytes", 1, maxRetention, true, Forever},
	RetentionMs:     {"retention.ms", 1, maxRetention, true, Forever},
	SegmentBytes:    {"segment.bytes", 1, maxBytes, false, defaultSegment},
	MaxMessageBytes: {"max.message.bytes", minBatchBytes, maxBytes, false, defaultMessage},
	LagMs:           {"replica.lag.time.max.ms", 1, maxLagMs, false, defaultLagMs},

	CleanupPolicy:      {"cleanup.policy", PolicyDelete, PolicyDelete + PolicyCompact, false, PolicyDelete},
	MinDirtyRatio:      {"min.cleanable.dirty.ratio", 0, wholeRatio, false, wholeRatio / 2},
	DeleteRetentionMs:  {"delete.retention.ms", 0, maxRetention, false, dayMs},
	MinCompactionLagMs: {"min.compaction.lag.ms", 0, maxRetention, false, 0},
	SegmentMs:          {"segment.ms", 1, maxRetention, false, 7 * dayMs},
}

// Keys lists all settings.
func Keys() []Key {
	return []Key{
		MinISR, RetentionBytes, RetentionMs, SegmentBytes, MaxMessageBytes, LagMs,
		CleanupPolicy, MinDirtyRatio, DeleteRetentionMs, MinCompactionLagMs, SegmentMs,
	}
}

func (k Key) known() bool { return k >= 1 && k <= lastKey }

// later reports whether the setting was added after the first release. The default of such a
// setting is the same in every cluster, and is not part of the state. Commands that name such a
// setting are encoded as separate kinds, which nodes of the first release cannot read.
func (k Key) later() bool { return k > LagMs && k.known() }

// String returns Kafka's name of the setting.
func (k Key) String() string {
	if !k.known() {
		return "setting " + strconv.Itoa(int(k))
	}
	return configRules[k].name
}

// Default returns the setting with its built-in default. This value applies if neither the topic
// nor the cluster sets another one.
func (k Key) Default() Setting {
	if !k.known() {
		return Setting{Key: k}
	}
	return Setting{k, configRules[k].value}
}

// Setting is a key with its value. The unit of the value is in the name or the comment of the key.
type Setting struct {
	Key   Key
	Value int64
}

// ParseSetting returns the setting with the given name and value, both written as in Kafka. Most
// values are decimal numbers. The error is an *Error with the code InvalidConfig.
func ParseSetting(name, text string) (Setting, error) {
	for _, k := range Keys() {
		if configRules[k].name != name {
			continue
		}
		v, bad := k.parse(text)
		if bad == nil {
			bad = Setting{k, v}.check(math.MaxInt64)
		}
		if bad != nil {
			return Setting{}, bad
		}
		return Setting{k, v}, nil
	}
	return Setting{}, reject(InvalidConfig, "topics have no setting %q: the settings are %s", name, keyNames())
}

func (k Key) parse(text string) (int64, *Error) {
	switch k {
	case CleanupPolicy:
		return parsePolicy(text)
	case MinDirtyRatio:
		return parseRatio(text)
	default:
		v, err := strconv.ParseInt(text, 10, 64)
		if err != nil {
			return 0, reject(InvalidConfig, "%s is %q, which is not a whole number: give a decimal number", k, text)
		}
		return v, nil
	}
}

// Text returns the value as Kafka writes it. ParseSetting reads it.
func (s Setting) Text() string {
	switch s.Key {
	case CleanupPolicy:
		return policyText(s.Value)
	case MinDirtyRatio:
		return ratioText(s.Value)
	default:
		return strconv.FormatInt(s.Value, 10)
	}
}

func keyNames() string {
	var names []string
	for _, k := range Keys() {
		names = append(names, k.String())
	}
	return strings.Join(names, ", ")
}

// check returns an error if the value is out of range. maxMessage is the cluster's limit for
// MaxMessageBytes.
func (s Setting) check(maxMessage int64) *Error {
	if !s.Key.known() {
		return reject(InvalidConfig, "topics have no %s: the settings are %s", s.Key, keyNames())
	}
	r := configRules[s.Key]
	if s.Key == MaxMessageBytes {
		r.most = min(r.most, maxMessage)
	}
	switch {
	case r.forever && s.Value == Forever:
		return nil
	case s.Value >= r.least && s.Value <= r.most:
		return nil
	case r.forever:
		return reject(InvalidConfig, "%s is %d: give %d to %d, or %d for ever", r.name, s.Value, r.least, r.most, Forever)
	default:
		return reject(InvalidConfig, "%s is %d: give %d to %d", r.name, s.Value, r.least, r.most)
	}
}

// checkSettings checks the settings that one command sets and unsets.
func checkSettings(list []Setting, unset []Key, maxMessage int64) *Error {
	var seen [lastKey + 1]bool
	for _, s := range list {
		if bad := s.check(maxMessage); bad != nil {
			return bad
		}
		if seen[s.Key] {
			return reject(InvalidRequest, "%s is given twice: give it once", s.Key)
		}
		seen[s.Key] = true
	}
	for _, k := range unset {
		if !k.known() {
			return reject(InvalidConfig, "topics have no %s: the settings are %s", k, keyNames())
		}
		if seen[k] {
			return reject(InvalidRequest, "%s is given twice: give it once", k)
		}
		seen[k] = true
	}
	return nil
}

// Configs has the values of settings. The zero value has no setting. Configs can be compared with
// ==.
type Configs struct {
	has    [lastKey + 1]bool
	values [lastKey + 1]int64 // 0 if the setting has no value
}

// Get returns the value of a setting, and whether it is set.
func (c Configs) Get(k Key) (value int64, ok bool) {
	if !k.known() {
		return 0, false
	}
	return c.values[k], c.has[k]
}

// List returns the settings that have a value, ordered by key.
func (c Configs) List() (list []Setting) {
	for _, k := range Keys() {
		if v, ok := c.Get(k); ok {
			list = append(list, Setting{k, v})
		}
	}
	return list
}

// with returns a copy of c in which some settings are set and others are unset. The caller must
// have checked the values.
func (c Configs) with(set []Setting, unset []Key) Configs {
	for _, s := range set {
		c.values[s.Key], c.has[s.Key] = s.Value, true
	}
	for _, k := range unset {
		c.values[k], c.has[k] = 0, false
	}
	return c
}

// over returns a copy of c. Settings that have no value in c are taken from `base`.
func (c Configs) over(base Configs) Configs {
	return base.with(c.List(), nil)
}

// builtinConfigs returns the defaults that are part of the first state of a cluster. They must never
// change, because all nodes must begin with the same state, even if their releases differ.
func builtinConfigs() (c Configs) {
	for _, k := range Keys() {
		if !k.later() {
			c = c.with([]Setting{k.Default()}, nil)
		}
	}
	return c
}
