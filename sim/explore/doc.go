// Package explore runs, repeats, sweeps and shrinks simulations of the engine from code. Package sim/cli has the
// same as commands.
//
// A Registry says what can run. The tools themselves work for any guest of the simulator, and are in
// sim/tools/sweep, whose documentation has their promises and limits. This package adds what they need to
// know about the engine:
//
//   - registry.go: its runs, words, oracles and probes.
//   - edits.go: the ways to make its schedules smaller.
//   - regression.go: a Go test for one of its schedules.
//   - bench.go, bench_raft.go: what its runs cost.
package explore
