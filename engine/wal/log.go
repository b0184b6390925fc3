package wal

import (
	"cmp"
	"slices"

	"github.com/lockstep-log/lockstep/engine/checkpoints"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/machine"
	"github.com/lockstep-log/lockstep/engine/producer"
)

// Config has the directory and the local limits of a log. The replicas of a log may have different
// limits, because only the field Genesis influences the bytes of segments.
type Config struct {
	// Dir is the directory of the log's files. The path is relative to the data directory. No other
	// log may use the same directory.
	Dir string
	// Genesis are the settings that Format writes. Open ignores them.
	Genesis Settings
	// RetainsGenesis makes TrimPoint also keep what the retention in Genesis keeps. It is for logs whose
	// settings no command changes, so that an operator can still raise their retention.
	RetainsGenesis bool
	// TailBytes is how many bytes at the end of the log are kept in memory for readers. 0 means
	// DefaultTailBytes. A single batch may exceed this limit.
	TailBytes int
	// Tails limits the memory that all logs of the node together use for readers. If it is nil,
	// only TailBytes limits this log.
	Tails *Tails
	// Replica is the replica's id, which is written into each checkpoint. It is 0 if it is
	// not known.
	Replica uint64
	// Pool limits the open files of all logs of the node. If it is nil, there is no limit.
	Pool *Pool

	// Alone is true for a log without a journal. Batches that were appended to such a log exist
	// only in its segments. See alone.go.
	Alone bool
	// ZeroBytes is how many zeros a log without a journal writes after the data of its newest
	// segment. Later batches overwrite the zeros without changing the file's length, which makes
	// syncs faster. If more than ZeroBytes/16 bytes of data were written since the last sync, the
	// log writes no zeros, because they would take more time than they save.
	ZeroBytes int64

	// Rewrites is a lock that the log holds while it compacts its segments. Compaction needs much
	// memory, so all logs of a node should share one lock. Then only one of them compacts at a
	// time. Rewrites may be nil.
	Rewrites *env.Lock

	// The functions below may be nil. They are called on the event loop.

	// OnDamage is called when a read or a scrub finds a damaged segment, and when this replica
	// could not write the file of a compacted segment (BadFile.Missing). It is not called again for
	// the same segment until that segment is repaired.
	OnDamage func(BadFile)
	// OnRepaired is called when a damaged file has been replaced.
	OnRepaired func(Repaired)
	// OnTrim is called inside Apply when the log start offset has been raised. It is also called
	// inside CheckpointFrom. In that case the log start offset is raised only later, when the
	// checkpoint is durable. The parameter `start` is the new log start offset, and `index` is the
	// applied index at the time of the call.
	OnTrim func(index uint64, start int64)
	// OnCompact is called inside Apply when compacted segments replace the segments below the
	// offset `end`. The parameter `saved` is the number of bytes by which the log has become
	// smaller.
	OnCompact func(index uint64, end, saved int64)
	// OnRewritten is called when an attempt to compact segments has ended, and when a damaged or
	// missing segment was repaired. The leader can then call NextCompaction.
	OnRewritten func()
	// Standby reports whether readers usually use another replica. If none has used this one either, a checkpoint
	// drops the synced bytes from the operating system's cache. That leaves the cache to the logs that are read,
	// and lets the next writes reuse its pages.
	Standby func() bool
	// MakeRoom is called when the disk has no room for a compaction. If it returns true, it has freed some,
	// and the compaction goes on. Otherwise the compaction fails, and the next one waits for minutes.
	MakeRoom func(*env.Task) bool
}

// DefaultTailBytes is how many bytes at the end of the log are kept in memory if Config.TailBytes
// is 0.
const DefaultTailBytes = 1 << 20

// state is the replicated state. It is equal on all replicas that applied the same entries.
type state struct {
	index, term uint64 // index and term of the last applied entry
	start, end  int64  // log start offset and log end offset
	chain       uint64 // digest of the headers of all batches ever appended, in order
	settings    Settings
	terms       []termStart
	compaction  compaction
	// transactional is true once a command of a transaction was applied. Earlier releases must not open
	// the log then.
	transactional bool
}

// Log is one partition's log, a machine.StateMachine. All methods must be called on the
// event loop. The package comment lists what it promises.
type Log struct {
	env   env.Env
	tasks *env.Tasks
	cfg   Config
	fail  func(error)

	opened bool
	dead   bool // the log has failed or was closed, so no operation succeeds any more
	busy   bool // a checkpoint or a restore is under way

	state      state
	producers  *producer.Table // the producer table, which is replicated like the fields of state
	witnessed  witnessed
	segments   []*segment // by offset; the last one is the active segment
	tail       tail
	ages       ages   // ages of the active segment's batches
	generation uint32 // generation of new segments, which is a part of their file names
	replaced   int    // how often this process has replaced the state by that of a checkpoint

	store   checkpoints.Store[*stored]
	durable stored // the newest durable checkpoint

	rollNext  bool       // the next batch begins a new segment
	salvaging bool       // Salvage decides where segments begin, whatever their size
	trimmed   []*segment // segments that were trimmed; the durable checkpoint may need their files
	bad       []BadFile  // damaged segments, by offset
	leftovers []leftover // old segments that stayed on the disk when the log lost its checkpoint
	spared    []string   // files of trimmed segments that Open could not remove yet (see confirmShed)
	removals  removals

	waitingSegments []*segment // segments with bytes that wait for space on the disk
	retryArmed      bool       // a timer is set to write the bytes of waitingSegments

	planned     *compactionJob   // the job for the planned compaction; nil if none is planned
	running     []*compactionJob // all compactions whose task is running, even if their result is not needed
	fileWaiters []*fileWaiter
	cancelled   int    // how many planned compactions were cancelled since the last one that ended
	generations uint32 // number of the next compaction, which is a part of its files' names
	swappedAt   uint64 // index of the last entry that made compacted segments part of the log
	mostKeys    int    // the constant mostKeys; only tests change it
	// shares is the number of shares into which the leader divides the keys of the next compaction. It
	// grows when a plan has too many keys, and then stays until the log is opened again.
	shares    uint32
	since     activeSince
	replayEnd uint64 // index of the last entry that the journal had when the log was opened

	verifiesAtOpen bool // see VerifyAtOpen
	givesUp        bool // see GiveUpMissingBytes

	readable []*segment // segments with an open file and a loaded index; least recently read first
	wasRead  bool       // the log has had a reader since it was opened
	backlog  int64      // number of bytes that were given to the disk and are not written yet

	filesMade  uint64 // number of segment files that this process has created
	filesNamed uint64 // number of files in filesMade whose names are durable

	removedBefore uint64 // all checkpoints below this id are removed, and the removal is durable
}

var (
	_ machine.StateMachine = (*Log)(nil)
	_ machine.Borrower     = (*Log)(nil)
	_ machine.Formatter    = (*Log)(nil)
	_ machine.Source       = (*Log)(nil)
	_ machine.Keeper       = (*Log)(nil)
	_ machine.Verifier     = (*Log)(nil)
)

// New returns a log of the files in cfg.Dir. The next call must be Open, Format or Reformat. The
// parameter `tasks` runs the operations that wait for the disk. The function `fail` is called at
// most once, when the disk fails, for example in a write or a sync. The node must stop then. After
// such a failure, reads return ErrStopped, and the methods Checkpoint and Restore do not call their
// function `done` any more.
func New(e env.Env, tasks *env.Tasks, cfg Config, fail func(error)) *Log {
	l := &Log{
		env:   e,
		tasks: tasks,
		cfg:   cfg,
		fail:  fail,

		mostKeys: mostKeys,

		tail: tail{limit: cmp.Or(max(cfg.TailBytes, 0), DefaultTailBytes), tails: cfg.Tails},
	}
	l.store = checkpoints.Store[*stored]{
		Dir: checkpoints.Dir{Disk: e.Disk, Name: cfg.Dir, Stopped: l.stopped}, Format: &recordFormat,
		Clock: e.Clock, Tasks: tasks, Failed: l.failed,
	}
	l.tail.give = l.giveTail
	return l
}

// Borrows implements machine.Borrower. Apply copies each batch, so the caller may reuse the memory
// of the entry.
func (l *Log) Borrows() {}

// EndOffset returns the log end offset, which is the offset that the next record gets.
func (l *Log) EndOffset() int64 { return l.state.end }

// NewestMs returns the largest timestamp of all batches that were ever appended. It is 0 if there is none, and until
// the log is open.
func (l *Log) NewestMs() int64 {
	if l.producers == nil {
		return 0
	}
	return l.producers.TimeMs()
}

// StartOffset returns the log start offset, which is the first offset that can be read.
func (l *Log) StartOffset() int64 { return l.state.start }

// AppliedIndex returns the index of the last applied entry.
func (l *Log) AppliedIndex() uint64 { return l.state.index }

// Settings returns the current settings.
func (l *Log) Settings() Settings { return l.state.settings }

// Backlog returns how many bytes were given to the disk and are not written yet. These bytes use
// memory, so a leader refuses produce requests if there are too many of them.
func (l *Log) Backlog() int64 { return l.backlog }

// Producers returns the idempotent producers that the log remembers, sorted by id.
func (l *Log) Producers() []producer.State {
	if !l.opened {
		return nil
	}
	return l.producers.States()
}

// Fingerprint returns a digest of the replicated state: the headers of all batches so far, the
// offsets, the settings, the producer table and the state of compaction.
func (l *Log) Fingerprint() uint64 {
	s := &l.state
	h := mixWords(s.chain, uint64(s.start), uint64(s.end), uint64(s.settings.SegmentBytes),
		uint64(s.settings.IndexIntervalBytes), uint64(s.settings.MaxBatchBytes),
		uint64(s.settings.RetentionBytes), uint64(s.settings.RetentionMs),
		uint64(s.settings.MaxProducers), uint64(s.settings.ProducerExpiryMs), l.producers.Fingerprint())
	if s.compaction != (compaction{}) {
		words := s.compaction.words()
		h = mixWords(append(words[:], h)...)
	}
	return h
}

// Close closes the files without a sync. If the log has a journal, nothing is lost, because the
// journal has all entries after the last checkpoint. A log without a journal may lose the batches
// that no call of Sync has made durable.
func (l *Log) Close() {
	l.dead = true
	l.tail.reset()
	for _, s := range slices.Concat(l.segments, l.trimmed) {
		s.file.close()
	}
	for _, j := range l.running {
		for _, s := range j.files {
			s.file.close()
		}
	}
	for _, s := range l.leftovers {
		s.file.close()
	}
}

// stopped returns an error once the log has failed or was closed.
func (l *Log) stopped() error {
	if l.dead {
		return ErrStopped
	}
	return nil
}

// failed stops the log after an error of the disk. It reports only the first error.
func (l *Log) failed(err error) {
	if l.dead {
		return
	}
	l.dead = true
	l.fail(err)
}
