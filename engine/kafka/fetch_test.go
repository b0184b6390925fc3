package kafka_test

import (
	"bytes"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/kafka"
	"github.com/lockstep-log/lockstep/engine/record"
)

// storedNode answers each fetch with the same batches.
type storedNode struct {
	kafka.Node
	batches []byte
	group   int // MaxBytes of the last fetch's group
}

func (n *storedNode) Fetch(r engine.FetchRequest, done func(engine.FetchResponse)) {
	n.group = r.Group.MaxBytes
	done(engine.FetchResponse{Batches: n.batches})
}

func fetchOfOnePartition(maxBytes int32) *kmsg.FetchRequest {
	r := kmsg.NewPtrFetchRequest()
	r.Version, r.MaxBytes = 12, maxBytes
	r.Topics = []kmsg.FetchRequestTopic{{Partitions: []kmsg.FetchRequestTopicPartition{{PartitionMaxBytes: maxBytes}}}}
	return r
}

// TestMarkersReachClientsWithoutHeaders checks that only the header of an abort marker is removed, and not in the log.
func TestMarkersReachClientsWithoutHeaders(t *testing.T) {
	b := record.NewBuilder(5)
	b.Add(5, nil, []byte("value"), record.RecordHeader{Key: "first", Value: []byte("a header of a user")})
	data, abort, commit := b.Build(), record.Marker{ProducerID: 7, Epoch: 3, FirstOffset: 12, TimeMs: 9}.Batch(), record.Marker{Commit: true}.Batch()
	n := new(storedNode)
	var stored [][]byte
	for i, batch := range [][]byte{abort, data, abort, commit, data} {
		stored = append(stored, record.AppendStamped(nil, batch, int64(40+i), 2))
	}
	n.batches = slices.Concat(stored...)
	got := ask[*kmsg.FetchResponse](t, n, fetchOfOnePartition(1<<20)).Topics[0].Partitions[0].RecordBatches
	if !bytes.Equal(n.batches, slices.Concat(stored...)) {
		t.Error("the stored batches have changed")
	}
	for i, was := range stored {
		batch, rest, err := record.Split(got)
		if got = rest; err != nil {
			t.Fatal(err)
		}
		if i != 0 && i != 2 {
			if !bytes.Equal(batch, was) {
				t.Errorf("batch %d has changed", i)
			}
			continue
		}
		want, _ := record.ParseHeader(was)
		want.Bytes = len(commit)
		if h, err := record.ValidateStored(batch); err != nil || h != want {
			t.Errorf("the marker has %+v, %v; want %+v", h, err, want)
		}
		if r := string(batch[record.HeaderBytes:]); r != "\x20\x00\x00\x00"+"\x08\x00\x00\x00\x00"+"\x0c\x00\x00\x00\x00\x00\x00"+"\x00" {
			t.Errorf("the marker has the record %x", r)
		}
	}
	if len(got) > 0 {
		t.Errorf("%d more bytes", len(got))
	}
}

func TestTheNodeKnowsTheLimitOfAResponse(t *testing.T) {
	for asked, want := range map[int32]int{0: 1, 1000: 1000, 1 << 30: 55 << 20} {
		n := new(storedNode)
		if ask[*kmsg.FetchResponse](t, n, fetchOfOnePartition(asked)); n.group != want {
			t.Errorf("the partitions of a fetch of %d bytes may read %d, want %d", asked, n.group, want)
		}
	}
}
