// Package userprograms has the records and the excuses of the oracles for users' programs. Their rules for recorded
// operations are the models linearizable, isolation and delivery in checker/models. Package sim/programs/expected
// reports the assertions that programs make themselves, and sim/programs/rules how their processes end.
package userprograms

import (
	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/excuse"
	"github.com/lockstep-log/lockstep/sim/runs"
)

// The names under which failures are reported, beside checker.Linearizability.
const (
	Always = "always" // an assertion does not hold
	Misuse = "expect" // a program uses package expect or the device wrongly

	Transactions = "transactions" // a database breaks its level of isolation, or loses a committed write
	Delivery     = "delivery"     // a queue or a set breaks its promises
)

// Exit is the oracle for clients that fail, and for servers that keep ending.
var Exit = runs.Declare(runs.Unmeasured, checker.Oracle{
	Name: "exit", About: "of whole programs, each client exits with code 0, and each server keeps running after the faults",
	Meaning: "A client has failed, or a server cannot start again.",
})

// These are the excuses for programs whose disks fail.
var (
	DiskFailed = excuse.Declare(excuse.Excuse{
		Name: "disk-failed", Oracles: []string{checker.Crash},
		When:  "a whole program aborts without a runtime error, and its disk is damaged or has refused it something",
		Until: "its process has exited; for damage, " + excuse.EndOfRun,
	})
	DiskDamaged = excuse.Declare(excuse.Excuse{
		Name: "refuses-damage", Oracles: []string{Exit},
		When: "a whole program does not start on a disk that was damaged or replaced", Until: excuse.EndOfRun,
	})
)

// Oracles returns the oracles that a simulation of whole programs lists. Where the engine has one of the same name,
// these are the words for programs.
func Oracles() []checker.Oracle {
	return []checker.Oracle{
		{Name: Always, About: "each assertion of a program holds (package expect)"},
		{Name: checker.Linearizability, About: "the operations that programs have recorded are linearizable"},
		{Name: Transactions, About: "recorded transactions have the isolation that is promised, and no committed write is lost"},
		{Name: Delivery, About: "queues and sets lose, duplicate and reorder no items, as far as they promise that"},
		{Name: Misuse, About: "programs use package expect correctly"},
		{Name: Exit, About: "each client exits with code 0, tests pass, and no server keeps exiting after the faults"},
		{Name: checker.Crash, About: "no server crashes, unless its disk has refused it something or is damaged"},
		{Name: checker.Convergence, About: "after the faults, all clients exit and all servers keep running, within the time that settle gives"},
	}
}
