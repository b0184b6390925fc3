package main

import (
	"strings"
	"time"
)

// row is a fault of the table.
type row struct {
	name  string // for the flag -rows, and in the names of files
	title string
	fault string // of the conductor

	direction     string // of a one-way fault
	shortTimeouts bool
	onlyLockstep  bool          // the long runs of Apache Kafka are saved
	lasts         time.Duration // the least time from the fault to the end of the run
}

const (
	short   = 30 * time.Second
	long    = 70 * time.Second // outlasts all timeouts of the clients' requests and sessions
	absence = 70 * time.Second // as in the conductor

	failover = 5 * time.Second
)

var rows = []row{
	{name: "stop", title: "a clean stop", fault: "stop", lasts: short},
	{name: "kill", title: "a kill", fault: "kill", lasts: short},
	{name: "silent", title: "a silent machine", fault: "silent", lasts: long},
	{name: "silent-short", title: "the same, with short timeouts", fault: "silent", shortTimeouts: true, onlyLockstep: true, lasts: short},
	{name: "cut-off", title: "cut off from its peers", fault: "cut-off", lasts: long},
	{name: "link-controller", title: "no link to the controller", fault: "link-controller", lasts: long},
	{name: "link-follower", title: "no link to a follower", fault: "link-follower", lasts: long},
	{name: "one-way-in", title: "one direction: it hears no peer", fault: "one-way", direction: "in", lasts: long},
	{name: "one-way-out", title: "one direction: no peer hears it", fault: "one-way", direction: "out", onlyLockstep: true, lasts: long},
	{name: "large-packets", title: "large packets are lost", fault: "large-packets", onlyLockstep: true, lasts: long},
	{name: "disk", title: "a hanging disk", fault: "disk", lasts: long},
	{name: "return", title: "its return after 70 s", fault: "return", lasts: absence + short},
}

// limit returns the time that no gap of a producer or consumer may reach on Lockstep. There is none where the client's
// own timeouts decide. Even with short ones, franz-go may ask a silent node for metadata several times in a row.
func (r row) limit(name string) (limit time.Duration, limited bool) {
	if r.fault != "silent" || name == feeder {
		return failover, true
	}
	return 2 * failover, r.shortTimeouts && !strings.HasPrefix(name, "franz-go")
}
