package main

import (
	"context"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

const (
	// metadataAge lets a client ask for new leaders soon. With franz-go's default, it would wait for up to 5 s.
	metadataAge = 100 * time.Millisecond
	// lastArrival is how long after the end of a run its records may arrive.
	lastArrival = time.Minute
	// spareRecords is how many records are allocated before a run. Only a stall needs more.
	spareRecords = 8 << 10
)

// stream is the producer and the consumer of a run. The first eight bytes of a value are the number of the record.
type stream struct {
	*timetable
	load               load
	value              []byte
	producer, consumer *kgo.Client
	spare              chan *kgo.Record // records that can be used again
	start              time.Time
	late               time.Duration // the longest time by which a counted record was handed to the producer too late
}

func newStream(seeds []string, topic string, l load, length time.Duration, value []byte) (*stream, error) {
	s := &stream{timetable: newTimetable(l.rate, length), load: l, value: value}
	s.spare = make(chan *kgo.Record, spareRecords)
	for range spareRecords {
		s.spare <- s.newRecord()
	}
	var err error
	// By default, franz-go is idempotent and waits for all replicas that are in sync.
	s.producer, err = kgo.NewClient(kgo.SeedBrokers(seeds...), kgo.MetadataMinAge(metadataAge),
		kgo.DefaultProduceTopic(topic), kgo.UnknownTopicRetries(-1),
		kgo.ProducerLinger(time.Millisecond), kgo.ProducerBatchCompression(kgo.NoCompression()))
	if err != nil {
		return nil, err
	}
	s.consumer, err = kgo.NewClient(kgo.SeedBrokers(seeds...), kgo.MetadataMinAge(metadataAge),
		kgo.ConsumeTopics(topic))
	if err != nil {
		s.producer.Close()
		return nil, err
	}
	return s, nil
}

func (s *stream) close() {
	s.producer.Close()
	s.consumer.Close()
}

func (s *stream) newRecord() *kgo.Record {
	r := &kgo.Record{Value: slices.Clone(s.value)}
	if s.load.keys > 0 {
		r.Key = make([]byte, 8)
	}
	return r
}

// run sends the records from s.start on, and returns when all have been acknowledged and have arrived.
func (s *stream) run(ctx context.Context) error {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	limited, cancel := context.WithDeadline(ctx, s.start.Add(s.planned(len(s.delays))+lastArrival))
	defer cancel()
	var consuming sync.WaitGroup
	consuming.Go(func() {
		if err := s.consume(limited); err != nil {
			fail(err)
		}
	})
	s.produce(limited, fail)
	if err := s.producer.Flush(limited); err != nil {
		fail(fmt.Errorf("wait for the acknowledgements: %w", err))
	}
	consuming.Wait()
	return context.Cause(ctx)
}

// produce hands each record to the producer at its planned time, or as soon as possible after that.
func (s *stream) produce(ctx context.Context, fail func(error)) {
	done := func(r *kgo.Record, err error) {
		if err != nil {
			fail(fmt.Errorf("produce: %w", err))
			return
		}
		*r = kgo.Record{Key: r.Key, Value: r.Value}
		select {
		case s.spare <- r:
		default:
		}
	}
	keys := rand.New(rand.NewPCG(1, 1)) // every run has the same keys
	timer := time.NewTimer(0)
	for number := 0; number < len(s.delays) && ctx.Err() == nil; number++ {
		planned := s.planned(number)
		if early := planned - time.Since(s.start); early > 0 {
			timer.Reset(early)
			<-timer.C
		}
		var r *kgo.Record
		select {
		case r = <-s.spare:
		default:
			r = s.newRecord()
		}
		binary.BigEndian.PutUint64(r.Value, uint64(number))
		if s.load.keys > 0 {
			binary.BigEndian.PutUint64(r.Key, keys.Uint64N(uint64(s.load.keys)))
		}
		if planned >= leadIn {
			s.late = max(s.late, time.Since(s.start)-planned)
		}
		s.producer.Produce(ctx, r, done)
	}
}

// consume reads until all records have arrived.
func (s *stream) consume(ctx context.Context) error {
	for s.missing > 0 {
		fetched := s.consumer.PollFetches(ctx)
		now := time.Since(s.start)
		if ctx.Err() != nil {
			return s.missingError()
		}
		if err := fetched.Err(); err != nil {
			return fmt.Errorf("consume: %w", err)
		}
		for records := fetched.RecordIter(); !records.Done(); {
			r := records.Next()
			if len(r.Value) != recordBytes {
				return fmt.Errorf("a record with %d bytes has arrived", len(r.Value))
			}
			if err := s.arrive(binary.BigEndian.Uint64(r.Value), now); err != nil {
				return err
			}
		}
	}
	return nil
}

func (s *stream) missingError() error {
	err := fmt.Errorf("%d of %d records have not arrived", s.missing, len(s.delays))
	if s.load.compacted {
		return fmt.Errorf("%w; if the consumer fell behind, compaction may have removed them", err)
	}
	return err
}
