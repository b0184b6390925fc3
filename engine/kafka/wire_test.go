package kafka_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"reflect"
	"runtime/metrics"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
	"pgregory.net/rapid"

	"github.com/lockstep-log/lockstep/engine/kafka"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// apis returns the kinds of requests that the server supports, from its answer to an ApiVersions
// request.
func apis(t testing.TB) (keys []kmsg.ApiVersionsResponseApiKey) {
	t.Helper()
	r, err := kafka.ReadRequest(kmsg.NewRequestFormatter().AppendRequest(nil, kmsg.NewPtrApiVersionsRequest(), 1)[4:])
	if err != nil {
		t.Fatal(err)
	}
	kafka.NewServer(nil, nil).Handle(r,
		func(out *kafka.Response) { keys = out.Body.(*kmsg.ApiVersionsResponse).ApiKeys })
	return keys
}

// TestRequestsOfClientsAreRead checks that the server reads random requests as a client has sent
// them, and refuses them if they are cut off.
func TestRequestsOfClientsAreRead(t *testing.T) {
	all := apis(t)
	rapid.Check(t, func(t *rapid.T) {
		one := rapid.SampledFrom(all).Draw(t, "request")
		sent := kmsg.RequestForKey(one.ApiKey)
		sent.SetVersion(rapid.Int16Range(one.MinVersion, one.MaxVersion).Draw(t, "version"))
		fill(t, reflect.ValueOf(sent).Elem())
		client, id := rapid.StringN(0, 20, 1000).Draw(t, "client"), rapid.Int32().Draw(t, "correlation")
		b := kmsg.NewRequestFormatter(kmsg.FormatterClientID(client)).AppendRequest(nil, sent, id)
		if int(binary.BigEndian.Uint32(b)) != len(b)-4 {
			t.Fatal("wrong length")
		}
		got, err := kafka.ReadRequest(b[4:])
		if err != nil {
			t.Fatal(err)
		}
		if got.Key != one.ApiKey || got.Version != sent.GetVersion() || got.Correlation != id || got.Client != client {
			t.Fatalf("read %+v", got)
		}
		if !bytes.Equal(got.Body.AppendTo(nil), sent.AppendTo(nil)) {
			t.Fatalf("sent %+v, read %+v", sent, got.Body)
		}
		for cut := range min(len(b)-4, 200) { // a request that is cut off must be refused
			if _, err := kafka.ReadRequest(b[4 : 4+cut]); !errors.Is(err, kafka.ErrRequest) {
				t.Fatalf("the first %d bytes of %d: %v", cut, len(b)-4, err)
			}
		}
	})
}

// TestClientsReadResponses checks that a client reads random responses as the server has sent them.
func TestClientsReadResponses(t *testing.T) {
	all := apis(t)
	rapid.Check(t, func(t *rapid.T) {
		one := rapid.SampledFrom(all).Draw(t, "request")
		body := kmsg.ResponseForKey(one.ApiKey)
		body.SetVersion(rapid.Int16Range(one.MinVersion, one.MaxVersion).Draw(t, "version"))
		fill(t, reflect.ValueOf(body).Elem())
		id := rapid.Int32().Draw(t, "correlation")
		response := &kafka.Response{Correlation: id, Body: body}
		b := response.AppendTo([]byte("before"))
		if pieces := bytes.Join(response.Pieces(nil), nil); !bytes.Equal(pieces, b[len("before"):]) {
			t.Fatalf("%+v in pieces: % x, want % x", body, pieces, b[len("before"):])
		}
		b, found := bytes.CutPrefix(b, []byte("before"))
		if !found || int(binary.BigEndian.Uint32(b)) != len(b)-4 || int32(binary.BigEndian.Uint32(b[4:])) != id {
			t.Fatalf("wrong frame % x", b[:min(len(b), 20)])
		}
		b = b[8:]
		// Flexible responses have tagged fields in their header. Only the response to ApiVersions has
		// none, because the client does not know the server's versions yet.
		if body.IsFlexible() && body.Key() != kmsg.ApiVersions.Int16() {
			b = b[1:]
		}
		got := kmsg.ResponseForKey(one.ApiKey)
		got.SetVersion(body.GetVersion())
		if err := got.ReadFrom(b); err != nil {
			t.Fatal(err)
		}
		if !bytes.Equal(got.AppendTo(nil), body.AppendTo(nil)) {
			t.Fatalf("sent %+v, read %+v", body, got)
		}
	})
}

// fill sets all fields of a message to random values, except its version and unknown tags.
func fill(t *rapid.T, v reflect.Value) {
	switch v.Kind() {
	case reflect.Struct:
		for i := range v.NumField() {
			if name := v.Type().Field(i).Name; name != "Version" && name != "UnknownTags" {
				fill(t, v.Field(i))
			}
		}
	case reflect.Slice:
		n := rapid.IntRange(0, 3).Draw(t, "length")
		v.Set(reflect.MakeSlice(v.Type(), n, n))
		for i := range n {
			fill(t, v.Index(i))
		}
	case reflect.Array:
		for i := range v.Len() {
			fill(t, v.Index(i))
		}
	case reflect.Pointer:
		if rapid.Bool().Draw(t, "present") {
			v.Set(reflect.New(v.Type().Elem()))
			fill(t, v.Elem())
		}
	case reflect.String:
		v.SetString(rapid.StringN(0, 5, 20).Draw(t, "text"))
	case reflect.Bool:
		v.SetBool(rapid.Bool().Draw(t, "flag"))
	case reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		v.SetInt(int64(rapid.Int8().Draw(t, "number")))
	case reflect.Float64:
		v.SetFloat(float64(rapid.Int8().Draw(t, "value")) / 2)
	case reflect.Uint8:
		v.SetUint(uint64(rapid.Uint8().Draw(t, "byte")))
	default:
		t.Fatalf("no random value for %s", v.Type())
	}
}

// allocated returns how many bytes f allocates.
func allocated(f func()) uint64 {
	sample := []metrics.Sample{{Name: "/gc/heap/allocs:bytes"}}
	metrics.Read(sample)
	before := sample[0].Value.Uint64()
	f()
	metrics.Read(sample)
	return sample[0].Value.Uint64() - before
}

// manyElements is the length of the arrays in TestMemoryIsProportional. The memory of the request
// itself is small in comparison.
const manyElements = 1 << 13

// TestMemoryIsProportional checks that a decoded request takes at most a fixed multiple of its size.
// For each array of each request, it sends the worst case: as many elements of the smallest size as
// possible. Each element has an unknown tag, for which kmsg creates a map.
func TestMemoryIsProportional(t *testing.T) {
	shorttest.Skip(t)
	worst := uint64(0)
	for _, one := range apis(t) {
		for version := one.MinVersion; version <= one.MaxVersion; version++ {
			body := kmsg.RequestForKey(one.ApiKey)
			body.SetVersion(version)
			eachLongArray(reflect.ValueOf(body).Elem(), func(array string) {
				b := kmsg.NewRequestFormatter().AppendRequest(nil, body, 1)[4:]
				if len(b) < manyElements {
					return // this version does not have the array
				}
				n := allocated(func() {
					if _, err := kafka.ReadRequest(b); err != nil {
						t.Errorf("%s version %d: %v", kmsg.NameForKey(one.ApiKey), version, err)
					}
				}) / uint64(len(b))
				worst = max(worst, n)
				if n > kafka.FieldMemory {
					t.Errorf("%s version %d: %d bytes with the array %s take %d times that", kmsg.NameForKey(one.ApiKey), version, len(b), array, n)
				}
			})
		}
	}
	if worst < kafka.FieldMemory/4 {
		t.Errorf("the worst request takes only %d times its size; the limit is %d", worst, kafka.FieldMemory)
	}
}

// TestMemoryOfManyPartitions checks that enough memory is reserved for produce requests with many
// partitions. Like in TestMemoryIsProportional, each partition has an unknown tag.
func TestMemoryOfManyPartitions(t *testing.T) {
	for _, count := range []int{1 << 8, 1 << 12, 1 << 16} {
		memoryOfPartitions(t, count)
	}
}

func memoryOfPartitions(t *testing.T, count int) {
	t.Helper()
	r := kmsg.NewPtrProduceRequest()
	r.SetVersion(9)
	partitions := make([]kmsg.ProduceRequestTopicPartition, count)
	for i := range partitions {
		partitions[i].UnknownTags.Set(100, nil)
	}
	r.Topics = []kmsg.ProduceRequestTopic{{Topic: "demo", Partitions: partitions}}
	for _, records := range []int{0, 10 << 20} {
		partitions[0].Records = make([]byte, records)
		b := kmsg.NewRequestFormatter().AppendRequest(nil, r, 1)[4:]
		reserved := kafka.Memory(r.Key(), len(b)) + kafka.FieldsMemory(b)
		repeated := 1 + 1<<14/count // small allocations are not counted exactly
		taken := allocated(func() {
			for range repeated {
				if _, err := kafka.ReadRequest(b); err != nil {
					t.Error(err)
				}
			}
		}) / uint64(repeated)
		if uint64(reserved) < taken || reserved > records+(len(b)-records)*(kafka.FieldMemory+1) {
			t.Errorf("%d bytes with %d bytes of records: %d are reserved and %d taken", len(b), records, reserved, taken)
		}
	}
	r.Topics[0].Partitions = partitions[:1]
	if b := kmsg.NewRequestFormatter().AppendRequest(nil, r, 1)[4:]; kafka.FieldsMemory(b) != 0 {
		t.Error("memory is reserved for the fields of a normal request")
	}
}

// eachLongArray calls f once for each array of a message. During the call, this array is long. All
// other arrays are empty, except those that contain it.
func eachLongArray(v reflect.Value, f func(name string)) {
	for i := range v.NumField() {
		field, name := v.Field(i), v.Type().Field(i).Name
		if field.Kind() != reflect.Slice || field.Type().Elem().Kind() == reflect.Uint8 {
			continue
		}
		long := reflect.MakeSlice(field.Type(), manyElements, manyElements)
		if long.Index(0).Kind() == reflect.Struct {
			field.Set(reflect.MakeSlice(field.Type(), 1, 1))
			eachLongArray(field.Index(0), f)
			for i := range long.Len() {
				long.Index(i).Addr().Interface().(interface{ Default() }).Default()
				if tags := long.Index(i).FieldByName("UnknownTags"); tags.IsValid() {
					tags.Addr().Interface().(*kmsg.Tags).Set(100, nil)
				}
			}
		}
		field.Set(long)
		f(name)
		field.SetZero()
	}
}

// FuzzRequest reads arbitrary bytes. A request must not take much more memory than its size, and a
// request that was read must be the same when it is written and read again.
func FuzzRequest(f *testing.F) {
	for _, one := range apis(f) {
		for version := one.MinVersion; version <= one.MaxVersion; version++ {
			empty := kmsg.RequestForKey(one.ApiKey)
			empty.SetVersion(version)
			f.Add(kmsg.NewRequestFormatter(kmsg.FormatterClientID("fuzz")).AppendRequest(nil, empty, 7)[4:])
		}
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		var r *kafka.Request
		var err error
		// The limit leaves room for what the fuzzer itself allocates at the same time.
		if n := allocated(func() { r, err = kafka.ReadRequest(b) }); n > 4<<20+128*uint64(len(b)) {
			t.Fatalf("%d bytes take %d bytes of memory", len(b), n)
		}
		if err != nil {
			if !errors.Is(err, kafka.ErrRequest) {
				t.Fatal(err)
			}
			return
		}
		if r.Body == nil {
			return
		}
		again := kmsg.RequestForKey(r.Key)
		again.SetVersion(r.Version)
		first := r.Body.AppendTo(nil)
		if err := again.ReadFrom(first); err != nil {
			t.Fatal(err)
		}
		if !bytes.Equal(again.AppendTo(nil), first) {
			t.Fatalf("%+v differs from %+v", again, r.Body)
		}
	})
}
