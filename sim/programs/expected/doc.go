// Package expected is the simulator's side of package simtest/expect, for whole programs and for simtest.Programs. It
// reports assertions, hands recorded operations to the models in checker/models, and lets programs wait for the end of
// the faults or ask for one.
//
// docs/reference/lines.md describes the lines that programs write. The two packages are in different modules, whose
// versions may differ, so the meaning of a line never changes.
//
// # Files
//
//	checks.go                      the checks of a run, and assertions
//	lines.go, words.go, verbs.go   the format of the lines
//	antithesis.go                  the assertions of Antithesis's SDKs
//	questions.go, fault.go         what programs wait for, and the faults that they ask for
//	operations.go                  the ids of open operations, and the lines for keys and logs
//	transactions.go, queues.go     the lines for transactions and queues
//	outages.go                     when a server that syncs periodically may lose items
package expected
