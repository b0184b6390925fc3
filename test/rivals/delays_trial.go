package main

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"sync"
	"time"
)

// trial is one run of a row on a cluster, with its own topic.
type trial struct {
	contest *delayContest
	cluster *cluster
	row     row
	length  time.Duration
	topic   string

	program context.Context // ends only if the program is interrupted
	stream  *stream
	notes   []string // what the background work did, and when
}

func (d *delayContest) newTrial(r row, c *cluster, length time.Duration) *trial {
	return &trial{contest: d, cluster: c, row: r, length: length, topic: d.newTopicName()}
}

// run prepares the trial, measures it, and removes its topic. The result has delays if all records have arrived, even
// if the trial has failed for another reason.
func (t *trial) run(ctx context.Context) (result runResult, err error) {
	result = runResult{
		Began: t.contest.began, Row: t.row.name, Rate: t.row.rate, Partitions: t.row.partitions,
		System: t.cluster.name, Seconds: t.length.Seconds(),
	}
	if t.row.work.prepare != nil {
		if err := t.row.work.prepare(ctx, t); err != nil {
			return result, err
		}
	}
	defer func() { err = errors.Join(err, t.cluster.remove(ctx, t.topic)) }()
	// A warm-up has the settings of a measured run, although it is longer.
	if err := t.cluster.create(ctx, t.topic, t.row.partitions, t.row.settings(t.contest.delays.length)); err != nil {
		return result, err
	}
	t.cluster.rest(ctx)
	t.stream, err = newStream(t.cluster.addresses, t.topic, t.row.load, t.length, t.contest.value)
	if err != nil {
		return result, err
	}
	defer t.stream.close()
	err = t.measure(ctx, &result)
	return result, err
}

var (
	errDisturbed = errors.New("another cluster has disturbed the run")
	errRunEnded  = errors.New("the run has ended")
)

// disturbingBytes is how much the clusters that are not measured may write in a run. They write far less unless
// Lockstep purges its journal, which it does minutes after a deletion.
const disturbingBytes = 32 << 20

func (t *trial) measure(ctx context.Context, result *runResult) error {
	t.program = ctx
	runtime.GC()
	own := t.cluster.written()
	others := t.writtenByOthers()
	t.stream.start = time.Now()
	result.Counted = t.stream.start.Add(leadIn)
	during, cancel := context.WithDeadlineCause(ctx, result.Counted.Add(t.length), errRunEnded)
	defer cancel()
	var working sync.WaitGroup
	var workErr error
	if t.row.work.during != nil {
		working.Go(func() { workErr = t.row.work.during(during, t) })
	}
	if err := t.stream.run(ctx); err != nil {
		cancel()
		working.Wait()
		return err
	}
	working.Wait()
	result.Delays = t.stream.percentiles()
	result.Longest = t.stream.longest()
	result.Late = milliseconds(t.stream.late)
	result.Written = (t.cluster.written() - own) / t.sentBytes()
	result.Notes = t.notes
	others = t.writtenByOthers() - others
	if workErr == nil && others > disturbingBytes {
		return fmt.Errorf("%w by writing %.0f MB", errDisturbed, others/1e6)
	}
	return workErr
}

func (t *trial) sentBytes() float64 { return float64(len(t.stream.delays)) * recordBytes }

func (t *trial) writtenByOthers() (sum float64) {
	for _, r := range t.contest.speakingKafka() {
		if r.servers != t.cluster.servers {
			sum += r.written()
		}
	}
	return sum
}

// note keeps an event with its time, which counts from the end of leadIn.
func (t *trial) note(format string, args ...any) {
	at := time.Since(t.stream.start) - leadIn
	t.notes = append(t.notes, fmt.Sprintf("%.1f s: %s", at.Seconds(), fmt.Sprintf(format, args...)))
}
