package sweep

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
)

// Part is the range of seeds that one of several merged reports covers.
type Part struct {
	From  uint64 `json:"from"`
	To    uint64 `json:"to"`
	Shard Shard  `json:"shard,omitzero"`
	// Missing is how many runs of this part have not ended, for example because its machine stopped.
	Missing uint64 `json:"missing,omitempty"`
	// Interrupted says that a sweep with a time limit has ended before it.
	Interrupted bool `json:"interrupted,omitempty"`
}

func (p Part) String() string {
	text := fmt.Sprintf("%d..%d", p.From, p.To)
	if p.Shard != (Shard{}) {
		text += " shard=" + p.Shard.String()
	}
	if p.Missing > 0 {
		text += fmt.Sprintf(" (%d runs are missing)", p.Missing)
	}
	if p.Interrupted {
		text += " (interrupted)"
	}
	return text
}

// maxParts is how many reports can be merged.
const maxParts = 1 << 10

// ErrMerge is wrapped by the errors of Merge.
var ErrMerge = errors.New("these reports cannot be merged")

// Merge combines several reports into one. They must be of the same build and the same scenarios, and
// no seed may be in two of them. The result has the sum of their real times and of their virtual times.
// A merged report cannot be resumed.
func Merge(reports ...*Report) (*Report, error) {
	if len(reports) == 0 {
		return nil, fmt.Errorf("%w: there are none", ErrMerge)
	}
	first := reports[0]
	m := newReport(first.Build, first.From, first.To, Shard{}, first.Scenarios)
	m.Complete, m.File = true, first.File
	m.Digests = first.Digests
	m.Accepted = first.Accepted
	for i, r := range reports {
		switch {
		case r.Build != m.Build:
			return nil, fmt.Errorf("%w: the first was made by build %s, number %d by build %s%s", ErrMerge, m.Build, i+1, r.Build, differences(first.Digests, r.Digests))
		case !slices.Equal(r.Scenarios, m.Scenarios):
			return nil, fmt.Errorf("%w: the first covers scenarios %q, and number %d covers %q", ErrMerge, m.Scenarios, i+1, r.Scenarios)
		}
		m.From, m.To = min(m.From, r.From), max(m.To, r.To)
		m.Parts = append(m.Parts, r.parts()...)
		m.Complete = m.Complete && r.Complete
		m.Accepted = common(m.Accepted, r.Accepted)
		m.Origin = m.Origin.and(r.Origin)
	}
	if m.To-m.From >= maxSeeds {
		return nil, fmt.Errorf("%w: seeds %d..%d are too far apart", ErrMerge, m.From, m.To)
	}
	slices.SortFunc(m.Parts, comparePart)
	if err := checkParts(m.Parts); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrMerge, err)
	}
	var err error
	if m.Done, err = m.union(reports); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrMerge, err)
	}
	for _, r := range reports {
		m.include(r)
	}
	m.elapsed(m.ElapsedNs)
	m.Explored = m.explore()
	if len(m.FailedRuns)+len(m.Known) > 0 {
		m.Conclude()
	}
	return m, nil
}

// parts returns the ranges of seeds that the report covers.
func (r *Report) parts() []Part {
	if len(r.Parts) > 0 {
		return r.Parts
	}
	runs := r.Shard.Count(r.From, r.To) * uint64(len(r.Scenarios))
	return []Part{{From: r.From, To: r.To, Shard: r.Shard, Missing: runs - r.Seeds, Interrupted: !r.Complete && runs == r.Seeds}}
}

func comparePart(a, b Part) int {
	return cmp.Or(cmp.Compare(a.From, b.From), cmp.Compare(a.Shard.Index, b.Shard.Index), cmp.Compare(a.To, b.To))
}

// checkParts returns an error if a part is not valid or two parts have a common seed.
func checkParts(parts []Part) error {
	if len(parts) > maxParts {
		return fmt.Errorf("more than %d reports", maxParts)
	}
	for i, b := range parts {
		if b.Shard.Valid() != nil || b.From > b.To || b.To-b.From >= maxSeeds {
			return fmt.Errorf("the part %v is not a valid range of seeds", b)
		}
		for _, a := range parts[:i] {
			if seed, both := shared(a, b); both {
				return fmt.Errorf("seed %d is in two of them: %v and %v", seed, a, b)
			}
		}
	}
	return nil
}

// shared returns the first seed that both parts contain. It tries the seeds of the part `a` in
// order. The remainder of a seed modulo b.Shard.Of decides whether the part `b` contains it. These
// remainders repeat after b.Shard.Of seeds, so it is enough to try that many seeds of `a`.
func shared(a, b Part) (uint64, bool) {
	from, to := max(a.From, b.From), min(a.To, b.To)
	if from > to || a.Shard.of() == b.Shard.of() && a.Shard.Index != b.Shard.Index {
		return 0, false
	}
	n := min(a.Shard.Count(from, to), b.Shard.of())
	for k := range n {
		if seed := a.Shard.first(from) + k*a.Shard.of(); seed%b.Shard.of() == b.Shard.Index {
			return seed, true
		}
	}
	return 0, false
}

// union returns the jobs whose results are in the reports, as ranges of job numbers. Each report
// numbers its jobs itself, so `union` converts the numbers to those of the merged report r.
func (r *Report) union(reports []*Report) (spans, error) {
	var all spans
	for _, part := range reports {
		if part.Shard != (Shard{}) && part.Seeds > maxShardRuns {
			return nil, fmt.Errorf("a shard has more than %d runs", maxShardRuns)
		}
		for _, span := range part.Done {
			all = part.renumber(all, span, r)
		}
	}
	slices.SortFunc(all, func(a, b [2]uint64) int { return cmp.Compare(a[0], b[0]) })
	var joined spans
	for _, span := range all {
		last := len(joined) - 1
		switch {
		case last < 0 || span[0] > joined[last][1]:
			joined = append(joined, span)
		case span[0] < joined[last][1]:
			return nil, fmt.Errorf("seed %d is in two of them", r.job(span[0]).Seed)
		default:
			joined[last][1] = span[1]
		}
	}
	return append(spans{}, joined...), nil
}

// maxShardRuns is a limit for merging: if a shard has more runs, its report cannot be merged. The
// seeds of a shard are not consecutive, so the merged report needs memory for each of them.
const maxShardRuns = 1 << 26

// renumber converts a range of job numbers of r to job numbers of another report, and appends the
// result to a list. If r is the report of a shard, the result has a separate range for each seed.
func (r *Report) renumber(to spans, span [2]uint64, other *Report) spans {
	each := uint64(len(r.Scenarios))
	for n := span[0]; n < span[1]; {
		end := span[1]
		if r.Shard != (Shard{}) {
			end = min(end, n-n%each+each)
		}
		at := other.number(r.job(n))
		to = append(to, [2]uint64{at, at + end - n})
		n = end
	}
	return to
}

// include adds the counts of another report.
func (r *Report) include(o *Report) {
	r.Seeds, r.Passed, r.Failed = r.Seeds+o.Seeds, r.Passed+o.Passed, r.Failed+o.Failed
	r.Unrecoverable.include(r, &o.Unrecoverable)
	r.Unproven.include(r, &o.Unproven)
	r.Audited += o.Audited
	r.Failures = append(r.Failures, o.Failures...)
	slices.SortFunc(r.Failures, func(a, b Failure) int { return r.compareJobs(a.Job, b.Job) })
	for i := range o.Failures {
		r.addKind(&o.Failures[i])
	}
	r.includeFailed(o)
	r.ElapsedNs += o.ElapsedNs
	r.addCounts(o)
	for name, n := range o.Probes {
		r.Probes[name] = r.sum(r.Probes[name], n)
	}
	r.includeStruck(o)
	r.Hashes += o.Hashes
	r.Metrics.merge(&o.Metrics)
	r.PeakWorkerBytes = max(r.PeakWorkerBytes, o.PeakWorkerBytes)
}

func (m *SweepMetrics) merge(o *SweepMetrics) {
	m.ElectionMs = m.ElectionMs.merge(o.ElectionMs)
	m.FailoverMs = m.FailoverMs.merge(o.FailoverMs)
	m.DisconnectedMs = m.DisconnectedMs.merge(o.DisconnectedMs)
	m.SilencedMs = m.SilencedMs.merge(o.SilencedMs)
	m.LeftOutMs = m.LeftOutMs.merge(o.LeftOutMs)
	m.DataLoss += o.DataLoss
	m.ExcusedLoss += o.ExcusedLoss
}

// checkMerged checks a report that was read from a file. It returns an error if the parts are invalid
// or contradict the other fields.
func (r *Report) checkMerged() error {
	for _, p := range r.Parts {
		if r.Shard != (Shard{}) || p.From < r.From || p.To > r.To {
			return fmt.Errorf("the part %v is not within the seeds of the report", p)
		}
	}
	if err := checkParts(r.Parts); err != nil {
		return err
	}
	if r.Seeds > r.total() {
		return fmt.Errorf("%d runs of %d", r.Seeds, r.total())
	}
	return nil
}
