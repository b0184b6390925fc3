package main

import "time"

// row is a fault of the table.
type row struct {
	name  string // for the flag -rows, and in the names of files
	title string
	fault string // of the conductor

	direction     string // of a one-way fault
	shortTimeouts bool
	onlyLockstep  bool          // a variant of another row, for which the long runs of Apache Kafka are saved
	lasts         time.Duration // the least time from the fault to the end of the run
	limit         time.Duration // for each gap of Lockstep
}

const (
	short   = 30 * time.Second
	long    = 70 * time.Second // outlasts all timeouts of the clients' requests and sessions
	absence = 70 * time.Second // as in the conductor

	failover = 5 * time.Second
	// clientTimeouts is the longest timeout of a request, which is librdkafka's, and then a failover.
	clientTimeouts = 60*time.Second + failover
)

var rows = []row{
	{name: "stop", title: "a clean stop", fault: "stop", lasts: short, limit: failover},
	{name: "kill", title: "a kill", fault: "kill", lasts: short, limit: failover},
	{name: "silent", title: "a silent machine", fault: "silent", lasts: long, limit: clientTimeouts},
	{name: "silent-short", title: "the same, with short timeouts", fault: "silent", shortTimeouts: true, onlyLockstep: true, lasts: short, limit: 2 * failover},
	{name: "cut-off", title: "cut off from its peers", fault: "cut-off", lasts: long, limit: failover},
	{name: "link-controller", title: "no link to the controller", fault: "link-controller", lasts: long, limit: failover},
	{name: "link-follower", title: "no link to a follower", fault: "link-follower", lasts: long, limit: failover},
	{name: "one-way-in", title: "one direction: it hears no peer", fault: "one-way", direction: "in", lasts: long, limit: failover},
	{name: "one-way-out", title: "one direction: no peer hears it", fault: "one-way", direction: "out", onlyLockstep: true, lasts: long, limit: failover},
	{name: "disk", title: "a hanging disk", fault: "disk", lasts: long, limit: failover},
	{name: "return", title: "its return after 70 s", fault: "return", lasts: absence + short, limit: failover},
}
