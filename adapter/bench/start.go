package bench

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/osenv"
	"github.com/lockstep-log/lockstep/internal/live"
)

// StartConfig configures Start.
type StartConfig struct {
	// Dir is where a temporary directory for the data is created.
	Dir string
	// SegmentBytes is the total size of the log's segments when the node starts; default 10 GiB.
	SegmentBytes int64
	// JournalBytes is the limit of the journal; default 1 GiB, which is also the node's default. The
	// benchmark fills the journal up to this limit with entries that no checkpoint covers.
	JournalBytes int64
	// Tuning changes the node's settings, for experiments.
	Tuning adapter.TuningConfig
	// Starts is the number of starts to measure, each after a kill; default 3.
	Starts int
	// Progress is called with a description of the next step; it may be nil.
	Progress func(what string)
}

// StartTarget is the maximum time in which a node should serve again after a kill.
const StartTarget = 5 * time.Second

// StartReport is the result of Start.
type StartReport struct {
	LogBytes     int64   `json:"logBytes"`     // size of the log's files
	JournalBytes int64   `json:"journalBytes"` // size of the journal's files, including spare ones
	Target       float64 `json:"targetSeconds"`
	// Killed contains the starts of a node that made checkpoints normally before it was killed.
	Killed []OneStart `json:"killed"`
	// Full contains the starts of a node that was killed when its journal had reached its limit.
	Full []OneStart `json:"full"`
}

// OneStart is a start of a node whose files are not in the page cache.
type OneStart struct {
	Ready  float64 `json:"readySeconds"`  // seconds from the start until the node answers
	Serves float64 `json:"servesSeconds"` // seconds from the start until a record was acknowledged
	// ReadMiB is how much is read from the disk until the node serves.
	ReadMiB float64 `json:"readMiB"`
	Logs    float64 `json:"readOfLogsMiB"` // part of ReadMiB that was read from the logs' files
	// Processor is the CPU time that the node used until it acknowledged the first record.
	Processor float64 `json:"processorSeconds"`
	// PlainRead is how long it took, just before the start, to read the journal's files
	// sequentially without processing them.
	PlainRead float64 `json:"plainReadSeconds"`
}

const (
	loadBatch    = 512 << 10
	loadInFlight = 16
)

// Start measures how soon a node with much data serves again after a kill. It measures two cases:
// after normal use, and with a full journal whose entries no checkpoint covers.
func Start(ctx context.Context, c StartConfig) (r StartReport, err error) {
	s := &startRun{StartConfig: c, batch: randomBatch(loadBatch)}
	s.setDefaults()
	dir, err := makeDir(c.Dir)
	if err != nil {
		return r, err
	}
	defer removeDir(dir, &err)
	if s.node, err = newNode(dir, 1, s.Tuning); err != nil {
		return r, err
	}
	if err = s.node.Format(ctx); err != nil {
		return r, err
	}
	s.dir = s.node.Config.Data
	report(s.Progress, "writing the log")
	if err = s.load(ctx, s.Tuning, s.SegmentBytes); err != nil {
		return r, err
	}
	r.Target = StartTarget.Seconds()
	for range s.Starts {
		if err = s.measure(ctx, s.Tuning, &r.Killed); err != nil {
			return r, err
		}
	}
	for range s.Starts {
		report(s.Progress, "filling the journal")
		// With these settings, the node makes no checkpoint until the journal needs about half of
		// JournalBytes. So the journal collects many entries that no checkpoint covers.
		full := s.Tuning
		full.CheckpointBytes, full.CheckpointFiles, full.JournalMaxBytes = 1<<50, 1<<20, s.JournalBytes
		if err = s.load(ctx, full, 2*s.JournalBytes); err != nil {
			return r, err
		}
		r.LogBytes, r.JournalBytes = bytesBelow(filepath.Join(s.dir, "groups")), bytesBelow(filepath.Join(s.dir, "journal"))
		after := s.Tuning
		after.JournalMaxBytes = s.JournalBytes
		if err = s.measure(ctx, after, &r.Full); err != nil {
			return r, err
		}
	}
	return r, nil
}

type startRun struct {
	StartConfig
	node  *live.Node
	dir   string // the node's data
	batch []byte
}

func (s *startRun) setDefaults() {
	s.SegmentBytes = cmp.Or(s.SegmentBytes, 10<<30)
	s.JournalBytes = cmp.Or(s.JournalBytes, 1<<30)
	s.Starts = cmp.Or(s.Starts, 3)
}

// report passes a description of the next step to a function, which may be nil.
func report(progress func(what string), format string, args ...any) {
	if progress != nil {
		progress(fmt.Sprintf(format, args...))
	}
}

// load writes the given number of bytes and then kills the node. It writes less if the journal
// becomes full first.
func (s *startRun) load(ctx context.Context, tuning adapter.TuningConfig, bytes int64) error {
	s.node.Config.Tuning = tuning
	if err := s.node.Start(ctx); err != nil {
		return err
	}
	defer s.node.Kill()
	if err := awaitLeader(ctx, s.node.Local, s.batch); err != nil {
		return err
	}
	p := &inProcess{node: s.node.Local, topic: raftTopic, batch: s.batch}
	step := min(64<<20, max(bytes, loadBatch))
	for done := int64(0); done < bytes && ctx.Err() == nil; {
		err := p.produce(int(step/loadBatch), loadInFlight)
		switch {
		case errors.Is(err, errRefused) && s.full(tuning):
			return nil
		case errors.Is(err, errRefused): // the disk cannot keep up, so wait before the next attempt
			<-time.After(100 * time.Millisecond)
		case err != nil:
			return err
		default:
			done += step
		}
	}
	return ctx.Err()
}

// full reports whether the journal is close to its limit.
func (s *startRun) full(tuning adapter.TuningConfig) bool {
	file := cmp.Or(s.Tuning.JournalFileBytes, 64<<20)
	return tuning.JournalMaxBytes > 0 && bytesBelow(filepath.Join(s.dir, "journal")) >= tuning.JournalMaxBytes-4*file
}

// measure starts the node once, with an empty page cache, and kills it.
func (s *startRun) measure(ctx context.Context, tuning adapter.TuningConfig, all *[]OneStart) error {
	// -1 disables the verification of files, which would read from the disk during the measurement.
	tuning.ScrubBytes = -1
	report(s.Progress, "starting the node")
	if err := forget(s.dir); err != nil {
		return err
	}
	plain, err := readPlainly(filepath.Join(s.dir, "journal"))
	if err != nil {
		return err
	}
	if err := forget(s.dir); err != nil {
		return err
	}
	one, err := s.once(ctx, tuning)
	one.PlainRead = plain.Seconds()
	*all = append(*all, one)
	return err
}

func (s *startRun) once(ctx context.Context, tuning adapter.TuningConfig) (one OneStart, err error) {
	s.node.Config.Tuning = tuning
	started, cpu := time.Now(), osenv.ProcessorTime()
	if err := s.node.Start(ctx); err != nil {
		return one, err
	}
	defer s.node.Kill()
	n := s.node.Local
	one.Ready = time.Since(started).Seconds()
	if err := awaitLeader(ctx, n, randomBatch(100)); err != nil {
		return one, err
	}
	one.Serves = time.Since(started).Seconds()
	one.Processor = (osenv.ProcessorTime() - cpu).Seconds()
	for dir, stats := range n.DiskStats() { //lockstep:unordered a sum
		one.ReadMiB += float64(stats.ReadBytes) / (1 << 20)
		if dir == "groups" {
			one.Logs = float64(stats.ReadBytes) / (1 << 20)
		}
	}
	return one, nil
}

// forget syncs all files of a directory and removes them from the page cache, if the system
// supports it.
func forget(dir string) error {
	return filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() {
			return err
		}
		f, err := os.Open(path)
		if err != nil {
			return err
		}
		defer func() { _ = f.Close() }()
		if err := f.Sync(); err != nil {
			return err
		}
		return osenv.Forget(f)
	})
}

// bytesBelow returns the total size of the files in a directory and its subdirectories.
func bytesBelow(dir string) (bytes int64) {
	_ = filepath.WalkDir(dir, func(_ string, d fs.DirEntry, err error) error {
		if err == nil && d.Type().IsRegular() {
			if info, err := d.Info(); err == nil {
				bytes += info.Size()
			}
		}
		return nil // the sum is only informative, so errors are ignored
	})
	return bytes
}

// readPlainly reads all files of a directory sequentially, and returns how long it took.
func readPlainly(dir string) (time.Duration, error) {
	names, err := os.ReadDir(dir)
	if err != nil {
		return 0, err
	}
	started, p := time.Now(), make([]byte, 1<<20)
	for _, name := range names {
		f, err := os.Open(filepath.Join(dir, name.Name()))
		if err != nil {
			return 0, err
		}
		for err == nil {
			_, err = f.Read(p)
		}
		_ = f.Close() // the file was only read, so this error does not matter
		if !errors.Is(err, io.EOF) {
			return 0, err
		}
	}
	return time.Since(started), nil
}
