//go:build linux && (amd64 || arm64)

package clusterfile

import (
	"fmt"
	"testing"

	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

func TestASweepInWhichNoClientReachesAServerProvesNothing(t *testing.T) {
	inCopy(t)
	const (
		file     = "faults: none\nduration: 1s\nservers: {db: {build: ./talk, count: 2, args: '%s'}}\n"
		clients  = "clients: {c: {build: ./talk, count: 2, args: '%s'}}\n"
		sweepAll = "sim sweep c.yaml --workers 1 --audit 0% --seeds "
		reason   = "no client reached a server"
	)
	for _, c := range []struct {
		servers, clients string
		reached          bool
	}{
		{"accept=tcp", "dial=tcp:db-1", true},
		{"accept=udp", "dial=udp:db-2", true},
		{"dial=tcp:c-1", "accept=tcp", true},
		{"accept=tcp", "", false},
		{"", "dial=tcp:db-1 dial=udp:db-1", false},
		{"listen=tcp listen=udp", "dial=tcp:db-1 dial=udp:db-1", false},
		{"", "accept=tcp accept=udp dial=tcp:localhost dial=udp:localhost", false},
		{"", "accept=tcp accept=udp dial=tcp:c-1 dial=udp:c-2", false},
		{"accept=tcp accept=udp dial=tcp:db-1 dial=udp:db-2", "", false},
	} {
		t.Log(c)
		write(t, "c.yaml", fmt.Sprintf(file+clients, c.servers, c.clients))
		if c.reached {
			sim(t, sweep.ExitPassed, sweepAll+"1..1", "PASS")
		} else {
			sim(t, sweep.ExitNothingProven, sweepAll+"1..1 --probes off", "NOTHING PROVEN", reason)
		}
	}

	sim(t, sweep.ExitNothingProven, sweepAll+"1..2 --shard 0/2 --report 0.json", reason)
	sim(t, sweep.ExitNothingProven, sweepAll+"1..2 --shard 1/2 --report 1.json", reason)
	sim(t, sweep.ExitNothingProven, sweepAll+"1..2 --shard 1/2 --report 1.json --resume", reason)
	sim(t, sweep.ExitNothingProven, "sim merge 0.json 1.json", "NOTHING PROVEN", reason)

	write(t, "c.yaml", fmt.Sprintf(file+clients, "accept=tcp", "dial=tcp:${host}")+"settings: {host: [db-1, nobody]}")
	sim(t, sweep.ExitPassed, sweepAll+"1..8", "PASS")
	write(t, "c.yaml", fmt.Sprintf(file, ""))
	sim(t, sweep.ExitPassed, sweepAll+"1..1", "PASS")
}
