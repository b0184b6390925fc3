//go:build !linux

package processes

import "time"

// scheduled returns for how long a process has run. These systems do not tell how long it has waited for a processor.
func scheduled(pid int) (ran, waited time.Duration) {
	ran, _ = Of(pid)
	return ran, 0
}
