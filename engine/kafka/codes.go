package kafka

import (
	"reflect"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/groups"
)

// repeat is an error code after which clients repeat a request, if they use this version of the
// request or a later one.
type repeat struct {
	code  engine.Code
	since int16
}

// repeated lists, for each request, the codes of passing failures after which its clients try again.
// They take any other code for a final failure. The first code of a list is known to all clients. It
// replaces each passing failure that is not in the list, or that is too new for the version of the
// request, unless that failure is overload (see `busy`). Requests that are not in the table have the list
// `administrative`.
//
// The sources are the comments of Kafka's message definitions, and what its Java clients do with the
// codes.
var repeated = map[kmsg.Key][]repeat{
	kmsg.Produce: {
		{engine.NotLeaderOrFollower, 0},
		{engine.RequestTimedOut, 0},
		{engine.NotEnoughReplicas, 0},
		{engine.NotEnoughReplicasAfterAppend, 0},
		{engine.KafkaStorageError, 4},
	},
	kmsg.Fetch: {
		{engine.NotLeaderOrFollower, 0}, {engine.KafkaStorageError, 6}, {engine.FencedLeaderEpoch, 9}, {engine.UnknownLeaderEpoch, 9}, {engine.OffsetNotAvailable, 11},
	},
	kmsg.ListOffsets: {
		{engine.NotLeaderOrFollower, 0},
		{engine.KafkaStorageError, 3},
		{engine.FencedLeaderEpoch, 4},
		{engine.UnknownLeaderEpoch, 4},
		{engine.OffsetNotAvailable, 5},
		{engine.RequestTimedOut, 0},
	},
	kmsg.OffsetForLeaderEpoch: {
		{engine.NotLeaderOrFollower, 0},
		{engine.KafkaStorageError, 2},
		{engine.FencedLeaderEpoch, 2},
		{engine.UnknownLeaderEpoch, 2},
		{engine.OffsetNotAvailable, 3},
		{engine.RequestTimedOut, 0},
	},
	kmsg.DeleteRecords: {{engine.NotLeaderOrFollower, 0}, {engine.RequestTimedOut, 0}, {engine.KafkaStorageError, 1}},
	kmsg.Metadata:      {{engine.LeaderNotAvailable, 0}},

	kmsg.InitProducerID: {{loading, 0}, {unavailable, 0}},
	kmsg.OffsetFetch:    {{loading, 0}},

	kmsg.FindCoordinator:        coordinated,
	kmsg.OffsetCommit:           coordinated,
	kmsg.OffsetDelete:           coordinated,
	kmsg.JoinGroup:              coordinated,
	kmsg.SyncGroup:              {{unavailable, 0}},
	kmsg.Heartbeat:              {{unavailable, 0}},
	kmsg.LeaveGroup:             coordinated,
	kmsg.DescribeGroups:         coordinated,
	kmsg.ListGroups:             coordinated,
	kmsg.DeleteGroups:           coordinated,
	kmsg.ConsumerGroupHeartbeat: coordinated,
	kmsg.ConsumerGroupDescribe:  coordinated,

	kmsg.AddPartitionsToTxn:   coordinated,
	kmsg.AddOffsetsToTxn:      coordinated,
	kmsg.EndTxn:               coordinated,
	kmsg.TxnOffsetCommit:      coordinated,
	kmsg.DescribeTransactions: coordinated,
	kmsg.ListTransactions:     coordinated,
	kmsg.DescribeProducers:    {{engine.NotLeaderOrFollower, 0}},
	kmsg.WriteTxnMarkers:      {{engine.NotLeaderOrFollower, 0}},

	kmsg.CreateTopics:     {{engine.NotController, 0}, {engine.RequestTimedOut, 0}, {engine.ThrottlingQuotaExceeded, 6}},
	kmsg.DeleteTopics:     {{engine.NotController, 0}, {engine.RequestTimedOut, 0}, {engine.ThrottlingQuotaExceeded, 5}},
	kmsg.CreatePartitions: {{engine.NotController, 0}, {engine.RequestTimedOut, 0}, {engine.ThrottlingQuotaExceeded, 3}},
	kmsg.ElectLeaders:     {{engine.NotController, 0}, {engine.RequestTimedOut, 0}, {engine.PreferredLeaderNotAvailable, 0}},
	kmsg.DescribeLogDirs:  {{engine.KafkaStorageError, 0}},
}

var (
	administrative = []repeat{{engine.NotController, 0}, {engine.RequestTimedOut, 0}}
	coordinated    = []repeat{{unavailable, 0}, {loading, 0}}
)

// busy has the code that replaces THROTTLING_QUOTA_EXCEEDED, which clients accept only for changes of topics.
// The first code in `repeated` would send them in search of another leader or coordinator. A fetch gets no
// error at all (see `fetched`).
var busy = map[kmsg.Key]engine.Code{
	kmsg.Produce:              engine.NotEnoughReplicas, // unlike REQUEST_TIMED_OUT, it says that nothing was written
	kmsg.ListOffsets:          engine.RequestTimedOut,
	kmsg.OffsetForLeaderEpoch: engine.RequestTimedOut,
	kmsg.DeleteRecords:        engine.RequestTimedOut,
	kmsg.DescribeProducers:    engine.RequestTimedOut,
	kmsg.WriteTxnMarkers:      engine.RequestTimedOut,
}

// These codes are for failures of a coordinator. Clients of consumer groups look for another
// coordinator after the first one, and repeat the request at the same node after the second one.
const (
	unavailable = engine.Code(groups.CoordinatorNotAvailable)
	loading     = engine.Code(groups.CoordinatorLoadInProgress)
)

// codeFor returns the error code that a client gets instead of `code`.
func codeFor(key, version int16, code engine.Code) engine.Code {
	if !isPassing(code) {
		return code
	}
	list := repeated[kmsg.Key(key)]
	if code == engine.ThrottlingQuotaExceeded {
		if other, found := busy[kmsg.Key(key)]; found {
			return other
		}
		if slices.Contains(list, repeat{loading, 0}) {
			return loading
		}
	}
	if list == nil {
		list = administrative
	}
	for _, r := range list {
		if r.code == code && version >= r.since {
			return code
		}
	}
	return list[0].code
}

// replaceCodes replaces the error codes in a response by those that the client knows (see `repeated`). It reports
// whether one of them is a passing failure.
func replaceCodes(r kmsg.Response) (passing bool) {
	return codesIn[r.Key()].replace(reflect.ValueOf(r).Elem(), r.Key(), r.GetVersion())
}

// isPassing reports whether a code stands for a failure after which a client may repeat its request.
func isPassing(code engine.Code) bool {
	return code.Transient() || code == unavailable || code == loading
}

// forAnyNode reports whether a client may send a request to any node, which then needs the controller to answer it.
func forAnyNode(key kmsg.Key) bool {
	list := repeated[key]
	return key == kmsg.InitProducerID || list == nil || list[0].code == engine.NotController
}

// codesIn has the places of the error codes in the response to each request that is served.
var codesIn = map[int16]*codeFields{}

// codeFields has the indexes of the fields of a struct that are error codes, and of those that
// contain further structs with error codes.
type codeFields struct {
	codes  []int
	nested []nestedCodes
}

type nestedCodes struct {
	field int
	*codeFields
}

// fieldsWithCodes returns the error codes in a struct, or in the structs of a list. It returns nil if
// there are none.
func fieldsWithCodes(t reflect.Type) *codeFields {
	for t.Kind() == reflect.Pointer || t.Kind() == reflect.Slice {
		t = t.Elem()
	}
	if t.Kind() != reflect.Struct {
		return nil
	}
	var out codeFields
	for i := range t.NumField() {
		f := t.Field(i)
		if f.Type.Kind() == reflect.Int16 && strings.HasSuffix(f.Name, "ErrorCode") {
			out.codes = append(out.codes, i)
		} else if inner := fieldsWithCodes(f.Type); inner != nil {
			out.nested = append(out.nested, nestedCodes{i, inner})
		}
	}
	if out.codes == nil && out.nested == nil {
		return nil
	}
	return &out
}

func (f *codeFields) replace(v reflect.Value, key, version int16) (passing bool) {
	switch v.Kind() {
	case reflect.Pointer:
		return !v.IsNil() && f.replace(v.Elem(), key, version)
	case reflect.Slice:
		for i := range v.Len() {
			passing = f.replace(v.Index(i), key, version) || passing
		}
	default:
		for _, i := range f.codes {
			if code := engine.Code(v.Field(i).Int()); isPassing(code) {
				v.Field(i).SetInt(int64(codeFor(key, version, code)))
				passing = true
			}
		}
		for _, inner := range f.nested {
			passing = inner.replace(v.Field(inner.field), key, version) || passing
		}
	}
	return passing
}
