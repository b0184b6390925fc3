package adapter_test

import (
	"encoding/binary"
	"io"
	"net"
	"regexp"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

var requestBytesUsed = regexp.MustCompile(`lockstep_bound_used_bytes\{bound="RequestBytes"[^}]*\} (\S+)`)

// TestWaitingFetchesGiveUpTheirMemory sends fetches that may wait for an hour, and take most of the memory for
// requests. They must end when their client leaves, and when another request needs the memory.
func TestWaitingFetchesGiveUpTheirMemory(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	all := managed(t, 1)
	seeds := kafkaAddresses(t, all)
	all[0].Tuning.RequestBytes = 256 << 10
	formatAll(t, all)
	start(t, all)
	activeNodes(t, admin(t, all[0]), 1)
	for _, name := range []string{"quiet", "busy"} {
		if err := admin(t, all[0]).CreateTopic(t.Context(), metadata.CreateTopic{Name: name, Partitions: 1, Factor: 1}); err != nil {
			t.Fatal(err)
		}
	}
	await := func(used bool) {
		t.Helper()
		if !livetest.Eventually(func() bool {
			_, body := get(t, "http://"+all[0].Admin+"/metrics")
			return (requestBytesUsed.FindStringSubmatch(body)[1] != "0") == used
		}) {
			t.Fatalf("memory for requests is in use: %t", !used)
		}
	}
	wait := func() net.Conn {
		r := kmsg.NewPtrFetchRequest()
		r.Version, r.MinBytes, r.MaxWaitMillis = 7, 1, int32(time.Hour.Milliseconds())
		r.Topics = []kmsg.FetchRequestTopic{{Topic: "quiet", Partitions: make([]kmsg.FetchRequestTopicPartition, 1)}}
		r.ForgottenTopics = []kmsg.FetchRequestForgottenTopic{{Topic: "quiet", Partitions: make([]int32, 50_000)}}
		c, err := net.Dial("tcp", seeds[0])
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { c.Close() })
		_ = c.SetDeadline(time.Now().Add(time.Minute))
		if _, err := c.Write(kmsg.NewRequestFormatter().AppendRequest(nil, r, 7)); err != nil {
			t.Fatal(err)
		}
		await(true)
		return c
	}
	producer := kafkaClient(t, seeds, kgo.DefaultProduceTopic("busy"), kgo.ProducerBatchCompression(kgo.NoCompression()))
	if err := retried(func() error { return producer.Ping(t.Context()) }); err != nil {
		t.Fatal(err)
	}
	wait().Close()
	await(false)

	c := wait()
	if err := producer.ProduceSync(t.Context(), kgo.SliceRecord(make([]byte, 200<<10))).FirstErr(); err != nil {
		t.Fatal(err)
	}
	var head [8]byte
	if _, err := io.ReadFull(c, head[:]); err != nil || binary.BigEndian.Uint32(head[4:]) != 7 {
		t.Errorf("the fetch got the answer %x, %v", head, err)
	}
}
