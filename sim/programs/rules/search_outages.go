package rules

import (
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// onlyOutages reports whether a seed takes one replica after the other out of service. Its turns are not those of
// onlySteps.
func (t *Search) onlyOutages(seed uint64) bool {
	turn := seed % 11
	return t.Replicas && len(t.kindsOfOutages()) > 0 && (turn == 2 || turn == 8)
}

// kindsOfOutages returns the kinds that keep a server from working, and leave it its memory.
func (t *Search) kindsOfOutages() []string {
	return t.among(schedule.Partition, schedule.OneWay, schedule.Pause, schedule.StallDisk)
}

// outages draws long faults of single servers that do not overlap. The others have time to replace the server and to
// get far ahead, and it then returns with its old beliefs and its clients. Faults at random times seldom allow that: most
// are short, or the next one stops the majority.
func (t *Search) outages(seed uint64) (faults []schedule.Fault) {
	draw := sim.NewRand(seed, "outages", 0)
	kinds := t.kindsOfOutages()
	count := draw.Between(2, 3)
	turnNs := int64(t.Duration) / count
	first := draw.Pick(t.Servers)
	for i := range count {
		f := schedule.Fault{Kind: kinds[draw.Pick(len(kinds))], Nodes: []uint64{uint64((first+int(i))%t.Servers + 1)}}
		f.AtNs = i*turnNs + draw.Between(turnNs/16, turnNs/8)
		f.ForNs = max(draw.Between(turnNs*5/8, turnNs*7/8), 1)
		faults = append(faults, completed(f, draw))
		// After a reset, TCP does not deliver what the server has missed.
		if len(t.among(schedule.Reset)) > 0 && draw.Chance(1, 2) {
			reset := schedule.Fault{Kind: schedule.Reset, Nodes: f.Nodes, AtNs: f.AtNs + draw.Between(0, f.ForNs)}
			faults = append(faults, completed(reset, draw))
		}
	}
	return faults
}
