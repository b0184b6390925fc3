// Idle takes the place of the programs in a released cluster file if they would take minutes to build. See
// scripts/promises.sh.
package main

import "time"

func main() {
	for {
		time.Sleep(time.Hour)
	}
}
