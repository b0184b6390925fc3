package differential

import (
	"cmp"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// permission is an intended difference from Apache Kafka.
type permission struct {
	// field is a pattern. It must match the whole name of the field whose values may differ.
	field string
	// kafka and ours are the values in the answers. An empty text stands for any value.
	kafka, ours string
	// when reports whether the permission applies to a difference. If it is nil, the permission always
	// applies.
	when func(*difference) bool
	// reason says why the difference does no harm to clients.
	reason string

	// nodes is how many nodes the clusters must have for the difference to appear. 0 means any number.
	nodes int
	// rare means that the difference may be missing in a run of longRun sequences. It must appear in a
	// run that is ten times as long.
	rare bool
	// final means that the clusters have different states from then on, so the sequence ends.
	final bool

	pattern *regexp.Regexp
	applied int
}

// permissions has the intended differences, except those in transactionPermissions and administrationPermissions.
// In a long run, each of them must appear.
var permissions = []permission{
	{field: `.*\.ErrorMessage`, reason: "the texts for people are this project's own"},

	{field: `ApiVersions\.ApiKeys`, kafka: present, ours: absent, reason: "docs/kafka/kafka.md lists what is served"},
	{field: `ApiVersions\.ApiKeys\.M..Version`, reason: "clients choose the newest version that both sides know"},
	{field: `ApiVersions\.(Supported|Finalized)Features(Epoch)?`, reason: "clients use only transaction.version"},
	{field: `ApiVersions\.SupportedFeatures\.MinVersion`, kafka: "0", ours: "2", reason: "transaction.version cannot be lowered; clients without KIP-890 work nevertheless"},

	{
		field: `(CreateTopics\.Topics|(IncrementalA|A)lterConfigs\.Resources)\.ErrorCode`, kafka: "0", ours: invalidConfig, when: gap,
		reason: "some settings have only one value; docs/kafka/kafka.md lists them with the reasons",
	},
	{
		field: `(CreateTopics\.Topics|(IncrementalA|A)lterConfigs\.Resources)\.ErrorCode`, kafka: invalidConfig, ours: "0", when: names("replica.lag.time.max.ms"),
		reason: "replica.lag.time.max.ms is a setting of topics here",
	},
	{field: settingsOf, kafka: absent, ours: present, when: setting("replica.lag.time.max.ms"), reason: "replica.lag.time.max.ms is a setting of topics here"},
	{
		field: settingsOf + `\.(Value|ConfigSynonyms.*)`, kafka: `"9223372036854775807"`, when: setting("flush.ms", "flush.messages"),
		reason: "by default, records are synced before they are acknowledged",
	},
	{field: settingsOf + `\.ConfigSynonyms.*`, ours: present, when: setting("flush.ms"), reason: "nodes of Apache Kafka have no default of their own for it"},
	{field: settingsOf + `\.(Value|ConfigSynonyms.*)`, kafka: `"1048588"`, ours: `"1048576"`, reason: "by default, the largest batch has exactly 1 MiB"},
	{field: settingsOf + `\.(Value|ConfigSynonyms.*)`, kafka: `"1073741824"`, ours: `"67108864"`, reason: "the size of segments is invisible to clients; smaller ones are deleted sooner"},
	{field: settingsOf + `\.(Source|ConfigSynonyms.*)`, when: setting("min.insync.replicas"), reason: "new clusters of Apache Kafka set the default for all nodes explicitly"},

	{field: `DescribeConfigs\.Resources\.Configs\.Documentation`, ours: "null", reason: "docs/kafka/kafka.md describes the settings"},
	{
		field: `(CreateTopics\.Topics|(IncrementalA|A)lterConfigs\.Resources)\.ErrorCode`, kafka: invalidConfig, ours: "0", when: names("segment.bytes"),
		reason: "segments may have less than 1 MiB, so that small topics can delete and compact their records",
	},
	{
		field: `(CreateTopics\.Topics|(IncrementalA|A)lterConfigs\.Resources)\.ErrorCode`, kafka: invalidConfig, ours: "0", when: capitals,
		reason: "values may have small and capital letters",
	},
	{field: `(IncrementalA|A)lterConfigs\.Resources\.ErrorCode`, when: ofNode, reason: "the settings of nodes are in their configuration files, and they have no loggers"},
	{
		field: `(CreateTopics\.Topics|(IncrementalA|A)lterConfigs\.Resources|AlterPartitionAssignments\.Topics\.Partitions)\.ErrorCode`, when: severalFaults,
		reason: "if a request has several faults, another one may be reported",
	},

	{field: `Fetch\.SessionID`, reason: "Kafka draws the id of a session, and Lockstep counts"},
	{
		field: `Fetch\.Topics\.Partitions\.(HighWatermark|LastStableOffset|LogStartOffset)`, kafka: "-1",
		reason: "after OFFSET_OUT_OF_RANGE, the response also says where the log begins and ends",
	},
	{field: `Produce`, kafka: errClosed.Error(), when: olderThan(3), reason: "record formats before version 2 are refused with an error code instead of a closed connection"},
	{field: `Produce\.Topics\.Partitions\.ErrorCode`, ours: "21", reason: "a produce with impossible acks is refused before anything else is checked"},
	{
		field: `Produce\.Topics\.Partitions\.ErrorCode`, ours: "76", when: olderThan(7),
		reason: "an old producer that uses zstd is refused before anything else is checked",
	},
	{field: `Produce\.Topics\.Partitions\.ErrorCode`, kafka: "-1", ours: "87", reason: "an unknown codec is an error of the client, not of the server"},
	{
		field: `Produce\.Topics\.Partitions\.LogStartOffset`, kafka: "-1", when: func(d *difference) bool { return with(twoBatches)(d) || with(oldMagic)(d) || with(cutOff)(d) },
		reason: "Apache Kafka refuses such a batch before it looks at the log",
	},
	{
		field: `Produce\.Topics\.Partitions\.ErrorCode`, kafka: "87", ours: "32", rare: true,
		when: func(d *difference) bool {
			return slices.ContainsFunc(d.step.batches, func(b batch) bool { return b.Time > time.Hour.Milliseconds() && b.Sequence < 0 })
		},
		reason: "if a batch has a time in the future and an impossible sequence number, another fault is reported",
	},
	{
		field: `Produce\.Topics\.Partitions\.LogAppendTime`, ours: "none", rare: true,
		reason: "if a batch is sent twice, Apache Kafka answers with its time, even if the log has not given it",
	},
	{
		field: `Produce\.Topics\.Partitions\.ErrorCode`, kafka: "0", ours: "32", when: with(appendTime),
		reason: "a producer must not say that the log has given the time",
	},
	{
		field: `(Fetch\.Topics\.Partitions\.RecordBatches|ListOffsets\.Topics\.Partitions\..*)`, when: func(d *difference) bool { return d.untimed },
		reason: "records without a time get the time at which they arrive, because old records are deleted by their times",
	},
	{
		field: `Fetch\.Topics\.Partitions\.RecordBatches`, when: func(d *difference) bool { return d.old && strings.HasPrefix(d.ours, strings.TrimSuffix(d.kafka, `"`)) },
		reason: "a response of Apache Kafka ends where a segment ends, and a segment ends after a record that is very old", rare: true,
	},
	{
		field: `(Fetch|ListOffsets|DeleteRecords)\.Topics\.Partitions\.(ErrorCode|LogStartOffset|RecordBatches|Offset|LowWatermark)`, when: expired, rare: true,
		reason: "records that are older than retention.ms are deleted soon after they were written, but not at the same time in both clusters",
	},
	{
		field: `Fetch\.Topics\.Partitions\.RecordBatches`, kafka: `""`, when: several,
		reason: "each partition returns at least one batch if the response has room for it, not only the first partition", rare: true,
	},
	{
		field: `AlterReplicaLogDirs\.Topics\.Partitions\.ErrorCode`, kafka: "9", ours: "0", nodes: 3,
		reason: "a node has only one directory, so a replica that comes later will be in it",
	},
	{
		field: `.*\.LeaderEpoch|OffsetForLeaderEpoch\.Topics\.Partitions\.EndOffset|Fetch\.Topics\.Partitions\.RecordBatches`, when: onlyEpochs, nodes: 3,
		reason: "a reassignment that keeps the leader also keeps its epoch",
	},
	{
		field: `Fetch\.Topics\.Partitions\.ErrorCode`, ours: "6", when: func(d *difference) bool { return d.kafka != unknownPartition }, nodes: 3,
		reason: "followers serve only clients that name their rack",
	},
	{field: `CreateTopics\.Topics\.TopicID`, kafka: "new", ours: "none", when: onlyChecked, reason: "a topic that is only checked gets no id"},
	{
		field: `(CreateTopics\.Topics|(IncrementalA|A)lterConfigs\.Resources)\.ErrorCode`, kafka: "0", ours: invalidConfig, when: names("min.insync.replicas"),
		reason: "a topic that needs more in-sync replicas than it has could not be written", rare: true,
	},
	{field: settingsOf + `\.ConfigSynonyms.*`, when: setting("segment.ms", "segment.jitter.ms", "retention.ms"), reason: "nodes of Apache Kafka have the default in hours"},
	{field: `DescribeConfigs\.Resources\.(ErrorCode|Configs.*)`, when: ofNode, reason: "a node shows only the settings that Kafka's tools look at, and none can be changed"},
	{
		field: `DescribeLogDirs\.Dirs\.Topics\.Partitions\.Size`, when: func(d *difference) bool { return d.old || d.deleted },
		reason: "if all records of a log are deleted, so is its last segment, and at once",
	},
	{
		field: `(DescribeLogDirs\.Dirs\.Topics\.Partitions\.Size|Fetch\.Topics\.Partitions\.RecordBatches)`, when: func(d *difference) bool { return d.compressed },
		reason: "batches are stored as the producer has compressed them", rare: true,
	},
	{field: `DescribeLogDirs\.Dirs\.(Total|Usable)Bytes`, ours: "-1", reason: "the size of the disk is not known; the protocol allows that"},
}

// These values describe a difference if only one of the two answers has a certain element of an
// array: `present` for the answer that has it, and `absent` for the other one.
const (
	present = "this element"
	absent  = "none"
)

const (
	invalidConfig    = "40"
	unknownPartition = "3"

	settingsOf = `(CreateTopics\.Topics|DescribeConfigs\.Resources)\.Configs`
)

// onlyValues has the settings for which this project allows only one value, from the table in
// docs/kafka/kafka.md.
var onlyValues = readOnlyValues()

func readOnlyValues() map[string]string {
	manual, err := os.ReadFile("../../docs/kafka/kafka.md")
	if err != nil {
		panic(err)
	}
	_, table, _ := strings.Cut(string(manual), "| setting | only value | reason |")
	table, _, _ = strings.Cut(table, "\n\n")
	out := map[string]string{}
	for _, row := range regexp.MustCompile("(?m)^\\| `([^`]+)` \\| (?:`([^`]+)`|none) ").FindAllStringSubmatch(table, -1) {
		out[row[1]] = row[2]
	}
	return out
}

// gap reports whether a request gives a setting a value that Apache Kafka supports and this project
// does not (see onlyValues).
func gap(d *difference) bool {
	return d.sets(func(name, value string) bool {
		only, has := onlyValues[name]
		return has && !strings.EqualFold(strings.TrimSpace(value), only)
	})
}

// expired reports whether one of the clusters may have deleted old records that the other one still
// has.
func expired(d *difference) bool {
	const outOfRange = "1"
	gone := func(value string) bool { return value == outOfRange || value == `""` }
	return d.old && (strings.HasSuffix(d.field, "Offset") || strings.HasSuffix(d.field, "LowWatermark") || gone(d.kafka) || gone(d.ours))
}

// capitals reports whether a request sets a setting to a value that would be allowed in lower case or
// in capital letters.
func capitals(d *difference) bool {
	return d.sets(func(name, value string) bool {
		only, has := onlyValues[name]
		switch name {
		case "cleanup.policy", "compression.type":
			return value != strings.ToLower(value)
		case "message.timestamp.type":
			return value != "CreateTime" && value != "LogAppendTime"
		}
		return has && value != only && strings.EqualFold(strings.TrimSpace(value), only)
	})
}

// ofNode reports whether a difference is about the settings of a node or its loggers, not of a topic.
func ofNode(d *difference) bool {
	switch r := d.step.request.(type) {
	case *kmsg.AlterConfigsRequest:
		return r.Resources[0].ResourceType != kmsg.ConfigResourceTypeTopic
	case *kmsg.IncrementalAlterConfigsRequest:
		return r.Resources[0].ResourceType != kmsg.ConfigResourceTypeTopic
	case *kmsg.DescribeConfigsRequest:
		return r.Resources[0].ResourceType != kmsg.ConfigResourceTypeTopic
	default:
		return false
	}
}

// names returns a function that reports whether the request sets one of these settings.
func names(settings ...string) func(*difference) bool {
	return func(d *difference) bool {
		return d.sets(func(name, _ string) bool { return slices.Contains(settings, name) })
	}
}

// sets reports whether f returns true for one of the settings in the request. It considers only the
// settings of the topic in which the two clusters differ.
func (d *difference) sets(f func(name, value string) bool) bool {
	r := reflect.ValueOf(d.step.request).Elem()
	all := r.FieldByName("Topics")
	if !all.IsValid() {
		all = r.FieldByName("Resources")
	}
	for i := range all.Len() {
		one := all.Index(i)
		name := one.FieldByName("Topic")
		if !name.IsValid() {
			name = one.FieldByName("ResourceName")
		}
		configs := one.FieldByName("Configs")
		for k := range configs.Len() {
			c := configs.Index(k)
			if name.String() == d.keys[0] && f(c.FieldByName("Name").String(), text(c.FieldByName("Value"))) {
				return true
			}
		}
	}
	return false
}

// setting returns a function that reports whether a difference is about one of these settings.
func setting(names ...string) func(*difference) bool {
	return func(d *difference) bool { return len(d.keys) > 1 && slices.Contains(names, d.keys[1]) }
}

// severalFaults reports whether both clusters refuse a request, but with different errors. This may
// happen if the request has several faults. If the topic is unknown or exists already, both must
// return that error first, because programs react to it.
func severalFaults(d *difference) bool {
	several := !d.step.oneFault || (d.missing && d.ours == unknownPartition)
	return several && !slices.Contains([]string{"0", "3", "36"}, d.kafka) && d.ours != "0"
}

func with(f fault) func(*difference) bool {
	return func(d *difference) bool {
		return slices.ContainsFunc(d.step.batches, func(b batch) bool { return b.Fault == f })
	}
}

// several reports whether a fetch asks for several partitions, and the response may be too small
// for all of them.
func several(d *difference) bool {
	r, ok := d.step.request.(*kmsg.FetchRequest)
	return ok && (len(r.Topics) > 1 || len(r.Topics[0].Partitions) > 1) && r.MaxBytes < wholeLog
}

var epochs = regexp.MustCompile(`epoch \S+`)

// onlyEpochs reports whether the record batches in the answers differ only in their leader epochs.
// It also returns true if the difference is in another field.
func onlyEpochs(d *difference) bool {
	return !strings.HasSuffix(d.field, ".RecordBatches") || epochs.ReplaceAllString(d.kafka, "") == epochs.ReplaceAllString(d.ours, "")
}

func onlyChecked(d *difference) bool {
	r, ok := d.step.request.(*kmsg.CreateTopicsRequest)
	return ok && r.ValidateOnly
}

func olderThan(version int16) func(*difference) bool {
	return func(d *difference) bool { return d.step.request.GetVersion() < version }
}

var permitting sync.Mutex // for the fields pattern and applied of all permissions

// permit returns the permission that applies to a difference, or nil if the difference is not
// intended.
func permit(d *difference) *permission {
	permitting.Lock()
	defer permitting.Unlock()
	return cmp.Or(firstThatApplies(permissions, d), firstThatApplies(transactionPermissions, d),
		firstThatApplies(administrationPermissions, d))
}

func firstThatApplies(all []permission, d *difference) *permission {
	for i := range all {
		p := &all[i]
		if p.pattern == nil {
			p.pattern = regexp.MustCompile("^(?:" + p.field + ")$")
		}
		if p.pattern.MatchString(d.field) && (p.kafka == "" || p.kafka == d.kafka) && (p.ours == "" || p.ours == d.ours) && (p.when == nil || p.when(d)) {
			p.applied++
			return p
		}
	}
	return nil
}
