package engine_test

import (
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/producer"
	"github.com/lockstep-log/lockstep/engine/record"
)

// firstBatch returns the first batch of a producer, with a timestamp of some hours after 1970.
func firstBatch(id, hours int64) []byte {
	b := record.NewBuilder(hours * 3600_000)
	b.Add(hours*3600_000, nil, []byte("v"))
	p := b.Build()
	record.SetProducer(p, id, 0, 0)
	return p
}

// producersOf returns what the running nodes say about the producers of a topic.
func (w *world) producersOf(topic string) (all []engine.PartitionProducers) {
	for _, h := range w.nodes {
		if !h.loop.Alive() {
			continue
		}
		for _, p := range h.node.ProducerStatus().Partitions {
			if p.Topic == topic {
				all = append(all, p)
			}
		}
	}
	return all
}

func (w *world) tablesAre(topic string, count, limit int64) {
	w.t.Helper()
	all := w.producersOf(topic)
	for _, p := range all {
		if p.Count != count || p.Limit != limit || p.Told != all[0].Told {
			w.t.Fatalf("the tables of %s are %+v, want %d of %d producers in each", topic, all, count, limit)
		}
	}
	if len(all) == 0 {
		w.t.Fatalf("no replica of %s serves", topic)
	}
}

func TestProducersExpireByTheLeadersTime(t *testing.T) {
	for name, nodes := range map[string]int{"replicated": 3, "unreplicated": 1} {
		t.Run(name, func(t *testing.T) {
			const expiry = 48 * time.Second
			w := newWorld(t, nodes, func(c *engine.Config) {
				c.Log.ProducerExpiryMs, c.RetentionEvery, c.MaxAhead = expiry.Milliseconds(), time.Second, 0
				c.Topology.Partitions[0].Unreplicated = nodes == 1
			})
			w.formatAndStart()
			w.produceBatch("t", 0, firstBatch(1, 1))
			w.produceBatch("t", 0, firstBatch(2, 26))
			for _, between := range []func(){func() {}, w.restartAll, func() { w.sleep(expiry - 5*time.Second) }} {
				between()
				if got := w.produceBatch("t", 0, firstBatch(1, 1)); got != 0 {
					t.Fatalf("the retry is stored again, at offset %d", got)
				}
			}
			w.tablesAre("t", 2, producer.MostProducers)
			w.sleep(12 * time.Second)
			w.tablesAre("t", 0, producer.MostProducers)
			told := w.producersOf("t")[0].Told
			if w.sleep(expiry); w.producersOf("t")[0].Told != told || told > 3 {
				t.Errorf("the log has got the time %d times, and %d before it was idle", w.producersOf("t")[0].Told, told)
			}
		})
	}
}

func TestOnlyLogsWithProducersGetTheLeadersTime(t *testing.T) {
	w := newManaged(t, 3, nil)
	w.formatAndStart()
	w.active(3)
	w.administer(metadata.CreateTopic{Name: "t", Partitions: 3, Factor: 3})
	w.sleep(5 * time.Second)
	w.produceBatch("t", 1, firstBatch(1, 1))
	w.sleep(time.Minute)
	for _, p := range w.producersOf("t") {
		if (p.Told == 1 && p.Limit == producer.MostProducers) != (p.Partition == 1) {
			t.Errorf("only the log with a producer must have the time: %+v", p)
		}
	}
}

func TestAHangingTransactionIsShown(t *testing.T) {
	w, x := withTransactor(t, func(c *engine.Config) { c.MaxTransactionTimeout, c.RetentionEvery = 30*time.Second, time.Second })
	w.produce("t", 0, "plain")
	x.write("t", "one")
	w.administer(metadata.DeleteTopic{Name: engine.GroupTopic})
	is := func(least, most time.Duration, hanging int) {
		t.Helper()
		all := w.producersOf("t")
		for _, p := range all {
			if o := p.Oldest; p.StableOffset != 1 || o == nil || o.ProducerID != x.id.ID || o.FirstOffset != 1 || o.Age < least || o.Age > most {
				t.Fatalf("%+v, %+v; want the transaction at offset 1, open for %v to %v", p, o, least, most)
			} else if o.Hangs {
				hanging--
			}
		}
		if len(all) != 3 || hanging != 0 {
			t.Fatalf("%d replicas, and %d too few say that the transaction hangs", len(all), hanging)
		}
	}
	w.sleep(5 * time.Second)
	is(5*time.Second, 7*time.Second, 0)
	w.sleep(time.Minute)
	is(65*time.Second, 67*time.Second, 1)
	w.restartAll()
	w.sleep(10 * time.Second)
	is(60*time.Second, 77*time.Second, 1)
	if code := w.leaderOfTopic("t").abort("t", 0, x.id); code != engine.None {
		t.Fatal(code)
	}
	w.sleep(time.Second)
	for _, p := range w.producersOf("t") {
		if p.Oldest != nil || p.StableOffset != 3 {
			t.Errorf("after the abort: %+v", p)
		}
	}
}

func TestOffsetsOfAnOpenTransactionHaveAnAge(t *testing.T) {
	w, x := withTransactor(t, nil)
	w.sleep(5 * time.Second) // the preferred leaders take over
	x.commitOffset(7)
	w.sleep(20 * time.Second)
	open := 0
	for _, p := range w.producersOf(engine.GroupTopic) {
		if o := p.Oldest; o != nil {
			if open++; p.Partition != engine.GroupPartition("g") || o.ProducerID != x.id.ID || o.Age.Round(time.Second) != 20*time.Second || o.Hangs {
				t.Errorf("partition %d has %+v", p.Partition, o)
			}
		}
	}
	if open != 3 {
		t.Errorf("%d replicas have the transaction", open)
	}
}
