package rules

import (
	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/excuse"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/world"
)

// OracleExit is the oracle for clients that fail, and for servers that keep ending.
var OracleExit = runs.Declare(runs.Unmeasured, checker.Oracle{
	Name: "exit", About: "of whole programs, each client exits with code 0, and each server keeps running after the faults",
	Meaning: "A client has failed, or a server cannot start again.",
})

var (
	diskFailed = excuse.Declare(excuse.Excuse{
		Name: "disk-failed", Oracles: []string{world.OracleCrash},
		When:  "a whole program aborts without a runtime error, and its disk is damaged or has refused it something",
		Until: "its process has exited; for damage, " + excuse.EndOfRun,
	})
	diskDamaged = excuse.Declare(excuse.Excuse{
		Name: "refuses-damage", Oracles: []string{OracleExit},
		When: "a whole program does not start on a disk that was damaged or replaced", Until: excuse.EndOfRun,
	})
)
