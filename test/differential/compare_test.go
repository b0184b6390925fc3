package differential

import (
	"fmt"
	"net"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/engine/record"
)

// difference is a field in which the answers of the clusters differ.
type difference struct {
	step *step
	// field is the path to the field. It begins with the name of the request, as in
	// "Metadata.Topics.ErrorCode".
	field string
	// keys identify the array elements on this path, such as a topic and a partition.
	keys        []string
	kafka, ours string
	untimed     bool // records without a timestamp were sent to the partition
	old         bool // records older than the maximum age of a segment were sent to the partition
	deleted     bool // records of the partition were deleted
	compressed  bool // the topic was told how to compress its records
	idle        bool // Apache Kafka has markers in the partition that end no batch
	overtaken   bool // see world.overtaken
	displaced   bool // see world.displaced
	begun       bool // see world.begun
	minISR      int  // see world.minISR
	uneven      bool // see world.uneven
	missing     bool // the topic does not exist in Apache Kafka
}

func (d *difference) String() string {
	return fmt.Sprintf("%s %q: Apache Kafka has %s, this project has %s", d.field, d.keys, d.kafka, d.ours)
}

// comparison compares the answers of Apache Kafka and of this project to one request. In its methods,
// the parameter k is from the answer of Apache Kafka, and o is from ours.
type comparison struct {
	step        *step
	kafka, ours *world
	found       []difference
}

// cursor is the current position of the comparison in the answers.
type cursor struct {
	field string
	keys  []string
	at    place // the topic and the partition, if the field belongs to one
}

func compare(s *step, kafka, ours *world, k, o kmsg.Response, kErr, oErr error) []difference {
	c := comparison{step: s, kafka: kafka, ours: ours}
	at := cursor{field: kmsg.NameForKey(s.request.Key())}
	switch {
	case kErr != nil || oErr != nil:
		c.check(at, outcome(kErr), outcome(oErr))
	case k != nil && o != nil:
		c.structs(at, reflect.ValueOf(k).Elem(), reflect.ValueOf(o).Elem())
	}
	return c.found
}

func outcome(err error) string {
	if err == nil {
		return "an answer"
	}
	return err.Error()
}

func (c *comparison) check(at cursor, k, o string) {
	if k != o {
		c.found = append(c.found, difference{
			c.step, at.field, at.keys, k, o,
			c.kafka.untimed[at.at], c.kafka.old[at.at], c.kafka.deleted[at.at], c.kafka.compressed[at.at.topic],
			len(c.kafka.idle[at.at]) > 0, c.kafka.overtaken[at.at], c.ours.displaced[sender(c.step.request)], c.ours.begun[sender(c.step.request)],
			c.kafka.minISR[at.at.topic], c.kafka.uneven[at.at.topic],
			len(at.keys) > 0 && c.kafka.partitions[place{at.keys[0], 0}] == led{},
		})
	}
}

// structs compares the fields of a message or of an element of an array. If the error codes differ,
// the other fields differ for the same reason, so they are not compared.
func (c *comparison) structs(at cursor, k, o reflect.Value) {
	if topic := k.FieldByName("Topic"); topic.IsValid() {
		at.at.topic = strings.TrimPrefix(text(topic), c.kafka.prefix)
	}
	if partition := k.FieldByName("Partition"); partition.IsValid() && partition.CanInt() {
		at.at.partition = int32(partition.Int())
	}
	names := []string{"ErrorCode"}
	for i := range k.NumField() {
		if name := k.Type().Field(i).Name; !slices.Contains([]string{"ErrorCode", "Version", "UnknownTags"}, name) {
			names = append(names, name)
		}
	}
	for i, name := range names {
		if !k.FieldByName(name).IsValid() {
			continue
		}
		inner, before := at, len(c.found)
		inner.field += "." + name
		c.values(inner, name, k.FieldByName(name), o.FieldByName(name))
		if i == 0 && len(c.found) > before {
			return
		}
	}
}

func (c *comparison) values(at cursor, name string, k, o reflect.Value) {
	switch {
	case k.Kind() == reflect.Slice && k.Type().Elem().Kind() == reflect.Struct:
		c.arrays(at, k, o)
	case k.Kind() == reflect.Struct:
		c.structs(at, k, o)
	case name == "Offset" && strings.HasPrefix(at.field, "OffsetFetch."): // the client has chosen it, not the log
		c.check(at, text(k), text(o))
	default:
		c.check(at, c.kafka.shown(at.at, name, k), c.ours.shown(at.at, name, o))
	}
}

// arrays compares arrays whose elements have a name or a number. Their order does not matter to
// clients.
func (c *comparison) arrays(at cursor, k, o reflect.Value) {
	of, other := c.kafka.elements(k), c.ours.elements(o)
	for i := range of {
		inner := at
		inner.keys = append(slices.Clone(at.keys), of[i].key)
		j := slices.IndexFunc(other, func(e element) bool { return e.key == of[i].key })
		if j < 0 {
			c.check(inner, present, absent)
			continue
		}
		c.structs(inner, of[i].value, other[j].value)
	}
	for i := range other {
		if !slices.ContainsFunc(of, func(e element) bool { return e.key == other[i].key }) {
			inner := at
			inner.keys = append(slices.Clone(at.keys), other[i].key)
			c.check(inner, absent, present)
		}
	}
}

type element struct {
	key   string
	value reflect.Value
}

// elements returns the elements of an array with the fields that identify them. It leaves out topics
// and transactional ids that the test has created in other sequences of requests.
func (w *world) elements(v reflect.Value) (out []element) {
	for i := range v.Len() {
		one := v.Index(i)
		key := strconv.Itoa(i)
		for _, name := range []string{"ApiKey", "NodeID", "Partition", "Name", "ResourceName", "Topic"} {
			if f := one.FieldByName(name); f.IsValid() {
				key = text(f)
				if name == "Topic" && !strings.HasPrefix(key, w.prefix) && strings.Trim(key, ".") != "" {
					key = "" // the topic belongs to another sequence of requests
				}
				break
			}
		}
		if id := one.FieldByName("TransactionalID"); id.IsValid() {
			if key = id.String(); key != "" && !strings.HasPrefix(key, w.prefix) {
				continue
			}
		} else if one.FieldByName("LastSequence").IsValid() {
			key = w.producerShown(one.FieldByName("ProducerID").Int())
		}
		if key == "" && one.FieldByName("Topic").IsValid() && text(one.FieldByName("Topic")) != "" {
			continue
		}
		key = strings.TrimPrefix(key, w.prefix)
		if i := slices.IndexFunc(out, func(e element) bool { return e.key == key }); i >= 0 && one.FieldByName("Partitions").IsValid() {
			out[i].value = joined(out[i].value, one)
			continue
		}
		for n, whole := 2, key; slices.ContainsFunc(out, func(e element) bool { return e.key == key }); n++ {
			key = fmt.Sprintf("%s (%d)", whole, n)
		}
		out = append(out, element{key, one})
	}
	return out
}

// joined combines two elements for the same topic: the result has the partitions of both. A
// response may contain several elements for one topic.
func joined(a, b reflect.Value) reflect.Value {
	out := reflect.New(a.Type()).Elem()
	out.Set(a)
	partitions := out.FieldByName("Partitions")
	partitions.Set(reflect.AppendSlice(partitions.Slice3(0, partitions.Len(), partitions.Len()), b.FieldByName("Partitions")))
	return out
}

func text(v reflect.Value) string {
	if v.Kind() == reflect.Pointer {
		if v.IsNil() {
			return ""
		}
		v = v.Elem()
	}
	return fmt.Sprint(v.Interface())
}

// shown formats the value of a field. It replaces values that each cluster chooses itself, such as
// ids.
func (w *world) shown(at place, name string, v reflect.Value) string {
	switch placed := w.placed[at.topic]; {
	case placed && (name == "Replicas" || name == "ISR"):
		return fmt.Sprintf("%d nodes", v.Len())
	case placed && name == "Leader" && v.Int() > 0:
		return "some node"
	}
	switch name {
	case "LeaderEpoch":
		return w.age(at, int32(v.Int()))
	case "RecordBatches":
		return strconv.Quote(w.describe(v.Bytes(), at))
	case "Timestamp", "LogAppendTime", "LastTimestamp", "StartTimestamp":
		return timeShown(v.Int())
	case "TopicID":
		return w.idShown(v.Interface().([16]byte))
	case "ClusterID", "Dir":
		return "own"
	case "ControllerID": // Apache Kafka names any node, because all forward requests to the controller
		return strconv.FormatBool(v.Int() > 0 && int(v.Int()) <= len(w.addresses))
	case "ProducerID":
		return w.producerShown(v.Int())
	case "BaseOffset", "FirstOffset", "HighWatermark", "LastStableOffset", "CurrentTxnStartOffset", "Offset":
		return strconv.FormatInt(w.withoutIdle(at, v.Int()), 10)
	case "Port":
		return "of node " + strconv.Itoa(1+slices.IndexFunc(w.addresses, func(a string) bool {
			_, port, err := net.SplitHostPort(a)
			return err == nil && port == strconv.FormatInt(v.Int(), 10)
		}))
	case "ISR", "OfflineReplicas", "Partitions":
		list := slices.Clone(v.Interface().([]int32))
		slices.Sort(list)
		return fmt.Sprint(list)
	}
	if v.Kind() == reflect.Pointer && v.IsNil() {
		return "null"
	}
	if v.Kind() == reflect.String || v.Kind() == reflect.Pointer {
		return strconv.Quote(strings.ReplaceAll(text(v), w.prefix, ""))
	}
	return text(v)
}

// timeShown returns "now" for a time that a cluster has chosen itself, a moment ago. Other times are relative to
// epochMs.
func timeShown(ms int64) string {
	if ms == record.NoTimestamp {
		return "none"
	}
	if time.Since(time.UnixMilli(ms)).Abs() < 30*time.Minute {
		return "now"
	}
	return strconv.FormatInt(ms-epochMs, 10)
}

func (w *world) idShown(id [16]byte) string {
	if id == [16]byte{} {
		return "none"
	}
	for name, known := range w.ids {
		if known == id {
			return "of " + name
		}
	}
	return "new"
}
