// Package periodic lets work that is called at each tick run less often, without a timer of its own.
package periodic

import "time"

// Due is the monotonic time at which some periodic work must run next. It is 0 until the first call of Passed.
type Due time.Duration

// Passed reports whether the work must run now, and if so, sets the time of its next run. The first call only sets
// this time, and returns false.
func (d *Due) Passed(now, every time.Duration) bool {
	if now < time.Duration(*d) {
		return false
	}
	first := *d == 0
	*d = Due(now + every)
	return !first
}
