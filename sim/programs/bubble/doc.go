// Package bubble runs ordinary Go programs so that they repeat exactly. The goroutines of a program are in a bubble
// of testing/synctest, so their time is virtual. Each bubble has its own clock, which only moves when its owner lets
// it move. A bubble whose owner never continues it is a program that has crashed: nothing of it runs any more, not
// even deferred calls.
//
// A plain bubble does not repeat: select, math/rand, the order of maps and the scheduler are chance, and virtual time
// stands still while a goroutine waits for a mutex. So this package changes a few lines of Go's runtime and standard
// library, for one build: Overlay writes a file for the option -overlay of the go command. The installed Go stays as it
// is. The tag lockstep_bubble must be set as well. The program must then run with Environment, and alone in its
// process, because channels and timers in package-level variables belong to the bubble that made them.
//
// Skip is the exception: it is for plain bubbles, such as those of simtest.Replicated.
//
// # What is changed
//
// The files patch*.go have the lines. In a bubble:
//
//   - Random numbers of the runtime come from a stream that the owner seeds: the choice of select, the order of maps,
//     math/rand and timers for the same moment. Only what a program can notice uses this stream.
//   - A goroutine that waits for a mutex, or for a channel from outside, does not keep time from passing.
//   - A sync.Pool has its own items for each bubble, because they may contain channels and timers.
//   - Real time does not decide which goroutine runs next. After ten seconds without a pause, a goroutine is
//     interrupted all the same, so that an endless loop can be reported.
//   - The owner is asked before a goroutine locks a mutex or polls something, such as an atomic value (OnLock), and
//     before it uses the real network, real files, signals or os.Exit (OnCall).
//
// Outside of bubbles, too, each process draws the same random numbers, and the order of a map does not depend on the
// addresses in its keys.
package bubble
