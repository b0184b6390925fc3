package main

import (
	"testing"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// TestAProducerUsesAddedPartitions checks that a key reaches the same partition from an old producer as from
// a new one.
func TestAProducerUsesAddedPartitions(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	server, do := oneNode(t)
	c, err := adapter.Connect(t.Context(), []string{server}, adapter.ClientConfig())
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	newProducer := func() func() int32 {
		p, err := c.NewProducer(t.Context(), "demo", adapter.ProducerConfig{})
		if err != nil {
			t.Fatal(err)
		}
		return func() int32 {
			sent := make(chan int32, 1)
			r := adapter.Record{Key: []byte("foobar")}
			if err := p.Send(t.Context(), r, func(d adapter.Delivery) { sent <- d.Partition }); err != nil {
				t.Fatal(err)
			}
			return <-sent
		}
	}
	old := newProducer()
	do("", "topic add-partitions demo 4")
	want := newProducer()()
	if want == 0 || !livetest.Eventually(func() bool { return old() == want }) {
		t.Errorf("the key goes to partition %d, and from a new producer to %d", old(), want)
	}
}
