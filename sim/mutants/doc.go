// Package mutants plants bugs into the engine, and looks for them with the simulator. That shows whether the oracles
// and the scenarios can find such a bug. The bugs themselves are the patches in scenarios/mutants, and the command is
// sim mutants.
//
// # Reading order
//
//   - patch.go, mutant.go: a planted bug, and the oracle that is expected to find it.
//   - mutant_*.go: the build of a simulator that has the bugs.
//   - hunt.go: the search for one of them.
//   - mutants_page.go: the table of the results.
package mutants
