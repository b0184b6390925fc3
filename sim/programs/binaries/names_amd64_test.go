//go:build linux

package binaries

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/sim/schedule"
)

// withGroup returns a cluster that also has the servers db-1, db-2 and so on.
func withGroup(count int, client Program) *Cluster {
	c := cluster(idle, client)
	for i := range count {
		c.Servers = append(c.Servers, Machine{Name: fmt.Sprint("db-", i+1), Group: "db", Aliases: []string{"store.example.com"}, Versions: []Program{idle}})
	}
	return c
}

func TestLookupsInC(t *testing.T) {
	withEachLibrary(t, func(t *testing.T, compiler string) {
		const others = "10.0.0.1 1 server\n10.0.1.1 1 client-1\nunknown\n"
		const calm = "10.0.0.2 2 db-1\n10.0.0.2 1 db-1\n" + others
		c := withGroup(2, compiled(t, compiler, "lookup", "DB", "store.example.com", "server", "client-1", "nobody.invalid"))
		if got, _ := succeeds(t, c, 1); got != calm {
			t.Errorf("without faults:\n%s", got)
		}
		for _, one := range []struct {
			answer, want string
			clients      bool
		}{
			{answer: schedule.AnswerServfail, want: calm},
			{answer: schedule.AnswerServfail, clients: true, want: "again\nagain\n" + others},
			{answer: schedule.AnswerNone, clients: true, want: "again\nagain\n" + others},
			{answer: schedule.AnswerNXDomain, clients: true, want: "unknown\nunknown\n" + others},
		} {
			f := schedule.Fault{Kind: schedule.DNSOutage, ForNs: int64(time.Minute), Nodes: []uint64{2}, Answer: one.answer, Clients: one.clients}
			r := simulate(t, c, 1, time.Minute, f)
			if got := printed(r, "client-1"); got != one.want || (r.Faults[f.Kind] == 1) != one.clients {
				t.Errorf("%+v: counted %v, and got\n%s", one, r.Faults, got)
			}
		}
	})
}

func TestALongAnswerComesOverTCP(t *testing.T) {
	if got, _ := succeeds(t, withGroup(32, inC(t, "lookup", "db")), 1); got != "10.0.0.2 32 db-1\n" {
		t.Errorf("got %q", got)
	}
}

func TestAServerLearnsItsNewAddress(t *testing.T) {
	c := cluster(shell("echo 10.0.0.1:80 10.0.0.10 $OWN $(getent hosts server); sleep 99 & trap exit TERM; wait"))
	c.Servers[0].Versions[0].Env = []string{"OWN=10.0.0.1"}
	want := ""
	for _, ip := range []string{"10.0.0.1", "10.0.101.1", "10.0.102.1"} {
		want += fmt.Sprintf("%s:80 10.0.0.10 %[1]s %[1]s server\n", ip)
	}
	move := func(atNs int64) schedule.Fault {
		return schedule.Fault{Kind: schedule.NewAddress, AtNs: atNs, Nodes: []uint64{1}}
	}
	for range 2 { // a run must not change the cluster
		if got := printed(simulate(t, c, 1, 3*time.Second, move(1e9), move(2e9)), "server"); got != want {
			t.Errorf("got\n%s", got)
		}
	}
}

func TestAFurtherStopKillsOnlyAServerThatMayCrash(t *testing.T) {
	gentle := []string{schedule.Stop, schedule.NewAddress}
	all := []string{schedule.Stop, schedule.NewAddress, schedule.Crash}
	for _, one := range []struct {
		ofFile, ofGroup []string
		want            string
	}{
		{ofFile: gentle, want: "10.0.0.1\nclean\n10.0.101.1\n"},
		{ofFile: all, ofGroup: gentle, want: "10.0.0.1\nclean\n10.0.101.1\n"},
		{ofFile: all, want: "10.0.0.1\n10.0.101.1\n"},
	} {
		c := cluster(shell("echo 10.0.0.1; sleep 99 & trap 'sleep 2; echo clean; exit' TERM; wait"))
		c.faults = one.ofFile
		c.Servers[0].Faults = one.ofGroup
		stop := schedule.Fault{Kind: schedule.Stop, AtNs: 1e9, Nodes: []uint64{1}}
		move := schedule.Fault{Kind: schedule.NewAddress, AtNs: 2e9, Nodes: []uint64{1}}
		if got := printed(simulate(t, c, 1, 5*time.Second, stop, move), "server"); got != one.want {
			t.Errorf("%+v: got %q", one, got)
		}
	}
}

func TestAnAddressThatCannotFollowIsRefused(t *testing.T) {
	for want, change := range map[string]func(c *Cluster){
		"<nil>":                        func(c *Cluster) { c.Servers[0].Faults = []string{schedule.Crash} },
		"client-1 would keep 10.0.0.1": func(*Cluster) {},
		"server would keep 10.0.0.1":   func(c *Cluster) { c.Servers[0].Files = []File{{Data: []byte("bind 10.0.0.1")}} },
		"e2e would keep 10.0.0.1": func(c *Cluster) {
			c.Clients[0] = Machine{Name: "e2e", Suite: &Suite{Reset: []string{"flush", "10.0.0.1"}}}
		},
	} {
		trial := Trial{Cluster: *cluster(shell("serve 10.0.0.1:80"), shell("ask 10.0.0.1:80")), Faults: []string{schedule.NewAddress}}
		change(&trial.Cluster)
		if err := trial.CheckAddresses(); !strings.HasPrefix(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}
