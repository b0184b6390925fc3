package whole

import (
	"github.com/lockstep-log/lockstep/internal/sim/excuse"
	"github.com/lockstep-log/lockstep/internal/sim/world"
)

// OracleProgram is the name under which clients that fail, and servers that keep ending, are reported.
const OracleProgram = "program"

var (
	diskFailed = excuse.Declare(excuse.Excuse{
		Name: "disk-failed", Oracles: []string{world.OracleCrash},
		When:  "a whole program crashes whose disk has refused it something, or is damaged",
		Until: "its process has ended; for damage, " + excuse.EndOfRun,
	})
	diskDamaged = excuse.Declare(excuse.Excuse{
		Name: "refuses-damage", Oracles: []string{OracleProgram},
		When: "a whole program does not start on a disk that was damaged or replaced", Until: excuse.EndOfRun,
	})
)
