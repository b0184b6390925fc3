// Package sweep runs many simulations of any guest and evaluates them: sweeps, replays, shrinking and their reports.
// A Registry says which guest that is.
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
//
// # Promises
//
//   - A process runs one simulation at a time. Parallel runs are made in
//     worker processes, which are this binary, started with the command "worker".
//   - If a run panics, hangs or uses too much memory, the seed fails with the oracle name checker.Crash,
//     checker.Hang or checker.Memory, and the sweep continues, if necessary with a new worker.
//   - A run hangs if it records no event for some seconds of real time, if its simulated time
//     stands still for minutes, or if it exceeds Budget.Wall.
//     In the first case its outcome has the stack.
//   - A file that this package writes is complete or does not exist: it is written under a
//     temporary name and renamed. Devices and pipes are written directly.
//   - Shrink accepts a smaller schedule only if it has the same failure signature: the same oracle,
//     the same message without numbers, and for a panic the same stack. The schedule that it returns gave the same hash in two
//     processes. This result does not depend on the number of workers, unless the search reaches a
//     time limit. One limit applies to the whole search. Another one applies to each run, and ends
//     only runs that take far longer than the first run.
//   - The report of a sweep contains the same failures for any number of workers.
//   - Workers take one run after the other from a common queue, so a long run does not delay the
//     others.
//
// # What a sweep has explored
//
// A behaviour is a rare situation (see runs.Probe), or a kind of fault that struck a group in
// one protocol phase (see runs.GroupPhases). A run shows new behaviour if it reaches a behaviour
// that no other run of the sweep has reached. Combinations of behaviours do not count: in the
// scenario "mixed", almost every run has a combination of its own, so almost every run would be
// new. Single behaviours are so few that a sweep can reach all of them, and the name of each one
// says what to look at.
//
// Exploration.NextIsNew estimates the probability that the next run shows new behaviour. The method
// is that of Good and Turing (I. J. Good, Biometrika 40, 1953). The estimate is the share of runs
// that reached a behaviour which no other run of the sweep reached.
//
// Exploration.Unseen estimates how many behaviours no run has reached yet. It computes this from
// two numbers: how many behaviours exactly one run has reached, and how many exactly two runs have
// reached. It is a lower bound (A. Chao, Biometrics 43, 1987).
//
// Both estimates assume:
//
//   - Further runs are like the ones that were made: other seeds, but the same build, scenarios and
//     options.
//   - Runs are independent of each other. This is true, because all random numbers of a run are
//     derived from its seed.
//
// The estimates say nothing about behaviour that these scenarios cannot show. They also ignore
// everything that is neither a runs.Probe nor a fault in a protocol phase.
//
// If Exploration.NextIsNew is 0 after n runs, the next run may still show new behaviour. The
// probability is too small to be measured, and most likely less than 3/n.
//
// # Limits
//
// The memory of a sweep grows with the number of failures, but not with the number of seeds. A
// worker's memory is only limited on systems that have /proc. A worker whose runs leak memory is
// replaced before the collection of garbage slows it down.
//
// # Known gaps
//
//   - If a run ended its worker process, only the schedule and the worker's output are saved. Run
//     the schedule again to get a trace and a history.
//   - A schedule does not list the operations of the clients. So shrinking cannot remove single
//     operations. It can only lower their rates and the number of clients.
//   - Each change to a schedule changes later random draws. A failure that needs one particular
//     draw out of thousands therefore shrinks less.
//   - A generated Go test does not contain the registry's own workload and state machine.
package sweep
