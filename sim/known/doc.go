// Package known decides whether a violation is a failure that somebody has already named. Package clusterfile reads the
// file that lists such failures, and docs/simulate/known-failures.md describes it for users.
//
// A pattern only looks at what one run has shown until the violation, so the run need not be shrunk.
//
//	failure.go  a known failure, and whether it matches
//	run.go      what a run has shown
//	timeline.go the search in its timeline
//	text.go     a text with wildcards, or a regular expression
//	write.go    a known failure as YAML
package known
