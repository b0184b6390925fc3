package sweep

import (
	"fmt"
	"regexp"
	"slices"

	"github.com/lockstep-log/lockstep/sim/schedule"
)

// serverNames returns the value of Failure.Servers for a run.
func serverNames(o *Outcome) (names []string) {
	for _, s := range o.Servers {
		names = append(names, s.Name)
	}
	return names
}

// Renumbered returns a saved failure whose faults strike the same servers as before, although the cluster file has gained,
// lost or moved some. It returns any other schedule as it is.
func (r *Registry) Renumbered(s schedule.Schedule) (schedule.Schedule, error) {
	before := s.Failure.Servers
	if r.Servers == nil || len(before) != s.Nodes {
		return s, nil
	}
	now := r.Servers(s.Settings)
	if now == nil || slices.Equal(now, before) {
		return s, nil
	}
	moved := Edited(s, func(s *schedule.Schedule) {
		s.Nodes = len(now)
		s.Failure.Servers = now
	})
	for i, f := range moved.Faults {
		for n, node := range f.Nodes {
			if node > uint64(len(before)) {
				return s, nil // the run reports the error
			}
			name := before[node-1]
			at := slices.Index(now, name)
			if at < 0 && len(now) == len(before) && !slices.Contains(before, now[node-1]) { // it was renamed
				at = int(node - 1)
			}
			if at < 0 {
				return s, fmt.Errorf("faults[%d] strikes %s, which the cluster file no longer has; if it was renamed, also rename it in this file", i, name)
			}
			had := len(replicasOf(name, before))
			if has := len(replicasOf(now[at], now)); had != has { // a majority may have become a minority
				return s, fmt.Errorf("faults[%d] strikes %s as one of %d replicas, but the cluster file now has %d; keep the failure again", i, name, had, has)
			}
			f.Nodes[n] = uint64(at + 1)
		}
	}
	return moved, nil
}

// replicaNumber matches what the name of a replica adds to that of its group.
var replicaNumber = regexp.MustCompile(`-\d+$`)

// replicasOf returns the numbers of the servers that are in the group of one.
func replicasOf(name string, servers []string) (nodes []uint64) {
	for i, other := range servers {
		if replicaNumber.ReplaceAllString(other, "-") == replicaNumber.ReplaceAllString(name, "-") {
			nodes = append(nodes, uint64(i+1))
		}
	}
	return nodes
}

// onAnyReplica lets each fault at a step strike whichever replica has that step, because another seed may elect another
// leader. Faults that share their target keep it.
func onAnyReplica(s *schedule.Schedule) {
	servers := s.Failure.Servers
	faultsOn := map[uint64]int{}
	for _, f := range s.Faults {
		if len(f.Nodes) == 1 {
			faultsOn[f.Nodes[0]]++
		}
	}
	for i, f := range s.Faults {
		if f.AtStep() && len(f.Nodes) == 1 && faultsOn[f.Nodes[0]] == 1 && f.Nodes[0] <= uint64(len(servers)) {
			s.Faults[i].Nodes = replicasOf(servers[f.Nodes[0]-1], servers)
		}
	}
}
