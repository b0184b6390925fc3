package kafka

import (
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/groups"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// before has, for each passing failure, the last release of Kafka that did not have its code. Codes
// that are not listed are older than all versions that are served.
var before = map[engine.Code]*kversion.Versions{
	engine.KafkaStorageError:           kversion.V0_11_0(),
	engine.FencedLeaderEpoch:           kversion.V2_0_0(),
	engine.UnknownLeaderEpoch:          kversion.V2_0_0(),
	engine.OffsetNotAvailable:          kversion.V2_1_0(),
	engine.PreferredLeaderNotAvailable: kversion.V2_1_0(),
	engine.ThrottlingQuotaExceeded:     kversion.V2_6_0(),
}

// TestClientsKnowTheCodesOfPassingFailures puts the code of each passing failure into each response of
// each version. The client must get a code that already existed when its version of the request was
// introduced. Otherwise it would take the failure for a final one.
func TestClientsKnowTheCodesOfPassingFailures(t *testing.T) {
	for _, v := range apis {
		for version := v.min; version <= v.max; version++ {
			for code := engine.Code(1); code < 200; code++ {
				if !passes(code) {
					continue
				}
				response := kmsg.ResponseForKey(v.key)
				response.SetVersion(version)
				if setAll(reflect.ValueOf(response), int64(code)) == 0 {
					t.Fatalf("%s has no error code", kmsg.NameForKey(v.key))
				}
				replaceCodes(response)
				for got := range allCodes(reflect.ValueOf(response)) {
					if !passes(got) {
						t.Errorf("%s version %d: %v becomes %v, which is final", kmsg.NameForKey(v.key), version, code, got)
					}
					if old := before[got]; old != nil {
						if newest, had := old.LookupMaxKeyVersion(v.key); had && version <= newest {
							t.Errorf("%s version %d: %v becomes %v, which clients of this version do not know", kmsg.NameForKey(v.key), version, code, got)
						}
					}
				}
			}
		}
	}
}

func passes(c engine.Code) bool { return c.Transient() || c == unavailable || c == loading }

// setAll gives each list in a response one element, and each error code the given value. It returns the
// number of error codes.
func setAll(v reflect.Value, code int64) (count int) {
	switch v.Kind() {
	case reflect.Pointer:
		if v.IsNil() {
			v.Set(reflect.New(v.Type().Elem()))
		}
		return setAll(v.Elem(), code)
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		return setAll(v.Index(0), code)
	case reflect.Struct:
		for name, field := range v.Fields() {
			switch {
			case strings.Contains(name.Name, "ErrorCode"):
				field.SetInt(code)
				count++
			case name.IsExported():
				count += setAll(field, code)
			}
		}
	default: // no error code is in it
	}
	return count
}

// allCodes returns the error codes in a response.
func allCodes(v reflect.Value) map[engine.Code]bool {
	all := map[engine.Code]bool{}
	var visit func(reflect.Value)
	visit = func(v reflect.Value) {
		switch v.Kind() {
		case reflect.Pointer:
			if !v.IsNil() {
				visit(v.Elem())
			}
		case reflect.Slice:
			if v.Len() > 0 {
				visit(v.Index(0))
			}
		case reflect.Struct:
			for name, field := range v.Fields() {
				if strings.Contains(name.Name, "ErrorCode") {
					all[engine.Code(field.Int())] = true
				} else if name.IsExported() {
					visit(field)
				}
			}
		default: // no error code is in it
		}
	}
	visit(v)
	return all
}

// failingNode answers every request for a partition with the same error.
type failingNode struct {
	Node
	code engine.Code
}

func (failingNode) FullDisks() string { return "" }

func (n failingNode) Produce(_ engine.ProduceRequest, done func(engine.ProduceResponse)) {
	done(engine.ProduceResponse{Err: n.code})
}

func (n failingNode) Fetch(_ engine.FetchRequest, done func(engine.FetchResponse)) {
	done(engine.FetchResponse{Err: n.code})
}

func (n failingNode) ListOffsets(_ engine.ListOffsetsRequest, done func(engine.ListOffsetsResponse)) {
	done(engine.ListOffsetsResponse{Err: n.code})
}

func (n failingNode) EpochEnd(_ engine.EpochEndRequest, done func(engine.EpochEndResponse)) {
	done(engine.EpochEndResponse{Err: n.code})
}

func (n failingNode) DeleteRecords(_ engine.DeleteRecordsRequest, done func(engine.DeleteRecordsResponse)) {
	done(engine.DeleteRecordsResponse{Err: n.code})
}

func (n failingNode) NewProducerID(_ time.Duration, done func(int64, engine.Code)) {
	done(-1, n.code)
}

func (n failingNode) GroupBarrier(_ string, _ time.Duration, done func(groups.Code)) {
	done(groups.Code(n.code))
}

func (failingNode) Coordinator(string) *groups.Coordinator { return nil }
func (failingNode) Cluster() *metadata.State               { return nil }

// TestClientsTryAgainAfterPassingFailures lets the node fail each request for a passing reason, and
// checks the error code that clients with an old or a new version of the request get.
func TestClientsTryAgainAfterPassingFailures(t *testing.T) {
	produce, fetch, offsets, epochs, remove := requestsForAPartition()
	id, committed := kmsg.NewPtrInitProducerIDRequest(), kmsg.NewPtrOffsetFetchRequest()
	for _, c := range []struct {
		request  kmsg.Request
		version  int16
		is, want engine.Code
	}{
		{produce, 3, engine.KafkaStorageError, engine.NotLeaderOrFollower},
		{produce, 4, engine.KafkaStorageError, engine.KafkaStorageError},
		{produce, 11, engine.LeaderNotAvailable, engine.NotLeaderOrFollower},
		{produce, 3, engine.ThrottlingQuotaExceeded, engine.NotEnoughReplicas},
		{produce, 11, engine.ThrottlingQuotaExceeded, engine.NotEnoughReplicas},
		{offsets, 1, engine.ThrottlingQuotaExceeded, engine.RequestTimedOut},
		{offsets, 7, engine.RequestTimedOut, engine.RequestTimedOut},
		{epochs, 4, engine.ThrottlingQuotaExceeded, engine.RequestTimedOut},
		{remove, 2, engine.ThrottlingQuotaExceeded, engine.RequestTimedOut},
		{fetch, 10, engine.OffsetNotAvailable, engine.NotLeaderOrFollower},
		{fetch, 11, engine.OffsetNotAvailable, engine.OffsetNotAvailable},
		{fetch, 12, engine.RequestTimedOut, engine.NotLeaderOrFollower},
		{offsets, 4, engine.OffsetNotAvailable, engine.NotLeaderOrFollower},
		{offsets, 5, engine.OffsetNotAvailable, engine.OffsetNotAvailable},
		{epochs, 2, engine.OffsetNotAvailable, engine.NotLeaderOrFollower},
		{epochs, 4, engine.LeaderNotAvailable, engine.NotLeaderOrFollower},
		{remove, 2, engine.LeaderNotAvailable, engine.NotLeaderOrFollower},
		{id, 0, engine.NotController, loading},
		{id, 4, engine.RequestTimedOut, loading},
		{id, 5, engine.ThrottlingQuotaExceeded, loading},
		{committed, 5, unavailable, loading},
		{committed, 5, engine.Code(groups.NotCoordinator), engine.Code(groups.NotCoordinator)},
	} {
		c.request.SetVersion(c.version)
		got := allCodes(reflect.ValueOf(handle(t, failingNode{code: c.is}, c.request)))
		if delete(got, engine.None); len(got) != 1 || !got[c.want] {
			t.Errorf("%s version %d: %v for the client, which is %v for the engine; want %v", kmsg.NameForKey(c.request.Key()), c.version, got, c.is, c.want)
		}
	}
}

// TestOverloadIsNoChangeOfLeaders checks that a node at a limit sends no client to another node.
func TestOverloadIsNoChangeOfLeaders(t *testing.T) {
	produce, fetch, _, _, _ := requestsForAPartition()
	busyNode := failingNode{code: engine.ThrottlingQuotaExceeded}
	for fetch.Version = 4; fetch.Version <= 12; fetch.Version++ {
		if p := handle(t, busyNode, fetch).(*kmsg.FetchResponse).Topics[0].Partitions[0]; p.ErrorCode != 0 || len(p.RecordBatches) > 0 {
			t.Errorf("fetch version %d: %+v", fetch.Version, p)
		}
	}
	produce.Version = 9
	if p := handle(t, busyNode, produce).(*kmsg.ProduceResponse).Topics[0].Partitions[0]; !strings.Contains(value(p.ErrorMessage), "overloaded") {
		t.Errorf("a producer is told %q", value(p.ErrorMessage))
	}
	for _, v := range apis {
		got := codeFor(v.key, v.max, engine.ThrottlingQuotaExceeded)
		switch kmsg.Key(v.key) {
		case kmsg.Fetch: // see above
		case kmsg.SyncGroup, kmsg.Heartbeat: // their clients know no other passing failure
		default:
			if got == engine.NotLeaderOrFollower || got == unavailable {
				t.Errorf("%s: overload is told as error %d", kmsg.NameForKey(v.key), got)
			}
		}
	}
}

// requestsForAPartition returns one request of each kind whose response has an error code for each
// partition. Each request names one partition.
func requestsForAPartition() (produce *kmsg.ProduceRequest, fetch *kmsg.FetchRequest, offsets *kmsg.ListOffsetsRequest, epochs *kmsg.OffsetForLeaderEpochRequest, remove *kmsg.DeleteRecordsRequest) {
	produce, fetch, offsets = kmsg.NewPtrProduceRequest(), kmsg.NewPtrFetchRequest(), kmsg.NewPtrListOffsetsRequest()
	epochs, remove = kmsg.NewPtrOffsetForLeaderEpochRequest(), kmsg.NewPtrDeleteRecordsRequest()
	produce.Acks = -1
	produce.Topics = []kmsg.ProduceRequestTopic{{Partitions: make([]kmsg.ProduceRequestTopicPartition, 1)}}
	fetch.Topics = []kmsg.FetchRequestTopic{{Partitions: make([]kmsg.FetchRequestTopicPartition, 1)}}
	offsets.Topics = []kmsg.ListOffsetsRequestTopic{{Partitions: make([]kmsg.ListOffsetsRequestTopicPartition, 1)}}
	epochs.Topics = []kmsg.OffsetForLeaderEpochRequestTopic{{Partitions: make([]kmsg.OffsetForLeaderEpochRequestTopicPartition, 1)}}
	remove.Topics = []kmsg.DeleteRecordsRequestTopic{{Partitions: make([]kmsg.DeleteRecordsRequestTopicPartition, 1)}}
	return produce, fetch, offsets, epochs, remove
}
