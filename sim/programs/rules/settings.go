package rules

import "time"

// Settings has the rules of a run that differ between kinds of programs.
type Settings struct {
	// StopTime is how long a server may take to end when it is asked to, before it is killed. The world rounds it up to
	// a multiple of two seconds. Default: 10 s.
	StopTime time.Duration

	// ServersMayFinish lets a server end with Succeeded or Returned as often as it likes. It is started again, and has
	// only to serve when the run ends. Otherwise each end that nobody has asked for means that the server gives up.
	ServersMayFinish bool
	// DisksExcuseNothing means that a server must not abort or keep ending, whatever its disk has done.
	DisksExcuseNothing bool
	// LongestProof lets a server's last process be judged by how long the one before it has run, up to this time, also
	// when the time to settle is over. Without it, provingTime is enough then.
	LongestProof time.Duration
	// WaitsForTheStuck lets a run use all of its time to settle although a client has failed or a server stays down.
	WaitsForTheStuck bool

	// SlowEverywhere makes slow places a part of how programs run, and not only a fault of servers: they delay a
	// server from its first instruction on, and clients if the fault says so. The key "locks" of a schedule is obeyed.
	// What succeeds meanwhile does not count as a success under faults.
	SlowEverywhere bool

	// Oracle, unless it is empty, is the one name under which all ends of processes are reported.
	Oracle string
	// Violate reports such an end. Default: the method ViolateWith of the world's findings.
	Violate func(oracle, message, details string)
}

// usualStopTime is the default of Settings.StopTime.
const usualStopTime = 10 * time.Second
