// Package hashicorpraft simulates three servers that run github.com/hashicorp/raft, unchanged, with its own network
// transport. Networks are cut, disks are slow or full, and machines lose power. Afterwards, all servers must have the
// same entries.
//
// With the library's default settings, they do not always have them. In release 1.7.3, a leader may stop sending
// entries to a follower for good. It still sends heartbeats, so nobody else is elected:
//
//	PIPELINING=yes SIM_SEEDS=1..200 go test -run TestReplication
//
// Few seeds fail. Shrinking leaves faults such as these two: a server crashes, and a second later its disk is
// full for 10 ms. The explanation of the run shows two goroutines of the leader that wait for each other, one in
// netPipeline.AppendEntries and one in decodeResponses. The follower's disk has room again, but gets no entry before
// the leader changes.
//
// The fault is known. It was reported in August 2024, after the log store of a follower had returned an error
// (https://github.com/hashicorp/raft/issues/612, still open in August 2026). The maintainers of Grafana Pyroscope have met
// it after disks had stalled, suspected these two goroutines, and turned pipelining off
// (https://github.com/grafana/pyroscope/pull/5518). So does this package: with MaxRPCsInFlight set to 1 in
// raft.NetworkTransportConfig, the same 200 seeds pass.
package hashicorpraft
