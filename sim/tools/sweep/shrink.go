package sweep

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/tools/story"
)

// Errors of Shrink.Run.
var (
	// ErrPasses means that the schedule does not fail, so there is nothing to shrink.
	ErrPasses = errors.New("the schedule passes")
	// ErrVaries means that a schedule gave another hash or another failure when it was
	// repeated. The results of smaller schedules would then mean nothing.
	ErrVaries = errors.New("the same schedule gives different runs")
)

// Shrink searches for the smallest schedule that fails with the same signature as the original
// schedule.
type Shrink struct {
	// Pool runs the schedules. If the first run is fast, the later runs get a lower time limit than
	// the one in Pool.Budget.
	Pool Pool
	// Oracle is the oracle whose failure is preserved. If it is empty, the first failure is
	// preserved; known failures come last. A run passes even without recovery if recovery is proven to be impossible. To
	// shrink a run of this kind, set Oracle to Unrecoverable. The search then preserves the proof
	// instead of a failure.
	Oracle string
	// Choose, unless it is nil, narrows the choice: the first failure of Oracle for which it returns true is preserved.
	Choose func(Violation) bool
	Time   time.Duration // real time after which the search ends; 0 means no limit
	Runs   int           // number of runs after which the search ends; 0 means no limit
	// Edits has the guest's own ways to make a schedule smaller.
	Edits Edits

	// Progress is called after each round of runs.
	Progress func(ShrinkProgress)

	untied bool // no runs are spent on tying faults to steps
}

// ShrinkProgress describes the state of a search.
type ShrinkProgress struct {
	Pass     string // kind of simplification that is being tried
	Runs     int
	Accepted int // number of candidates that became the best schedule
	Before   Size
	Now      Size
}

// Size describes how large a schedule and its run are.
type Size struct {
	Faults     int    `json:"faults"`
	Nodes      int    `json:"nodes"`
	Partitions int    `json:"partitions"`
	Clients    int    `json:"clients"`
	DurationNs int64  `json:"durationNs"` // length of the time with load and faults
	Events     uint64 `json:"events"`
	Operations int    `json:"operations"`
}

func sizeOf(s *schedule.Schedule, o *Outcome) Size {
	return Size{
		Faults: len(s.Faults), Nodes: s.Nodes, Partitions: s.Partitions, Clients: s.Workload.Clients,
		DurationNs: s.DurationNs, Events: o.Events, Operations: o.Ops.OK + o.Ops.Failed + o.Ops.Unknown,
	}
}

// Shrunk is the result of a search.
type Shrunk struct {
	Schedule  schedule.Schedule `json:"schedule"`
	Signature Signature         `json:"signature"`
	Message   string            `json:"message"` // message of the small schedule's failure
	Hash      Hash              `json:"hash"`
	Before    Size              `json:"before"`
	After     Size              `json:"after"`
	Runs      int               `json:"runs"`
	WallNs    int64             `json:"wallNs"`
	Ended     string            `json:"ended"` // reason why the search ended

	// Opening has the first three lines of the small schedule's story.
	Opening story.Opening `json:"opening"`
	// Changed has the settings of a cluster file that have other values than in the original schedule.
	Changed []SettingChange `json:"changedSettings,omitempty"`
	// Kept has the settings that do not have their first values. If Ended is EndedSmallest, the failure needs them.
	Kept map[string]string `json:"keptSettings,omitempty"`
}

// The reasons why a search ended.
const (
	EndedSmallest    = "nothing smaller that was tried fails the same way"
	EndedTime        = "the time is used up"
	EndedRuns        = "the runs are used up"
	EndedInterrupted = "interrupted"
)

// Run searches for the smallest schedule that fails in the same way as the given one. If ctx ends, the
// result is the smallest one that was found by then. The result records its violation, and its faults wait for
// steps where that is possible, which takes a few runs beyond the limits.
func (s *Shrink) Run(ctx context.Context, original schedule.Schedule) (*Shrunk, error) {
	search := &search{Shrink: s, crew: newCrew(s.Pool), began: time.Now()}
	original.Shrunk, search.refused = "", map[[sha256.Size]byte]bool{}
	original.Failure = schedule.Failure{}
	defer search.crew.retire()
	if err := search.first(ctx, original); err != nil {
		return nil, err
	}
	bounded := ctx
	if s.Time > 0 {
		var cancel context.CancelFunc
		bounded, cancel = context.WithDeadline(ctx, search.began.Add(s.Time))
		defer cancel()
	}
	search.found.Ended = EndedSmallest
	own := s.Edits
	if search.programs { // a test or a cluster file has decided which machines and clients there are
		own.Machines, own.Load, own.noAreas = nil, nil, true
	}
	begin := func(pass string) { search.progress.Pass = pass }
	best := Reduce(search.namePlaces(bounded, original), own, s.Pool.Workers, begin, func(candidates []schedule.Schedule) ([]bool, bool) {
		return search.try(bounded, candidates)
	})
	if search.err != nil {
		return nil, search.err
	}
	if ctx.Err() != nil {
		search.found.Ended = EndedInterrupted
	}
	if search.programs && !s.untied {
		best = search.tie(ctx, best)
	}
	search.noteSettings(&original, &best)
	needed := search.needsEachFault(ctx, best)
	// Verify the result even if ctx has ended.
	return search.verify(context.WithoutCancel(ctx), best, needed)
}

// search is the state of Shrink.Run.
type search struct {
	*Shrink
	crew     *crew
	began    time.Time
	found    Shrunk
	kept     Violation                  // of the original run
	known    []string                   // the known failures of that run
	refused  map[[sha256.Size]byte]bool // digests of the candidates whose runs lack that violation
	programs bool                       // see Outcome.Programs
	places   []string                   // the slow places that have delayed the original run
	wheres   map[int]string             // of the original run; see Outcome.Wheres
	pinned   map[int]schedule.Fault     // of the original run; see Outcome.Pinned
	progress ShrinkProgress
	err      error // error that ended the search; nil if it ended without an error
}

// These limits apply to candidates. A candidate is smaller than the original schedule, so its run
// is treated as hanging if it takes much longer. Some bugs make many candidates hang, so the time
// limit is short.
const (
	candidateFactor     = 20 // the time limit is this many times the duration of the original run
	leastCandidateLimit = 2 * time.Second
)

// first runs the original schedule and chooses the failure to preserve.
func (s *search) first(ctx context.Context, original schedule.Schedule) error {
	began := time.Now()
	outs, err := s.crew.run(ctx, []schedule.Schedule{original})
	if err != nil {
		return err
	}
	o := outs[0]
	if o.Passed && len(o.Known) == 0 && (s.Oracle != Unrecoverable || o.Unrecoverable == "") {
		return ErrPasses
	}
	all := slices.Concat(o.findings(), o.Known)
	for _, v := range all {
		if (s.Oracle == "" || v.Oracle == s.Oracle) && (s.Choose == nil || s.Choose(v)) {
			s.kept, s.found.Signature = v, SignatureOf(v)
			break
		}
	}
	if s.found.Signature.Oracle == "" && s.Choose != nil {
		return fmt.Errorf("%w the chosen check, but fails with %q", ErrPasses, SignatureOf(all[0]))
	}
	if s.found.Signature.Oracle == "" {
		return fmt.Errorf("%w the oracle %s, but fails %s", ErrPasses, s.Oracle, all[0].Oracle)
	}
	if s.found.Signature.Oracle != checker.Hang {
		s.crew.limitWall(max(candidateFactor*time.Since(began), leastCandidateLimit))
	}
	s.known = o.KnownNames()
	s.programs, s.places, s.wheres = o.Programs, o.SlowPlaces, o.Wheres
	s.pinned = o.Pinned
	s.found.Before = sizeOf(&original, o)
	s.progress.Before, s.progress.Now = s.found.Before, s.found.Before
	return nil
}

// namePlaces replaces the share of slow places by the names of those that have delayed the original run, so that they
// can be removed one by one. It also names the call or the line at which each aimed fault has struck, because its number
// would change with the other faults. If the failure does not survive that, it only names the steps.
func (s *search) namePlaces(ctx context.Context, original schedule.Schedule) schedule.Schedule {
	pinned := original.Pin(s.pinned)
	if len(s.wheres) == 0 && (len(s.places) == 0 || !slices.ContainsFunc(original.Faults, func(f schedule.Fault) bool { return f.SlowPPM > 0 })) {
		return pinned
	}
	named := Edited(original, func(c *schedule.Schedule) {
		for i := range c.Faults {
			if f := &c.Faults[i]; f.SlowPPM > 0 && len(s.places) > 0 {
				f.SlowPPM, f.Places = 0, s.places
			} else if s.wheres[i] != "" && f.Where == "" && !f.AtStep() {
				f.Nth, f.Where = 0, s.wheres[i]
			}
		}
		*c = c.Pin(s.pinned)
	})
	s.progress.Pass = "name the call sites"
	if fails, ok := s.try(ctx, []schedule.Schedule{named}); ok && fails[0] {
		return named
	}
	return pinned
}

// try runs schedules for the reducer, and reports which of them still fail: see reducer.try.
func (s *search) try(ctx context.Context, candidates []schedule.Schedule) ([]bool, bool) {
	if s.Runs > 0 && s.progress.Runs >= s.Runs {
		s.found.Ended = EndedRuns
		return nil, false
	}
	outs, err := s.crew.run(ctx, candidates)
	if ctx.Err() != nil {
		s.found.Ended = EndedTime
		return nil, false
	}
	if err != nil {
		s.err = err
		return nil, false
	}
	fails := make([]bool, len(outs))
	adopted := -1
	for i, o := range outs {
		fails[i] = s.accepts(o)
		if _, there := s.among(o); !there {
			s.refused[sha256.Sum256(candidates[i].JSON())] = true
		}
		if fails[i] && adopted < 0 {
			adopted = i
		}
	}
	s.progress.Runs += len(outs)
	if adopted >= 0 {
		s.progress.Accepted++
		s.progress.Now = sizeOf(&candidates[adopted], outs[adopted])
	}
	if s.Progress != nil {
		s.Progress(s.progress)
	}
	return fails, true
}

// verify runs the smallest schedule two more times, each time in a new process. It returns an error
// unless both runs fail with the expected signature and have the same hash. If each fault is needed, it marks
// the schedule, so that its story says so.
func (s *search) verify(ctx context.Context, best schedule.Schedule, needed bool) (*Shrunk, error) {
	var hash Hash
	for i := range 2 {
		s.crew.retire()
		if s.crew.watch = i > 0; s.crew.watch && s.kept.Oracle != checker.Hang {
			s.crew.pool.Budget = s.Pool.Budget // a story takes longer than a run
		}
		outs, err := s.crew.run(ctx, []schedule.Schedule{best})
		if err != nil {
			return nil, err
		}
		o := outs[0]
		v, fails := s.among(o)
		switch {
		case !fails:
			return nil, fmt.Errorf("%w: the smallest schedule did not fail again with %q", ErrVaries, s.found.Signature)
		case i > 0 && o.Hash != hash:
			return nil, fmt.Errorf("%w: hashes %v and %v", ErrVaries, hash, o.Hash)
		}
		hash = o.Hash
		s.found.After = sizeOf(&best, o)
		s.found.Message, s.found.Opening = v.Message, o.Opening(v)
		if i > 0 && v.Oracle != Unrecoverable {
			best.Failure = FailureOf(v)
			best.Failure.Servers = serverNames(o)
		}
		if needed {
			best.Shrunk = shrunkMark(o, v)
		}
	}
	s.found.Schedule, s.found.Hash, s.found.Runs = best, hash, s.progress.Runs
	s.found.WallNs = time.Since(s.began).Nanoseconds()
	return &s.found, nil
}
