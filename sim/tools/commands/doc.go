// Package commands has the commands of sim that work for any guest: run, explain, sweep, merge, report, shrink,
// replay and list. A guest needs only its scenarios and the function that makes a run:
//
//	code := cli.Run(ctx, explore.Registry{Scenarios: mine, Guest: run}, os.Args[1:], os.Stdin, os.Stdout, os.Stderr)
//
// The commands sweep and shrink start this binary again with the command "worker", which must reach Run, too.
//
// A Tool adds commands of one guest, and the other exported functions are for these. Package sim/cli does so for the
// engine, and documents the exit codes and promises.
package commands
