package binaries

import (
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// remark notes in a result what the run has not tested, as far as that depends on the cluster file.
func (t *Trial) remark(s *schedule.Schedule, result *runs.Result) {
	probes := result.Probes
	if t.Warned {
		runs.FileWarnings.Note(probes, "")
	}
	if len(t.Faults) > 0 && len(result.Faults) == 0 {
		runs.NoFaults.Note(probes, "")
	}
	for _, server := range result.Servers {
		if server.Stoppable && server.Stopped == 0 {
			runs.UnstoppedServers.Note(probes, server.Name)
		}
	}
	if result.Unproven != "" && s.Nodes > 1 { // nobody can stand in for an only server
		runs.NoSuccessDuringFaults.Note(probes, "")
	}
}
