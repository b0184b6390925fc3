// Package explore runs many simulations of any guest and evaluates them: sweeps, replays, shrinking and their reports.
// A Registry says which guest that is. Package sim/explore offers these tools for the engine, and documents their
// promises, estimates and limits.
//
// # Reading order
//
//   - One run: registry.go (what can be run), run.go, standstill.go (runs that panic or hang),
//     outcome.go (its result).
//   - Runs in other processes: worker.go, process.go, pool.go.
//   - Sweeps: sweep.go, report.go, audit.go (repeated runs), kinds.go (failures grouped by
//     signature), excuse.go (runs in which recovery was impossible), explored.go (what the runs
//     have shown, and what is probably missing).
//   - Causes: known.go (violations that have names), failed.go (what a report keeps of a failed run), causes.go (groups,
//     split by needs.go), causes_pattern.go, causes_known.go, causes_text.go (pages and files). examine.go chooses the
//     runs to shrink, sampling.go shrinks one, and sweep_causes.go gives that its time.
//   - Sweeps on several machines: shard.go, merge.go.
//   - Pages for scenarios/ledger: origin.go, markdown.go.
//   - Shrinking: shrink.go, signature.go (which failure to keep), shrink_same.go, shrink_needs.go (what it needs),
//     crew.go (the workers), reduce.go
//     and reduce_*.go (the changes to try), gotest.go (the result as a Go test).
//   - Saved failures: shrink_steps.go (ties faults to steps), verify.go, verify_neighbours.go (what it runs),
//     verify_judge.go (which runs count), verify_rate.go (how many are needed).
//   - Replays: replay.go, difference.go (where the run of programs differs).
package explore
