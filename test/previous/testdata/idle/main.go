// Idle takes the place of the programs in a cluster file that would take minutes to build, or that do not exist.
package main

import "time"

func main() {
	for {
		time.Sleep(time.Hour)
	}
}
