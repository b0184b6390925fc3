package sweep

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"iter"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// Sweep runs one or several scenarios, each with a range of seeds.
type Sweep struct {
	Registry  *Registry
	Scenarios []string
	From, To  uint64 // first and last seed
	Shard     Shard  // the part of the seeds that is run
	Pool      Pool
	// Time is the duration after which the sweep starts no new runs; 0 means no limit. Runs that
	// have already started are completed, and at least one seed is always run. The report covers
	// only the seeds that were run.
	Time time.Duration

	// ReportPath is the file in which the report is saved every SaveEvery and at the end. If
	// it is empty, the report is not saved.
	ReportPath string
	SaveEvery  time.Duration
	// Resume is the report of an earlier sweep to continue, or nil.
	Resume *Report

	// Artefacts is the folder in which each failing run gets a folder of its own. The schedules of
	// all failures are saved there. Traces and histories are saved only for the first failures.
	// Keep is the number of these failures.
	Artefacts string
	Keep      int
	// KeepFew saves the traces of only a few failures of each kind, because each trace costs another run.
	KeepFew bool
	// Audit is the share of passing runs that are repeated, in runs per million. A repeated run
	// must give the same hash again. AuditAll repeats all passing runs. The same share of failing runs
	// is repeated, and also those that Keep asks for and the first of each kind.
	Audit uint64
	// MaxFailures is the number of failures after which the sweep stops. 0 means never.
	MaxFailures int

	// Shrink is the share of the sweep's time, in millionths and below a million, in which it may shrink failed runs to find
	// their causes. With Time, it stops starting seeds early enough for that once a run has failed.
	Shrink uint64

	// Command is the command line of the sweep, for the report.
	Command string
	// Demands decides the result. If the sweep is interrupted, it also has to be complete.
	Demands Demands

	// Progress is called after each run, on the goroutine that called Run.
	Progress func(*Report)
	// Shrinking is called on that goroutine, too, whenever the sweep begins to shrink a run.
	Shrinking func(of Signature, left time.Duration)

	// Unsaved is set by Run if the causes could not be written to Artefacts. The report has them nevertheless.
	Unsaved error

	// kept is the number of failures that count towards Keep: those of the resumed report, and each new one that was
	// repeated. It may exceed Keep.
	kept atomic.Int64

	before    int64 // the real time of the resumed report
	began     time.Time
	shrunkFor time.Duration // since began
	reserve   atomic.Int64  // the part of Time that is kept for shrinking
	untold    untold
	repeats   repetitions
	aims      aims
}

// ErrNotSaved is the error of a sweep that has a result, but could not write its last report.
var ErrNotSaved = errors.New("the report is not saved")

// Run runs all seeds. If ctx ends first, the report covers the runs that have ended, and the sweep
// can be resumed.
func (s *Sweep) Run(ctx context.Context) (*Report, error) {
	report, err := s.begin()
	if err != nil {
		return nil, err
	}
	s.repeats.begin(report)
	s.aims.begin(report)
	s.kept.Store(int64(len(report.Failures)))
	if s.KeepFew {
		s.kept.Store(int64(len(s.repeats.ofGroup)))
	}
	s.before, s.began, s.shrunkFor = report.ElapsedNs, time.Now(), 0
	for more := true; more && err == nil && ctx.Err() == nil; {
		if more, err = s.search(ctx, report); err == nil {
			err = s.shrink(ctx, report)
		}
		// If shrinking has not needed the time that was kept for it, more seeds get that.
		more = more && s.left() > s.Time/100
	}
	err = cmp.Or(err, s.tellCauses(ctx, report))
	s.tick(report)
	// The range of a sweep with a time limit ends at the last seed that has run, so only the time can complete it.
	cutShort := ctx.Err() != nil && ((s.Time > 0 && s.left() > 0) || (s.Time == 0 && len(s.aims.pending) > 0))
	report.Complete = report.Seeds == report.total() && !cutShort
	if len(report.FailedRuns)+len(report.Known) > 0 {
		report.Conclude()
	}
	report.Explored = report.explore()
	demands := s.Demands
	demands.Complete = demands.Complete || ctx.Err() != nil
	demands.ProbesOptional = demands.ProbesOptional || s.Registry.ProbesOptional
	if err == nil {
		report.Decide(demands)
	}
	if s.Artefacts != "" {
		s.Unsaved = report.SaveCauses(s.Artefacts)
	}
	if failed := s.save(report); failed != nil && err == nil {
		err = fmt.Errorf("%w: %w", ErrNotSaved, failed)
	}
	return report, err
}

// search runs seeds. The result `more` is true if only the time has stopped it.
func (s *Sweep) search(ctx context.Context, report *Report) (more bool, err error) {
	saved, left := time.Now(), s.left()
	more = s.Time > 0
	s.reserve.Store(0)
	keepTimeFor := func(f *FailedRun) { s.reserve.Store(max(s.reserve.Load(), int64(s.reserveFor(report, f, left)))) }
	if s.shrunkFor == 0 { // a resumed sweep may have ended before it could shrink
		for i := range report.FailedRuns {
			keepTimeFor(&report.FailedRuns[i])
		}
	}
	done := func(f finished) bool {
		s.count(report, f)
		if f.out.shown != nil {
			keepTimeFor(&FailedRun{Run: *f.out.shown})
		}
		report.RepeatNs += int64(f.followed) / int64(s.Pool.Workers)
		if f.audited {
			report.Audited++
		}
		report.PeakWorkerBytes = max(report.PeakWorkerBytes, f.peak)
		s.tick(report)
		if s.Progress != nil {
			s.Progress(report)
		}
		if time.Since(saved) >= s.SaveEvery {
			saved = time.Now()
			_ = s.save(report) // the runs are not in vain if this fails, and the last attempt reports that
		}
		more = more && !s.hasEnough(report)
		return !s.hasEnough(report)
	}
	err = s.Pool.each(ctx, s.jobs(*report), s.keep, done)
	// The last seeds may have left runs to aim, and these may lead to further ones.
	for err == nil && ctx.Err() == nil && !s.hasEnough(report) && s.aims.waiting() && s.mayStart() {
		err = s.Pool.each(ctx, s.aimedJobs, s.keep, done)
	}
	return more && (s.aims.waiting() || report.Seeds < s.Shard.Count(s.From, s.To)*uint64(len(s.Scenarios))), err
}

// hasEnough reports whether the sweep has found MaxFailures, and fails with them.
func (s *Sweep) hasEnough(r *Report) bool {
	return s.MaxFailures > 0 && r.Failed >= uint64(s.MaxFailures) && r.failsWith(s.Demands)
}

// mayStart reports whether there is time for another run.
func (s *Sweep) mayStart() bool {
	return s.Time == 0 || s.left() > max(time.Duration(s.reserve.Load())-s.repeats.excess(s.Time), 0)
}

// shrink spends the time that the sweep may spend on shrinking. It saves the report first, in case it is killed.
func (s *Sweep) shrink(ctx context.Context, report *Report) error {
	s.tick(report)
	limit := s.mayShrink(report)
	if s.Time > 0 {
		limit = min(limit, s.left())
	}
	if limit <= 0 || len(report.FailedRuns) == 0 || ctx.Err() != nil {
		return nil
	}
	_ = s.save(report) // as in search
	began := time.Now()
	err := s.examine(ctx, report, limit)
	took := time.Since(began)
	s.shrunkFor, report.ShrinkNs = s.shrunkFor+took, report.ShrinkNs+int64(took)
	return err
}

// left returns how much of Sweep.Time remains.
func (s *Sweep) left() time.Duration { return s.Time - time.Since(s.began) }

// tick brings the real time of the report up to date.
func (s *Sweep) tick(r *Report) {
	r.elapsed(s.before + time.Since(s.began).Nanoseconds())
}

func (s *Sweep) begin() (*Report, error) {
	build, err := s.Registry.Build()
	if err != nil {
		return nil, err
	}
	if s.Resume != nil {
		err = s.Resume.extend(build, s.From, s.To, s.Shard, s.Scenarios)
		if err == nil && s.Time > 0 {
			s.Resume.cut()
		}
		if err == nil && len(s.Registry.Known)+len(s.Resume.Known) > 0 {
			s.Resume.Judge(s.Registry.Known)
		}
		s.Resume.Causes, s.Resume.KnownMatches = nil, nil
		s.Resume.Result = nil
		s.Resume.Accepted = s.Registry.Accepted
		s.Resume.Origin = s.Resume.Origin.and(originOf(s.Command))
		return s.Resume, err
	}
	report := newReport(build, s.From, s.To, s.Shard, s.Scenarios)
	report.Origin = originOf(s.Command)
	report.Programs, report.OwnGuest = !s.Registry.Partitions, s.Registry.OwnProcesses
	report.File = s.Registry.File
	report.Accepted = s.Registry.Accepted
	if len(s.Registry.Digests) > 0 {
		report.Digests = s.Registry.Digests
	}
	if len(s.Registry.Known) > 0 {
		report.Known = s.Registry.Known
	}
	report.expect(s.Registry.Probes)
	if s.Time > 0 {
		report.cut()
	}
	// Save the report now. If its path is wrong, the sweep fails before the first run.
	return report, s.save(report)
}

func (s *Sweep) save(r *Report) error {
	r.Explored = r.explore()
	if s.ReportPath == "" {
		return nil
	}
	return WriteFile(s.ReportPath, r.Write)
}

// jobs returns the jobs that are not done yet. Another goroutine reads them while the report
// changes, so r is a copy of the report from the start of the sweep.
func (s *Sweep) jobs(r Report) iter.Seq[Job] {
	r.To = s.To
	done := append(spans(nil), r.Done...)
	// The time is checked only after the last scenario of a seed, so that all scenarios run with
	// the same seeds.
	each := uint64(len(r.Scenarios))
	return func(yield func(Job) bool) {
		handed := false
		for n := range r.total() {
			if handed && n%each == 0 && !s.mayStart() {
				return
			}
			if done.has(n) {
				continue
			}
			if handed = true; !yield(r.job(n)) {
				return
			}
			for job := range s.aimedJobs {
				if !yield(job) {
					return
				}
			}
		}
	}
}

// folder returns the folder for the files of a failing job.
func (s *Sweep) folder(job Job) string {
	return filepath.Join(s.Artefacts, fmt.Sprintf("%s-%d", job.Scenario, job.Seed))
}

// keep is called after each run. It repeats the run if the audit, Keep or its violations ask for that, and saves the
// schedule of a failed one. A run that has ended its worker process is never repeated.
func (s *Sweep) keep(ctx context.Context, p *process, f *finished) (alive bool) {
	var planned schedule.Schedule
	if !f.out.Passed {
		planned, _ = s.Registry.Schedule(f.job) // without it, the worker would not have answered
	}
	if !f.out.Passed && f.out.shown == nil && len(f.out.Violations) > 0 {
		s.Registry.judgeUnended(&planned, f.out)
	}
	granted := p != nil && s.repeats.grant(f.out)
	asked := s.audited(f.job) || (!f.out.Passed && !s.KeepFew && s.kept.Load() < int64(s.Keep))
	if p == nil || (!granted && !asked) {
		if !f.out.Passed {
			f.extra = s.keepSchedule(s.folder(f.job), f)
		}
		return p != nil
	}
	began := time.Now()
	if f.out.Passed {
		alive = s.audit(ctx, p, f)
	} else {
		alive = s.repeatFailed(ctx, p, f, planned, granted || !s.KeepFew)
	}
	if !asked {
		s.repeats.spend(time.Since(began) / time.Duration(s.Pool.Workers))
	}
	return alive
}

// repeatFailed checks that a failed run has the same hash and verdict again, and gets its stories. If `record` is set and
// Keep allows it, it saves the trace, the history and the page, too.
func (s *Sweep) repeatFailed(ctx context.Context, p *process, f *finished, planned schedule.Schedule, record bool) (alive bool) {
	dir := s.folder(f.job)
	again := request{Job: f.job, Tell: f.out.shown != nil && s.untold.wants(f.out)}
	if record && s.kept.Add(1) <= int64(s.Keep) {
		again.Dir = dir
	} else {
		f.extra = s.keepSchedule(dir, f)
	}
	out, alive, err := p.ask(ctx, again)
	f.audited = err == nil && alive
	switch {
	case !f.audited && again.Dir != "":
		f.extra = s.keepSchedule(dir, f)
	case f.audited && f.out.Unlike(out) != "":
		failAsNondeterministic(f, f.out.Unlike(out))
		if again.Dir != "" {
			return s.addDivergence(ctx, p, f)
		}
	case f.audited:
		s.untold.add(s.Registry.samplesOf(f.job, planned, out))
	}
	return alive
}

// keepSchedule saves the schedule and a report of a failed run. If the worker died, the report
// contains the worker's output. The result is the text of the error, or "" if both files were
// saved.
func (s *Sweep) keepSchedule(dir string, f *finished) string {
	f.out.Programs = !s.Registry.Partitions // a worker that has died could not say so
	for _, name := range []string{TraceName, historyName, pageName} {
		_ = os.Remove(filepath.Join(dir, name)) // an earlier sweep may have left that of another run
	}
	schedule, err := s.Registry.Schedule(f.job)
	if err == nil {
		err = os.MkdirAll(dir, 0o755)
	}
	if err == nil {
		err = WriteBytes(filepath.Join(dir, ScheduleName), schedule.JSON())
	}
	if err == nil {
		err = WriteFile(filepath.Join(dir, "report.txt"), func(w io.Writer) error {
			return Text(w, schedule, f.out, true)
		})
	}
	if err != nil {
		return err.Error()
	}
	return ""
}

func failureOf(f finished, dir string) Failure {
	if f.out.Passed {
		return Failure{}
	}
	failure := Failure{Job: f.job, Oracle: f.out.Oracle(), Hash: f.out.Hash}
	if len(f.out.Violations) > 0 {
		failure.Message = f.out.Violations[0].Message
	}
	if f.extra != "" {
		failure.Message += artefactsMark + f.extra + ")"
		return failure
	}
	failure.Schedule, failure.Artefacts = filepath.Join(dir, ScheduleName), dir
	return failure
}

// MixJob returns the number that a run adds to the digest of its sweep.
func MixJob(job Job, h Hash) uint64 {
	return sim.Mix(job.Seed, sim.Sum([]byte(job.Scenario)), uint64(h))
}

// Build identifies the running binary by a digest of its file.
func Build() (string, error) { return build() }

// Build identifies the running binary together with what it runs: see Registry.Digest.
func (r *Registry) Build() (string, error) {
	own, err := Build()
	if r.Digest != "" {
		own += "+" + r.Digest
	}
	return own, err
}

var build = sync.OnceValues(func() (string, error) {
	path, err := os.Executable()
	if err != nil {
		return "", err
	}
	b, err := os.ReadFile(path)
	if err != nil {
		return "", err
	}
	sum := sha256.Sum256(b)
	return hex.EncodeToString(sum[:8]), nil
})
