package wal

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/record"
)

// compactionJob is this replica's part of a compaction. It writes new segments without the records that
// are not needed any more. It is not replicated.
type compactionJob struct {
	plan       plan
	generation uint32      // generation of the new files, which is a part of their names
	sources    []*segment  // the old segments
	aborting   []*segment  // the segments whose markers abort batches of the old ones
	terms      []termStart // the terms of the batches in `sources`
	replaced   int         // value of Log.replaced at the start; if that changes, the job is obsolete

	phase      jobPhase
	canceled   bool          // the result is not needed any more
	err        error         // why the job has failed
	retryAt    time.Duration // when a leader may propose another plan after a failure
	trimsAt    time.Duration // when retention may cancel the job; each step postpones this time
	files      []*segment    // the new segments
	tombstones bool          // the new segments have tombstones

	// The fields below are set when the swap command makes the new segments part of the log. The
	// files of these segments may not exist yet.
	swapped  []extent   // the new segments, as the swap command lists them
	replaces []*segment // the segments that the swap has taken out of the log
	target   []*segment // the new segments in the log; the method `settle` gives them their files
}

type jobPhase uint8

const (
	jobRuns jobPhase = iota
	jobDone
	jobFailed
)

const (
	// mostKeys is the largest number of keys that one plan can handle. It limits the memory for
	// them to about 50 MB. If a log has more keys, the leader divides them into several shares, and
	// makes a plan for each share. All replicas must have the same limit. Otherwise a plan could
	// succeed on the leader and fail on a follower.
	mostKeys = 1 << 20

	// mostShares is the largest number of shares.
	mostShares = 1 << 16

	// compactionRate is how many bytes per second a log reads and writes for a compaction.
	compactionRate = 64 << 20

	// jobRetry is how long a leader waits before it makes another plan after a failure.
	jobRetry = 30 * time.Second

	// fullRetry is how long the log waits after a compaction has failed because the disk was full.
	// The time is long, because the next attempt may fill the disk again.
	fullRetry = 10 * time.Minute
	// lackRetry is used instead of fullRetry if the compacted segments are already part of the log,
	// but this replica has not written their files yet. The log counts as damaged until these files
	// exist, so lackRetry is shorter.
	lackRetry = 20 * time.Second

	// jobPatience is how long retention waits for a compaction that makes no progress, for example
	// because many other logs are compacted first. It has to wait, because a trim would cancel the
	// compaction. This time doubles with each compaction that was cancelled, at most maxPatience
	// times, so that retention and compaction both get their turn. Once the new segments are
	// written, retention waits for at most the time swapPatience until they are part of the log.
	// That may never happen, for example if the topic has a new cleanup.policy, or if the disk is
	// full.
	jobPatience  = 10 * time.Minute
	maxPatience  = 8
	swapPatience = 30 * time.Second

	// compactedGenerations is the lowest generation of compacted segments. All other segments have
	// lower generations. The generation is a part of the file name, so compacted segments never
	// have the same file names as other segments.
	compactedGenerations = 1 << 31
)

var (
	errTooManyKeys = errors.New("too many keys for one plan")
	errObsolete    = errors.New("the result is not needed any more")
	errNoSources   = errors.New("an earlier compaction had no space on the disk")
)

// startPlanned starts the job for the compaction that is planned in the log's state.
func (l *Log) startPlanned() {
	l.cancelJob()
	p := l.state.compaction.plan
	l.planned = l.startJob(p, l.upTo(p.end))
}

// startJob starts to compact the given segments as the plan says.
func (l *Log) startJob(p plan, sources []*segment) *compactionJob {
	l.shares = max(l.shares, p.shares)
	j := &compactionJob{
		plan: p, generation: l.nextGeneration(), sources: sources, terms: slices.Clone(l.state.terms),
		replaced: l.replaced, trimsAt: l.patientUntil(),
	}
	if len(sources) > 0 {
		j.aborting = l.aborting(sources[0].Base, p.end)
	}
	l.run(j)
	return j
}

// patientUntil returns until when retention waits for a compaction that makes no more progress.
func (l *Log) patientUntil() time.Duration {
	return l.env.Clock.Monotonic() + jobPatience<<min(l.cancelled, maxPatience)
}

// upTo returns the segments that end at or below an offset.
func (l *Log) upTo(end int64) []*segment {
	n := 0
	for n < len(l.segments) && l.segments[n].End <= end {
		n++
	}
	return slices.Clone(l.segments[:n])
}

// nextGeneration returns the generation for the files of the next compaction. It is a part of their
// names.
func (l *Log) nextGeneration() uint32 {
	l.generations++
	return compactedGenerations | (l.generations - 1)
}

// run starts the task that writes the new segments.
func (l *Log) run(j *compactionJob) {
	l.running = append(l.running, j)
	l.tasks.Go("wal compact", func(t *env.Task) {
		c := compactor{l: l, t: t, job: j, newest: map[keyHash]int64{}, stale: map[keyHash]bool{}}
		err := c.run()
		l.running = slices.DeleteFunc(l.running, func(other *compactionJob) bool { return other == j })
		if l.dead {
			return
		}
		if j.err = err; err == nil {
			j.phase, j.trimsAt = jobDone, l.env.Clock.Monotonic()+swapPatience
		} else {
			j.phase, j.retryAt = jobFailed, l.env.Clock.Monotonic()+jobRetry
			switch {
			case errors.Is(err, env.ErrNoSpace):
				j.retryAt += fullRetry - jobRetry
			case len(j.sources) == 0: // a trim was faster than the plan, which says nothing about the next one
				j.retryAt -= jobRetry
			case errors.Is(err, errTooManyKeys):
				l.shares = max(l.shares, min(2*j.plan.shares, mostShares))
			}
			l.removeSegments(j.files)
			j.files = nil
		}
		l.settle(j)
		l.jobEnded()
	})
}

func (l *Log) jobEnded() {
	if l.cfg.OnRewritten != nil && !l.dead {
		l.cfg.OnRewritten()
	}
}

// skipGenerations makes sure that later compactions do not use the file names that exist already.
func (l *Log) skipGenerations(names []string) {
	for _, name := range names {
		if _, generation, ok := parseSegmentName(name); ok && generation >= compactedGenerations {
			l.generations = max(l.generations, generation-compactedGenerations+1)
		}
	}
}

// cancelJob cancels the planned compaction, whose new segments will never become part of the log.
func (l *Log) cancelJob() {
	j := l.planned
	if j == nil {
		return
	}
	l.planned, j.canceled = nil, true
	if j.phase == jobDone {
		l.removeSegments(j.files)
	}
}

// obsolete reports whether the result of the compaction j is not needed any more.
func (l *Log) obsolete(j *compactionJob) bool {
	return l.dead || j.canceled || l.replaced != j.replaced
}

// swapCommand returns the command by which all replicas replace the old segments by the new ones.
func (j *compactionJob) swapCommand() []byte {
	s := swap{plan: j.plan.index, tombstones: j.tombstones}
	for _, f := range j.files {
		s.segments = append(s.segments, f.extent)
	}
	return appendSwapCommand(nil, s)
}

// keyHash stands for a key. Two keys practically never have the same hash, so the compaction does
// not compare the keys themselves.
type keyHash [16]byte

// seen has the key and the offset of a record that the compactor has read.
type seen struct {
	key    keyHash
	offset int64
}

// compactor writes the new segments of a compaction.
type compactor struct {
	l       *Log
	t       *env.Task
	job     *compactionJob
	filter  record.Filter
	aborted abortedSet

	newest map[keyHash]int64 // the offset of the newest record of each key
	seen   []seen            // the records of the batch that is read now
	// stale has the keys of old records that stay in the log, because their batches cannot be
	// rewritten. A tombstone of such a key must stay, too. Without it, the old record would be
	// valid again.
	stale map[keyHash]bool
	dead  []keyHash // keys of superseded records in the batch that is read now

	next    int64  // offset after the last batch in the new segments
	beganMs int64  // largest timestamp of the first batch in the newest file
	pending []byte // bytes of the newest file that are not written yet
}

func (c *compactor) run() error {
	if err := c.awaitSources(); err != nil {
		return err
	}
	if turn := c.l.cfg.Rewrites; turn != nil {
		turn.Acquire(c.t)
		defer turn.Release()
	}
	if len(c.job.sources) == 0 {
		return fmt.Errorf("%w: the segments were deleted", errObsolete)
	}
	c.filter.Pause = func() { c.t.Await(c.l.env.Clock.Post) }
	c.next = c.job.sources[0].Base
	aborted, err := c.l.loadAborted(c.t, c.job.aborting, c.next, c.job.plan.end)
	if err != nil {
		return err
	}
	c.aborted = newAbortedSet(aborted)
	for _, visit := range []func([]byte, *record.Header) error{c.learn, c.copy} {
		for _, s := range c.job.sources {
			if err := c.l.walk(c.t, s, s.extent, c.job.terms, c.pace, visit); err != nil {
				return err
			}
		}
	}
	return c.finish()
}

// awaitSources waits until the files of all old segments exist. An earlier compaction may still be
// writing some of them.
//
// If the disk was full, the earlier compaction tries again later. Meanwhile, the missing files are
// also requested from other replicas. But other replicas may be faster and finish the present
// compaction first. The new segments then replace the old ones in the log, and the other replicas
// may remove the files of the old ones. In this case, awaitSources requests the files of the new
// segments instead.
func (c *compactor) awaitSources() error {
	l, j := c.l, c.job
	for slices.ContainsFunc(j.sources, func(s *segment) bool { return s.standIns != nil }) {
		if l.obsolete(j) {
			return errObsolete
		}
		for _, s := range j.sources {
			if s.standIns == nil || !s.missing || slices.Contains(l.segments, s) {
				continue
			}
			if !l.awaited(j) || !s.job.triesAgain() {
				return errObsolete
			}
			l.lackAll(j, errNoSources)
		}
		l.awaitFiles(c.t)
	}
	return nil
}

// pace limits how fast segments are rewritten.
func (c *compactor) pace(t *env.Task, n int64) {
	c.job.trimsAt = c.l.patientUntil()
	t.Sleep(c.l.env.Clock, time.Duration(n)*time.Second/compactionRate)
}

// hash returns the hash of a key, and whether the plan handles this key.
func (c *compactor) hash(key []byte) (h keyHash, mine bool) {
	sum := sha256.Sum256(key)
	copy(h[:], sum[:])
	return h, binary.LittleEndian.Uint32(sum[16:])%c.job.plan.shares == c.job.plan.share
}

// learn updates c.newest with the records of a batch.
func (c *compactor) learn(batch []byte, h *record.Header) error {
	if c.aborted.hides(h) {
		return nil
	}
	c.seen = c.seen[:0]
	err := c.filter.Each(batch, func(r record.Keyed) {
		if r.Key == nil {
			return
		}
		if h, mine := c.hash(r.Key); mine {
			c.seen = append(c.seen, seen{h, r.Offset})
		}
	})
	if err == nil {
		for _, s := range c.seen {
			c.newest[s.key] = s.offset
		}
	}
	switch {
	case c.l.obsolete(c.job):
		return errObsolete
	case len(c.newest) > c.l.mostKeys:
		return errTooManyKeys
	case err != nil:
		// Earlier releases accepted some compressed batches that cannot be read completely. These
		// batches stay as they are, and their records do not replace older records of the same
		// keys.
		return nil //nolint:nilerr // see above
	}
	return nil
}

// copy adds a batch to the new segments, without the records that are not needed any more.
func (c *compactor) copy(batch []byte, h *record.Header) error {
	c.dead = c.dead[:0]
	kept, removed, err := c.reduce(batch, h)
	switch {
	case c.l.obsolete(c.job):
		return errObsolete
	case err != nil:
		kept = batch
	}
	if removed == 0 {
		for _, k := range c.dead {
			c.stale[k] = true
		}
	}
	for b, err := range record.Batches(kept) {
		if err == nil {
			err = c.add(b)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// reduce removes the records that are not needed any more from a batch. The rest may be several
// batches. The last new segment must end at the same offset as the plan. So the last record stays or,
// with allTombstones, at least the header of its batch.
func (c *compactor) reduce(batch []byte, h *record.Header) (kept []byte, removed int, err error) {
	p := &c.job.plan
	if c.aborted.hides(h) {
		if h.NextOffset() == p.end {
			return batch, 0, nil // if it was aborted, its marker is in a later segment and stays, too
		}
		return nil, int(h.Count), nil
	}
	if p.plain {
		kept, removed, err = c.filter.KeepPlain(batch, int(min(p.batchBytes, p.segmentBytes)), func(r record.Keyed) bool {
			return c.needed(r) || (r.Offset == p.end-1 && p.deleted != allTombstones)
		})
		if err == nil && len(kept) == 0 && h.NextOffset() == p.end {
			timeMs := h.MaxTimestamp
			if s := c.newestFile(); s != nil {
				timeMs = s.MaxTime // an empty batch must not delay the retention of other records
			}
			kept = record.Emptied(batch, timeMs)
		}
		return kept, removed, err
	}
	kept, removed, err = c.filter.Keep(batch, c.needed)
	if h.NextOffset() == p.end && removed > 0 {
		return batch, 0, nil
	}
	return kept, removed, err
}

// needed reports whether a record must stay in the log.
func (c *compactor) needed(r record.Keyed) bool {
	if r.Key == nil {
		return false // written before the topic was set to compact; Kafka removes such records, too
	}
	h, mine := c.hash(r.Key)
	switch {
	case !mine:
		return true
	case r.Offset < c.newest[h]:
		c.dead = append(c.dead, h)
		return false
	case r.Tombstone && r.Offset < c.job.plan.deleted:
		return c.stale[h]
	}
	c.job.tombstones = c.job.tombstones || r.Tombstone
	return true
}

// add appends a batch to the newest file, or to the next one if the newest is full.
func (c *compactor) add(batch []byte) error {
	h, err := record.ParseHeader(batch)
	if err != nil {
		return err
	}
	s := c.newestFile()
	p := &c.job.plan
	if s == nil || s.Bytes+int64(len(batch)) > p.segmentBytes || p.spanMs > 0 && h.MaxTimestamp-c.beganMs > p.spanMs {
		if err := c.write(); err != nil {
			return err
		}
		s = c.l.newSegment(extent{
			Base: c.next, Interval: p.interval, MaxTime: math.MinInt64,
			Generation: c.job.generation, Compacted: true,
		})
		s.index, s.file.create = &index{}, true
		c.job.files = append(c.job.files, s)
		c.beganMs = h.MaxTimestamp
	}
	s.index.addCompacted(batch, c.next, s.Bytes, s.Interval)
	s.Sum = record.ExtendSum(s.Sum, batch)
	s.Bytes += int64(len(batch))
	c.next = h.NextOffset()
	s.End = c.next
	s.MaxTime = max(s.MaxTime, h.MaxTimestamp)
	c.pending = append(c.pending, batch...)
	if len(c.pending) < scanBytes {
		return nil
	}
	return c.write()
}

func (c *compactor) newestFile() *segment {
	if n := len(c.job.files); n > 0 {
		return c.job.files[n-1]
	}
	return nil
}

// write writes the pending bytes to the newest file.
func (c *compactor) write() error {
	if len(c.pending) == 0 {
		return nil
	}
	c.pace(c.t, int64(len(c.pending)))
	if c.l.obsolete(c.job) {
		return errObsolete // do not write, because another log may use the directory now
	}
	s := c.newestFile()
	write := func(done func(error)) { c.l.writePiece(s, piece{p: c.pending, off: s.issued}, done) }
	err := c.t.AwaitError(write)
	for errors.Is(err, env.ErrNoSpace) && c.l.cfg.MakeRoom != nil && c.l.cfg.MakeRoom(c.t) {
		if c.l.obsolete(c.job) {
			return errObsolete
		}
		err = c.t.AwaitError(write)
	}
	s.issued += int64(len(c.pending))
	c.pending = c.pending[:0]
	return c.failUnlessFull(err)
}

// finish writes the rest of the newest file, and syncs all files.
func (c *compactor) finish() error {
	if err := c.write(); err != nil {
		return err
	}
	for _, s := range c.job.files {
		if c.l.obsolete(c.job) {
			return errObsolete
		}
		if err := c.failUnlessFull(c.t.AwaitError(s.file.sync)); err != nil {
			return err
		}
		s.verified = true
		c.l.releaseFile(s)
	}
	if c.l.obsolete(c.job) {
		return errObsolete
	}
	return nil
}

// failUnlessFull returns the error of a write or a sync. The error also stops the log, unless the disk
// was full or the result of the compaction is not needed any more.
func (c *compactor) failUnlessFull(err error) error {
	if err != nil && !errors.Is(err, env.ErrNoSpace) && !c.l.obsolete(c.job) {
		c.l.failed(err)
	}
	return err
}
