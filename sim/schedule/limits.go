package schedule

import (
	"fmt"
	"maps"
	"slices"
	"time"
)

// Limit is a number in the configuration of a node that a schedule can set, although no field of Engine is about it.
type Limit struct {
	Name   string  // path of the field in engine.Config, such as "Journal.SealAfter"
	Values []int64 // what scenarios draw from, in ascending order; times are in nanoseconds
}

// limits are sorted by name. The extreme values are those with which a node still does its work, if slowly.
var limits = []Limit{
	{"BacklogBytes", []int64{64 << 10, 1 << 20}},
	{"CheckpointFiles", []int64{1, 2}},
	{"CheckpointsAtOnce", []int64{1, 2}},
	{"FetchBytes", []int64{256 << 10, 4 << 20}},
	{"IdleClose", times(100*time.Millisecond, time.Second, 60*time.Second)},
	{"Idle.BeatEvery", times(20*time.Millisecond, 100*time.Millisecond)},
	{"Idle.MaxChanges", []int64{2, 8}},
	{"Idle.ShareFrom", []int64{1, 2, 4}},
	{"Journal.PendingBytes", []int64{64 << 10, 1 << 20}},
	{"Journal.PurgeAfter", times(200*time.Millisecond, time.Second, 3*time.Second)},
	{"Journal.ReadBackBytes", []int64{16 << 10, 128 << 10}},
	{"Journal.SealAfter", times(time.Millisecond, 100*time.Millisecond, 2*time.Second)},
	{"LeadersAtOnce", []int64{1, 2}},
	{"LostEvery", times(200*time.Millisecond, 5*time.Second)},
	{"MaxFetchBytes", []int64{1 << 10, 32 << 10}},
	{"MaxInflight", []int64{1, 2, 8}},
	{"MaxUncommitted", []int64{2 << 10, 32 << 10}},
	{"MaxWaiters", []int64{2, 8}},
	{"MovesAtOnce", []int64{3}},
	{"OutboxBytes", []int64{64 << 10, 1 << 20}},
	{"ProduceWindowBytes", []int64{4 << 10, 32 << 10, 256 << 10}},
	{"RepairEvery", times(100*time.Millisecond, 3*time.Second)},
	{"RetentionEvery", times(50*time.Millisecond, 200*time.Millisecond, 5*time.Second)},
	{"ScrubEvery", times(500*time.Millisecond, 5*time.Second)},
	{"Ship.PeerQueue", []int64{1, 4}},
	{"Ship.RepairsAtOnce", []int64{1, 2}},
	{"Ship.ServeQueue", []int64{2, 8}},
	{"Ship.StageBytes", []int64{1 << 20}},
	{"Ship.StagesAtOnce", []int64{1, 2}},
	{"Ship.Window", []int64{1, 2}},
	{"SnapshotTimeout", times(2*time.Second, 5*time.Second)},
	{"VoterSilence", times(time.Second, 10*time.Second)},
	{"ZeroBytes", []int64{0, 4 << 10}},
}

func times(all ...time.Duration) (ns []int64) {
	for _, d := range all {
		ns = append(ns, int64(d))
	}
	return ns
}

// Limits returns the limits that Schedule.Limits can have.
func Limits() []Limit { return slices.Clone(limits) }

// checkLimits checks the names and values of limits.
func (s *Schedule) checkLimits(c *fieldCheck) {
	for _, name := range slices.Sorted(maps.Keys(s.Limits)) {
		i := slices.IndexFunc(limits, func(l Limit) bool { return l.Name == name })
		if i < 0 {
			if c.err == nil {
				c.err = &fieldError{"limits", fmt.Sprintf("there is no limit %q", name)}
			}
			return
		}
		c.between("limits."+name, s.Limits[name], limits[i].Values[0], maxTime)
	}
}
