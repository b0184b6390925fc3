// Command sim tests programs in a deterministic simulator that injects faults. With a cluster file, as in
// sim sweep cluster.yaml --seeds 1..100, it builds and runs your programs: see docs/simulate/cluster-file.md. Without
// one, it runs Lockstep's own engine.
//
//	sim init compose.yaml          write a cluster file from the files of Docker Compose
//	sim run --seed 42              run one seed, and print the timeline and the result of all oracles
//	sim explain --seed N           show why a run failed
//	sim sweep --seeds 1..2000      run many seeds in worker processes, and write a report
//	sim merge REPORT...            combine the reports of several shards
//	sim report REPORT              print a saved report, or write it as a Markdown page
//	sim replay TRACE|FOLDER        repeat a recorded run and compare it event by event
//	sim check HISTORY              check the recorded history of a run or of a live cluster
//	sim shrink --seed N -o FILE    reduce a failing schedule to the smallest one that still fails
//	sim mutants                    run planted bugs, and show which oracle finds each of them
//	sim crashpoints                crash at every disk operation of short workloads
//	sim list                       list scenarios, oracles, probes and reference workloads
//	sim bench                      measure the cost of the reference workloads
//
// It consists of package sim/cli with the scenarios of package scenarios. The documentation of
// sim/cli describes guarantees, exit codes and known gaps. A program with its own scenarios can use
// the same package.
package main
