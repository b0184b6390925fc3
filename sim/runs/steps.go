package runs

import (
	"fmt"

	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

// StepCount says what has happened at one step in a run.
type StepCount struct {
	timeline.Step

	Seen uint64 `json:"seen"` // how often it occurred, in any phase
	// Reachable means that it occurred between the warmup and the end of the faults, and that the cluster file permits
	// a fault there. A step with hits is reachable.
	Reachable bool `json:"reachable,omitempty"`
	// Kinds has the kinds of faults that seeds may aim at it.
	Kinds []string `json:"kinds,omitempty"`
	// Openings counts its occurrences between the warmup and the end of the faults. InRecovery is the number of one of
	// these during the recovery from a kill. LengthAtRisk is that of a sync whose file has both grown and been
	// overwritten. They are 0 if there was none.
	Openings     int `json:"openings,omitempty"`
	InRecovery   int `json:"inRecovery,omitempty"`
	LengthAtRisk int `json:"lengthAtRisk,omitempty"`
	// Request means that a client sends it, in a protocol that is known.
	Request bool `json:"request,omitempty"`
	// Hits counts the faults that were aimed at it, by Strike.Outcome.
	Hits map[string]int `json:"hits,omitempty"`
}

// ServerCount says whether faults have ended the process of a server in a run.
type ServerCount struct {
	Name      string `json:"name"`
	Stoppable bool   `json:"stoppable,omitempty"` // the cluster file permits a crash, a power loss or a clean stop
	Stopped   int    `json:"stopped,omitempty"`   // by how many faults
}

// DigestOf returns eight hexadecimal digits that stand for the name of a step, which may be long and have any character.
func DigestOf(s timeline.Step) string {
	return fmt.Sprintf("%08x", uint32(sim.Sum([]byte(s.String()))))
}
