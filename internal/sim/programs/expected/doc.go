// Package expected is the simulator's side of package simtest/expect, for whole programs and for simtest.Programs. It
// judges assertions and recorded operations, and lets programs wait for the end of the faults or ask for one.
//
// # Protocol
//
// The two packages are in different modules, whose versions may differ, so the meaning of a line never changes. A line
// is a verb and some words, each after a space and quoted as in Go. An ID is unique for one opening of the device.
//
//	always NAME                      an Always has held
//	broken NAME PLACE DETAILS        it has not
//	sometimes NAME                   there is a Sometimes
//	held NAME                        it has held
//	put ID KEY VALUE                 an operation begins
//	get ID KEY
//	swap ID KEY OLD VALUE
//	append ID LOG VALUE
//	read ID LOG
//	ok ID VALUE...                   it ends
//	failed ID
//	unknown ID
//	wait ID                          a question, which is answered when the faults are over
//	echo ID                          one that is answered at once
//	fault ID KIND MACHINE DURATION   one that is answered when the fault has begun
//
// An answer is a line with the ID, without quotes. A line that begins with a brace comes from Antithesis's SDK.
//
// # Files
//
//	checks.go, lines.go        the checks of a run, and the protocol
//	antithesis.go, fault.go    the SDK's assertions, and faults that programs ask for
//	history.go                 the recorded operations
//	search.go                  porcupine's search for their order
//	register.go, log.go        the models, and the words for what contradicts them
package expected
