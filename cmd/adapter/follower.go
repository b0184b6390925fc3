package main

import (
	"context"
	"errors"
	"fmt"
	"math"
	"sync/atomic"
	"time"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/client"
	"github.com/lockstep-log/lockstep/engine/env"
)

// follower reads one partition for a consumer.
type follower struct {
	*reading
	partition int32
	group     env.GroupID
	late      bool               // the partition was created after the command started
	end       context.CancelFunc // stops reading the partition

	next     int64        // offset of the next record to read
	until    int64        // offset at which to stop, if --to-end is set
	epoch    int32        // leader epoch of the last answer
	maxBytes int          // size limit of the next fetch
	behind   atomic.Int64 // number of records still to be read

	patience time.Duration // timeout of one request
}

// Sizes of fetches, in bytes. The first fetch is small. The next ones grow while answers arrive
// well within the timeout of a request, and shrink while answers are slow.
const (
	minFetchBytes   = 16 << 10
	firstFetchBytes = 128 << 10
	maxFetchBytes   = 1 << 20
)

// retryPause is the pause before a failed request is repeated.
const retryPause = 500 * time.Millisecond

// read prints the records of the partition. It begins with the first record, with the next new one,
// or at the time given with --from-time.
func (f *follower) read(ctx context.Context) error {
	if err := f.begin(ctx); err != nil {
		return err
	}
	for answered := time.Now(); !f.toEnd || f.next < f.until; {
		r, err := f.fetch(ctx)
		if err != nil {
			return err
		}
		if f.doubtful(&r) {
			if f.refresh(); !f.reads(f) || ctx.Err() != nil {
				return nil // another follower has replaced this one, or the topic was deleted
			}
		}
		switch {
		case r.Err == engine.None:
			if err := f.print(&r); err != nil {
				return err
			}
		case r.Err == engine.OffsetOutOfRange:
			f.skip(&r)
		case r.Err.Transient() || r.Err == engine.UnknownTopicOrPartition:
			if err := f.unanswered(ctx, &r, time.Since(answered)); err != nil {
				return err
			}
			continue
		default:
			return fmt.Errorf("%s/%d: %s", f.topic, f.partition, explainCode(r.Err))
		}
		answered = time.Now()
	}
	return nil
}

// fetch asks for the next records. Its timeout can be long, because the client detects a dead node
// through the connection and not through the timeout. If a request times out, the next one gets a
// longer timeout, unless the user has set --timeout or --to-end.
func (f *follower) fetch(ctx context.Context) (client.FetchResult, error) {
	limited, cancel := context.WithTimeout(ctx, f.patience)
	defer cancel()
	started := time.Now()
	request := engine.FetchRequest{
		Topic: f.topic, Partition: f.partition, Offset: f.next,
		MaxBytes: f.maxBytes, MinBytes: 1, MaxWait: f.longPoll(),
	}
	fetch := f.reader().Fetch
	if f.recorder != nil {
		fetch = f.recorder.poll
	}
	r, err := fetch(limited, request, answerTime+2*f.longPoll())
	switch elapsed := time.Since(started); {
	case elapsed < f.patience/8:
		f.maxBytes = min(2*f.maxBytes, maxFetchBytes)
	case elapsed > f.patience/2:
		f.maxBytes = max(f.maxBytes/4, minFetchBytes)
	}
	if ctx.Err() == nil && errors.Is(err, context.DeadlineExceeded) {
		// Only the request has timed out, not the whole command. r contains the error of the last
		// attempt.
		err = nil
	}
	return r, exceptCode(err)
}

// begin determines the offsets at which to start and to stop.
func (f *follower) begin(ctx context.Context) error {
	for started := time.Now(); ; {
		err := f.bounds(ctx)
		if err == nil || ctx.Err() != nil || !f.late || f.givesUp && time.Since(started) > f.timeout {
			return err
		}
		if f.refresh(); !f.reads(f) { // the partition may have been deleted
			return ctx.Err()
		}
		pause(ctx)
	}
}

func (f *follower) bounds(ctx context.Context) (err error) {
	all := f.client.Uncommitted()
	if f.late || f.beginning {
		if f.next, err = f.offset(ctx, all, engine.Earliest); err != nil {
			return err
		}
	}
	if f.late {
		return nil
	}
	// The end of all records is requested first. So the reader's end is only lower if a transaction is open.
	end, err := f.offset(ctx, all, engine.Latest)
	if err != nil {
		return err
	}
	if f.until, err = f.offset(ctx, f.reader(), engine.Latest); err != nil {
		return err
	}
	switch {
	case !f.since.IsZero():
		// The search includes open transactions, so that their older records are not printed after a commit.
		if f.next, err = f.offset(ctx, all, max(f.since.UnixMilli(), 0)); err != nil {
			return err
		}
		if f.next < 0 { // all records are older
			f.next = end
		}
	case !f.beginning:
		f.next = f.until
	}
	if f.toEnd && max(f.next, f.until) < end {
		f.screen.message("%s/%d: reading ends at offset %d, where an open transaction begins; "+
			"--uncommitted reads on to offset %d", f.topic, f.partition, f.until, end)
	}
	f.behind.Store(max(f.until-f.next, 0))
	return nil
}

// offset returns the offset of the first record with at least the given timestamp, or -1 if there
// is none. For the timestamp engine.Earliest, it returns the partition's first offset, and for
// engine.Latest its end.
func (f *follower) offset(ctx context.Context, reader adapter.Reader, timestamp int64) (int64, error) {
	started := time.Now()
	r, err := reader.ListOffsets(ctx, f.topic, f.partition, timestamp, f.timeout)
	if errors.Is(err, adapter.ErrRequestFailed) {
		err = fmt.Errorf("%s/%d: %s; %s", f.topic, f.partition, explainCode(r.Err), describeAttempts(r.Outcome, started))
	}
	return r.Offset, err
}

// doubtful reports whether the answer may come from a new topic: somebody may have deleted the
// topic and created another one with the same name. There are three signs: an attempt failed, the
// topic or the offset does not exist, or the leader epoch is lower than before.
func (f *follower) doubtful(r *client.FetchResult) bool {
	before := f.epoch
	if r.Err == engine.None {
		f.epoch = r.LeaderEpoch
	}
	return r.Attempts > 1 || r.Err == engine.UnknownTopicOrPartition || r.Err == engine.OffsetOutOfRange || f.epoch < before
}

// print prints the records of an answer.
func (f *follower) print(r *client.FetchResult) (err error) {
	end := r.HighWatermark
	stop := int64(math.MaxInt64)
	if f.toEnd {
		end = f.until
		stop = f.until
	}
	if len(r.Batches) > 0 {
		if f.next, err = f.screen.show(f.partition, f.next, stop, r.Batches, f.offsets); err != nil {
			return fmt.Errorf("%s/%d after offset %d: %w", f.topic, f.partition, f.next, err)
		}
	}
	f.behind.Store(max(end-f.next, 0))
	return nil
}

// skip is called if the next offset is not in the log. It continues at the start or the end of the
// log, and reports the missing records.
func (f *follower) skip(r *client.FetchResult) {
	switch {
	case f.next < r.LogStart:
		f.screen.message("%s/%d: %s deleted before they could be read, offsets %d to %d; continuing at offset %d",
			f.topic, f.partition, wereDeleted(r.LogStart-f.next), f.next, r.LogStart-1, r.LogStart)
		f.missed.Add(r.LogStart - f.next)
		f.next = r.LogStart
	case r.HighWatermark >= 0 && f.next > r.HighWatermark:
		f.screen.message("%s/%d: the log now ends at offset %d, although it had been read up to %d: records were lost; continuing at offset %d",
			f.topic, f.partition, r.HighWatermark, f.next, r.HighWatermark)
		f.missed.Add(f.next - r.HighWatermark)
		f.next = r.HighWatermark
	}
}

// wereDeleted returns the words that stand before "deleted" in a message, such as "2 records were".
func wereDeleted(offsets int64) string {
	if offsets == 1 {
		return "1 record was"
	}
	return fmt.Sprintf("%d records were", offsets)
}

// unanswered handles a fetch that failed, but may succeed later. It prints a message, or returns an
// error if the command should give up.
func (f *follower) unanswered(ctx context.Context, r *client.FetchResult, since time.Duration) error {
	if !f.givesUp {
		f.patience = min(2*f.patience, answerTime)
	}
	if f.givesUp && since >= f.timeout-f.longPoll() {
		return fmt.Errorf("%s/%d: nothing read for %v: %s", f.topic, f.partition, since.Round(time.Second), explainCode(r.Err))
	}
	// UnknownTopicOrPartition needs no message. If the topic was deleted, the method `refresh`
	// reports that. Otherwise the node that answered has only removed its own replica, and other
	// nodes still serve the partition.
	if r.Err != engine.UnknownTopicOrPartition {
		f.screen.message("%s/%d: nothing read for %v, still trying: %s", f.topic, f.partition, since.Round(time.Second), explainCode(r.Err))
	}
	pause(ctx)
	return nil
}

// pause waits for retryPause, or until ctx ends.
func pause(ctx context.Context) {
	select {
	case <-time.After(retryPause):
	case <-ctx.Done():
	}
}
