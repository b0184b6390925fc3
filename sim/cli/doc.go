// Package cli is the command sim as a library. A program that calls Main with its own scenarios,
// workload and state machine gets all commands of sim for them: run, explain, sweep, merge, report,
// shrink, keep, verify, replay, check, mutants, crashpoints, list and bench.
//
//	func main() { os.Exit(cli.Main(explore.Registry{Scenarios: mine, Options: options})) }
//
// The commands that work for any guest of the simulator are in sim/tools/commands. This package adds those that only
// the engine has: check, mutants, crashpoints and bench.
//
// An argument that ends in .yaml or .yml is a cluster file. The commands for any guest then build its programs, and run
// them instead of the engine: see docs/simulate/cluster-file.md.
//
// # Exit codes
//
//	0    passed
//	1    an oracle failed, or a run crashed, hung or ran out of memory
//	2    bad usage, unreadable input, or sim shrink got a schedule that does not fail
//	3    a run was not deterministic, or a replay differed from its recording
//	4    nothing was proven: no operation succeeded, or a long sweep never
//	     reached a required probe or has an oracle that could rarely have failed
//	130  interrupted before anything failed, or sim merge or sim report found that
//	     runs are missing
//
// With `sim run --bisect` the codes 2 to 4 become 125, and git bisect then skips the commit. If
// --oracle NAME is also given, failures that only other oracles reported also get the code 125.
//
// # Promises
//
//   - An error is one line on stderr. It says what is wrong, where, and what to do.
//   - Results go to stdout, progress and errors to stderr; with --json stdout holds one JSON object
//     and nothing else.
//   - An output file that is given with an option is written completely or not at all. The
//     exception is the CPU profile of `sim bench`.
//
// # Known gaps
//
// Every command ends a run in which nothing happens for some seconds of real time. The commands
// sweep, crashpoints, shrink and mutants start worker processes, and also limit the time
// and memory of these processes. The other commands have no such limits. For example, `sim run`
// takes as much time and memory as the schedule needs.
package cli
