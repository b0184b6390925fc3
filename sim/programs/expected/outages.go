package expected

import (
	"cmp"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker/models/delivery"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/world"
)

// outages has the events that matter for servers which sync periodically.
type outages struct {
	w      *world.World
	ends   []delivery.Outage // of whole servers, without SinceNs
	shocks []lasting         // faults after which a server may restart its own processes, as PostgreSQL does
	stalls []lasting         // faults that keep a server from syncing on time
}

// lasting is a fault that has begun.
type lasting struct {
	*runs.Strike
	lasts bool
}

func (l lasting) endNs(nowNs int64) int64 {
	if l.lasts {
		return cmp.Or(l.EndNs, nowNs)
	}
	return l.AtNs
}

func watchOutages(w *world.World) *outages {
	o := &outages{w: w}
	guest := w.Watch
	w.Watch.Crashed = func(m *world.Machine) {
		o.end("the end of the process of ", m)
		guest.Crashed(m)
	}
	w.Watch.LosesPower = func(m *world.Machine) {
		o.end("the power loss of ", m)
		guest.LosesPower(m)
	}
	w.Watch.FaultBegins = func(f *schedule.Fault, targets []*world.Machine, lasts bool, strike *runs.Strike) {
		o.fault(f, lasting{Strike: strike, lasts: lasts})
		guest.FaultBegins(f, targets, lasts, strike)
	}
	return o
}

func (o *outages) end(what string, m *world.Machine) {
	o.ends = append(o.ends, delivery.Outage{What: what + o.w.Load.Names().Of(m.Addr()), AtNs: o.w.Now(), UntilNs: o.w.Now()})
}

func (o *outages) fault(f *schedule.Fault, l lasting) {
	switch f.Kind {
	case schedule.KillChild, schedule.FailSync, schedule.SyncErrors, schedule.FullDisk, schedule.Shortage:
		o.shocks = append(o.shocks, l)
		o.stalls = append(o.stalls, l)
	case schedule.Pause, schedule.Suspend, schedule.SlowPlaces, schedule.SlowDisk, schedule.ThrottleDisk, schedule.StallDisk, schedule.Freeze:
		o.stalls = append(o.stalls, l)
	case schedule.Drift:
		if f.DriftPPM < 0 {
			o.stalls = append(o.stalls, l)
		}
	}
}

// within returns the outages so far, in their order, for servers that need the given time to sync a write.
func (o *outages) within(window time.Duration) []delivery.Outage {
	all := slices.Clone(o.ends)
	for _, shock := range o.shocks { // The server goes on acknowledging until it notices.
		all = append(all, delivery.Outage{What: "the fault " + shock.Kind, AtNs: shock.AtNs, UntilNs: shock.endNs(o.w.Now()) + int64(window)})
	}
	slices.SortStableFunc(all, func(a, b delivery.Outage) int { return cmp.Compare(a.AtNs, b.AtNs) })
	slices.SortStableFunc(o.stalls, func(a, b lasting) int { return cmp.Compare(b.endNs(o.w.Now()), a.endNs(o.w.Now())) })
	for i := range all {
		all[i].SinceNs = o.before(all[i].AtNs, int64(window))
	}
	return all
}

// before goes back from atNs until leftNs have passed outside of stalls. These must be sorted with the last end first.
func (o *outages) before(atNs, leftNs int64) int64 {
	for _, stall := range o.stalls {
		freeNs := max(atNs-stall.endNs(o.w.Now()), 0)
		if freeNs > leftNs {
			break
		}
		leftNs -= freeNs
		atNs = min(atNs, stall.AtNs)
	}
	return atNs - leftNs
}
