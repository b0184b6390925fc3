// Package repo_test checks the rules of the repository itself: which packages may import which, that the engine
// and the simulator are deterministic, and that the documentation agrees with the code.
package repo_test

// repository is the root of the repository. Each test changes to it by itself: go test would not notice such a
// change in TestMain, and would keep a cached result although the files that the test reads have changed.
const repository = "../.."
