package bench

import (
	"slices"
	"time"
)

// Report is the result of Compare.
type Report struct {
	BatchBytes int     `json:"batchBytes"`
	TurnBytes  int64   `json:"turnBytes"`
	Rounds     int     `json:"rounds"`
	Speeds     []Speed `json:"speeds"`
	Ratios     []Ratio `json:"ratios"`
}

// Speed is the speed and the cost of one contender.
type Speed struct {
	Name       string `json:"name"`
	InFlight   int    `json:"inFlight"` // 0 if the client decides
	Partitions int    `json:"partitions"`
	Bytes      Spread `json:"bytesPerSecond"`
	// The following fields are costs: CPU time and syncs for each batch, and bytes written for each
	// acknowledged byte. Unlike the speed, they do not depend on what other programs do on the machine.
	// Syncs and bytes written include the background work while the contender was measured.
	ProcessorMicros Spread  `json:"processorMicrosPerBatch"`
	Syncs           float64 `json:"syncsPerBatch"`
	Written         float64 `json:"bytesWrittenPerByte"`
	// SyncMicros is the mean duration of a sync.
	SyncMicros float64 `json:"syncMicros"`
}

// Ratio compares the speeds of two contenders in each round.
type Ratio struct {
	Name       string `json:"name"`
	Against    string `json:"against"`
	InFlight   int    `json:"inFlight"` // 0 if the client decides
	Partitions int    `json:"partitions"`
	Ratio      Spread `json:"ratio"`
	// Undisturbed is the ratio between the speeds of the two contenders in the fastest tenth of
	// their rounds. These are the rounds that other programs disturbed least.
	Undisturbed float64 `json:"undisturbed"`
	Target      float64 `json:"target"` // 0 if there is no target
	Met         bool    `json:"met"`    // whether the median reaches the target
}

// Spread summarizes the values of many rounds.
type Spread struct {
	Median float64 `json:"median"`
	Low    float64 `json:"lowerQuartile"`
	High   float64 `json:"upperQuartile"`
	Min    float64 `json:"min"`
	Max    float64 `json:"max"`
}

// SpreadOf summarizes at least one value.
func SpreadOf(all []float64) Spread {
	all = slices.Sorted(slices.Values(all))
	at := func(quarter int) float64 { return all[quarter*(len(all)-1)/4] }
	return Spread{Median: at(2), Low: at(1), High: at(3), Min: at(0), Max: at(4)}
}

// target has the minimum ratios between the speeds of two contenders. The field `one` is the ratio
// for a single request in flight, and `many` is the ratio for 16 or more, or as many as the client
// likes. There is no target for 2 to 15 requests. The value 0 means no target.
type target struct {
	name, against string
	one, many     float64
}

// targets are the goals of this project (see docs/reference/performance.md). The speeds count each acknowledged
// byte once, although a node writes each byte of a replicated partition twice.
var targets = []target{
	{Kept, Plain, 0, 0},
	{Bare, Plain, 0, 0},
	{Unreplicated, Plain, 0.85, 0.85},
	{Replicated, Plain, 0.70, 1},
	{Replicated, Unreplicated, 0.80, 0.80},
	{Unreplicated, Kept, 0, 0},
	{Bare, Unreplicated, 0, 0},
	{Replicated, Bare, 0, 0},
	{RemoteAlone, Plain, 0, 0},
	{Remote, Plain, 0, 0},
	{Remote, RemoteAlone, 0, 0},
	{name: Bare, against: FranzAlone},
	{name: Franz, against: Bare},
	{name: Franz, against: FranzAlone, many: 0.80},
}

func (t *target) of(inFlight int) float64 {
	switch {
	case inFlight == 1:
		return t.one
	case inFlight >= 16, inFlight == 0:
		return t.many
	}
	return 0
}

func (b *comparison) report(r *Report) {
	bytes := float64(b.TurnBytes / int64(b.BatchBytes) * int64(b.BatchBytes))
	for _, group := range b.groups {
		byName := map[string]*turn{}
		for _, t := range group {
			byName[t.name] = t
			speed := t.speed(bytes, float64(b.TurnBytes/int64(b.BatchBytes)), b.Rounds+1)
			speed.Partitions = b.partitions
			r.Speeds = append(r.Speeds, speed)
		}
		for _, want := range targets {
			t, base := byName[want.name], byName[want.against]
			if t != nil && base != nil {
				ratio := t.against(base, &want)
				ratio.Partitions = b.partitions
				r.Ratios = append(r.Ratios, ratio)
			}
		}
	}
}

// speed summarizes the measurements of a contender. bytes and batches are the amounts that the contender
// acknowledged in each round. turns is the number of rounds that t.disk covers, including the first
// round, which t.times and t.cpu omit.
func (t *turn) speed(bytes, batches float64, turns int) Speed {
	s := Speed{Name: t.name, InFlight: t.inFlight}
	s.Syncs = float64(t.disk.Syncs) / (batches * float64(turns))
	s.SyncMicros = float64(t.disk.SyncTime.Microseconds()) / max(float64(t.disk.Syncs), 1)
	s.Written = float64(t.disk.WriteBytes) / (bytes * float64(turns))
	s.Bytes = SpreadOf(each(t.times, func(d time.Duration) float64 { return bytes / d.Seconds() }))
	s.ProcessorMicros = SpreadOf(each(t.cpu, func(d time.Duration) float64 { return d.Seconds() * 1e6 / batches }))
	return s
}

func each(all []time.Duration, f func(time.Duration) float64) (out []float64) {
	for _, d := range all {
		out = append(out, f(d))
	}
	return out
}

// against compares the speeds of t and `base` in each round. A ratio above 1 means that t is
// faster.
func (t *turn) against(base *turn, want *target) Ratio {
	var all []float64
	for i, d := range t.times {
		all = append(all, base.times[i].Seconds()/d.Seconds())
	}
	r := Ratio{Name: t.name, Against: base.name, InFlight: t.inFlight, Ratio: SpreadOf(all), Target: want.of(t.inFlight)}
	r.Undisturbed = base.fast().Seconds() / t.fast().Seconds()
	r.Met = r.Ratio.Median >= r.Target
	return r
}

// fast returns the 10th percentile of the durations of the rounds.
func (t *turn) fast() time.Duration {
	sorted := slices.Sorted(slices.Values(t.times))
	return sorted[(len(sorted)-1)/10]
}
