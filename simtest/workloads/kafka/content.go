package main

import (
	"bytes"
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"slices"

	"github.com/lockstep-log/lockstep/simtest/expect"
	"github.com/twmb/franz-go/pkg/kgo"
)

const (
	maxPadding = 20_000
	sealValue  = "seal"
)

// newRecord returns a record with a value such as "client/7 11 3 xkq": a unique item, the key, a size and that much padding.
// The first three determine the whole record, so any reader can verify it.
func newRecord(item string, key, size int) *kgo.Record {
	value := fmt.Appendf(nil, "%s %d %d ", item, key, size)
	random := rand.NewPCG(uint64(crc32.ChecksumIEEE(value)), 0)
	for range size {
		value = append(value, 'a'+byte(random.Uint64()%26))
	}
	return &kgo.Record{Key: fmt.Append(nil, key), Value: value, Headers: []kgo.RecordHeader{{Key: "item", Value: []byte(item)}}}
}

func itemOf(r *kgo.Record) string {
	item, _, _ := bytes.Cut(r.Value, []byte(" "))
	return string(item)
}

// isSeal reports whether a record only marks an offset up to which a reader must get. It is not part of a queue.
func isSeal(r *kgo.Record) bool { return string(r.Value) == sealValue }

// original returns the record that was produced with the value of r, or nil if that value is damaged.
func original(r *kgo.Record) *kgo.Record {
	if isSeal(r) {
		return &kgo.Record{Value: r.Value}
	}
	var item string
	var key, size int
	if _, err := fmt.Fscan(bytes.NewReader(r.Value), &item, &key, &size); err != nil || size > maxPadding {
		return nil
	}
	if sent := newRecord(item, key, size); bytes.Equal(sent.Value, r.Value) {
		return sent
	}
	return nil
}

// verify checks that a record was read as it was produced. A broker may add headers of its own.
func verify(r *kgo.Record) {
	sent := original(r)
	where := fmt.Sprintf("offset %d of %s-%d has", r.Offset, r.Topic, r.Partition)
	expect.Always(sent != nil, "a record keeps its value", where, fmt.Sprintf("%d bytes that begin with %.60q", len(r.Value), r.Value))
	if sent == nil {
		return
	}
	expect.Always(bytes.Equal(r.Key, sent.Key), "a record keeps its key", where, fmt.Sprintf("%q in place of %q", r.Key, sent.Key))
	for _, want := range sent.Headers {
		kept := slices.ContainsFunc(r.Headers, func(h kgo.RecordHeader) bool { return h.Key == want.Key && bytes.Equal(h.Value, want.Value) })
		expect.Always(kept, "a record keeps its headers", where, fmt.Sprintf("%q without %q", r.Headers, want))
	}
}
