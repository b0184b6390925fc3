package rules

import (
	"cmp"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/timeline"
	"github.com/lockstep-log/lockstep/sim/world"
)

// plan says how a process ends. The zero value never ends.
type plan struct {
	after time.Duration
	kind  EndKind
}

// script is a guest with one server and one client, whose processes only end. The server ignores a clean stop.
type script struct {
	settings Settings
	faults   []schedule.Fault
	locks    schedule.Locks
	server   []plan        // for each process; the last one is repeated
	client   plan          // default: it succeeds after a second
	settle   time.Duration // default: 40 s
	at       map[time.Duration]func(*Run)

	run    *Run
	killed []time.Duration
}

func (s *script) Start(p *world.Process) {
	p.Serve()
	if len(s.server) > 0 {
		s.follow(s.run.Servers[0], s.server[min(int(p.Incarnation), len(s.server)-1)], p.Loop.Do)
	}
}

func (s *script) Stop(*world.Process) {}
func (s *script) Kill(*world.Process) { s.killed = append(s.killed, time.Duration(s.run.w.Now())) }

func (s *script) follow(m *Machine, p plan, do func(func())) {
	if p.after == 0 {
		return
	}
	s.run.w.Scheduler.After(p.after, func() {
		do(func() {
			e := End{Kind: p.kind, How: "ends"}
			m.Judge(e)
			m.Exit(e)
		})
	})
}

// simulate has faults for five seconds, and then the time to settle.
func (s *script) simulate(t *testing.T) *runs.Result {
	t.Helper()
	sch := schedule.Draw(1, 1, 1, 5*time.Second, nil)
	sch.Faults = s.faults
	sch.Locks = s.locks
	sch.HealNs = int64(cmp.Or(s.settle, 40*time.Second))
	if s.client.after == 0 {
		s.client.after = time.Second
	}
	r, err := world.FuncWith((*schedule.Kind).ForTests, func(w *world.World) world.Guest {
		s.run = New(w, timeline.Names{Machines: []string{"server"}, Clients: []string{"client"}}, s.settings)
		for at, f := range s.at {
			w.Scheduler.After(at, func() { f(s.run) })
		}
		w.Load.Begin = func() {
			m := s.run.Clients[0]
			m.Client.Start(func() {})
			s.follow(m, s.client, m.Client.Do)
		}
		return s
	})(sch, runs.Options{})
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// strike returns a fault of the server from the first second to the third.
func strike(kind string) []schedule.Fault {
	return []schedule.Fault{{Kind: kind, Nodes: []uint64{1}, AtNs: 1e9, ForNs: 2e9}}
}

func TestAServerThatHasHungStaysDownUntilTheFaultsEnd(t *testing.T) {
	s := script{server: []plan{{after: time.Millisecond, kind: Hung}}, faults: strike(schedule.Crash)}
	r := s.simulate(t)
	if starts := s.run.Servers[0].Server.Boots(); starts != 2 || r.Passed {
		t.Errorf("%d starts, and the violations %+v", starts, r.Violations)
	}
}

func TestWhichEndsFailARun(t *testing.T) {
	const again = "exit: server exits again and again, although the faults are over: it ends"
	once := func(kind EndKind) []plan { return []plan{{1500 * time.Millisecond, kind}, {}} }
	always := func(kind EndKind) []plan { return []plan{{time.Second, kind}} }
	afterLoss := func(kind EndKind) []plan { return []plan{{}, {time.Second, kind}, {}} }
	shortage := strike(schedule.Shortage)
	lost, strict, mayFinish := strike(schedule.LostDisk), Settings{DisksExcuseNothing: true}, Settings{ServersMayFinish: true}
	for name, c := range map[string]struct {
		script
		want string // the beginning of the first violation
	}{
		"all is well":           {script{}, ""},
		"a client fails":        {script{client: plan{time.Second, Failed}}, "exit: client ends"},
		"a client has an error": {script{client: plan{time.Second, Returned}, settings: mayFinish}, "exit: client ends"},
		"a client hangs":        {script{client: plan{time.Second, Hung}}, "hang: client ends"},
		"a client goes on":      {script{client: plan{time.Hour, Succeeded}}, "convergence: client has not ended"},

		"a server fails once":      {script{server: once(Failed)}, ""},
		"a server keeps failing":   {script{server: always(Failed), settings: mayFinish}, again},
		"a server keeps finishing": {script{server: always(Succeeded)}, again},
		"a server may succeed":     {script{server: always(Succeeded), settings: mayFinish}, ""},
		"a server may return":      {script{server: always(Returned), settings: mayFinish}, ""},
		"a server never serves":    {script{server: []plan{{time.Millisecond, Returned}}, settings: mayFinish}, "convergence: server does not keep running"},
		"a server fails late":      {script{server: []plan{{4 * time.Second, Failed}}}, again},
		"too late to count":        {script{server: []plan{{18 * time.Second, Failed}}, client: plan{20 * time.Second, Succeeded}}, ""},
		"too late, but no proof": {
			script{server: []plan{{18 * time.Second, Failed}}, client: plan{20 * time.Second, Succeeded}, settings: Settings{LongestProof: 20 * time.Second}},
			again,
		},

		"a server aborts":           {script{server: once(Aborted)}, "crash: server ends"},
		"under another name":        {script{server: once(Aborted), settings: Settings{Oracle: "mine"}}, "mine: server ends"},
		"a disk error excuses that": {script{server: once(Aborted), faults: shortage}, ""},
		"but not a broken program":  {script{server: once(Broke), faults: shortage}, "crash: server ends"},
		"and not if it is strict":   {script{server: once(Aborted), faults: shortage, settings: strict}, "crash: server ends"},
		"damage excuses an abort":   {script{server: afterLoss(Aborted), faults: lost}, ""},
		"but not a runtime error":   {script{server: afterLoss(Broke), faults: lost}, "crash: server ends"},
		"but not a kill":            {script{server: afterLoss(Killed), faults: lost}, "crash: server ends"},
		"damage is refused":         {script{server: always(Failed), faults: lost}, ""},
		"damage must be survived":   {script{server: always(Failed), faults: lost, settings: strict}, again},
	} {
		got := ""
		if r := c.simulate(t); !r.Passed {
			got = r.Violations[0].Oracle + ": " + r.Violations[0].Message
		}
		if (got == "") != (c.want == "") || !strings.HasPrefix(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestAFailedRunGoesOnWhereItCan(t *testing.T) {
	once, always := []plan{{time.Second, Broke}, {}}, []plan{{time.Second, Failed}}
	for name, c := range map[string]struct {
		script
		last string // the beginning of the last violation
	}{
		"after a crash":                  {script{server: once, client: plan{40 * time.Second, Failed}}, "client ends"},
		"to the end of its time":         {script{server: once, client: plan{time.Hour, Failed}}, "client has not ended"},
		"for a while without a server":   {script{server: always, client: plan{30 * time.Second, Failed}}, "client ends"},
		"but does not blame who waits":   {script{server: always, client: plan{time.Hour, Failed}}, "server exits again and again"},
		"unless the guest asks for that": {script{server: always, client: plan{time.Hour, Failed}, settings: Settings{WaitsForTheStuck: true}}, "client has not ended"},
	} {
		if all := c.simulate(t).Violations; len(all) == 0 || !strings.HasPrefix(all[len(all)-1].Message, c.last) {
			t.Errorf("%s: %+v", name, all)
		}
	}
}

func TestHowLongACleanStopMayTake(t *testing.T) {
	for setting, want := range map[time.Duration]time.Duration{0: 10 * time.Second, 2 * time.Second: 2 * time.Second} {
		s := script{faults: strike(schedule.Stop), client: plan{20 * time.Second, Succeeded}, settings: Settings{StopTime: setting}}
		s.simulate(t)
		if got := s.killed[0] - time.Second; got != want {
			t.Errorf("with StopTime %v, the server is killed after %v", setting, got)
		}
	}
}

func TestWhoHasSlowPlaces(t *testing.T) {
	faults := []schedule.Fault{
		{Kind: schedule.SlowPlaces, Role: schedule.RoleAll, ForNs: 2e9, SlowPPM: 30, LatencyNs: 1, Clients: true},
		{Kind: schedule.SlowPlaces, Nodes: []uint64{1}, AtNs: 1e9, ForNs: 2e9, SlowPPM: 40, LatencyNs: 1},
	}
	for _, c := range []struct {
		at                time.Duration
		usual, everywhere [2]uint64 // the shares of the server and of the client
	}{
		{0, [2]uint64{0, 0}, [2]uint64{30, 20}}, // before the first fault
		{500 * time.Millisecond, [2]uint64{30, 0}, [2]uint64{30, 30}},
		{1500 * time.Millisecond, [2]uint64{40, 0}, [2]uint64{40, 30}},
		{4 * time.Second, [2]uint64{0, 0}, [2]uint64{20, 20}},
		{5100 * time.Millisecond, [2]uint64{0, 0}, [2]uint64{0, 0}},
	} {
		for everywhere, want := range map[bool][2]uint64{false: c.usual, true: c.everywhere} {
			got := [2]uint64{1, 1}
			s := script{faults: faults, locks: schedule.Locks{SlowPPM: 20}, settings: Settings{SlowEverywhere: everywhere}}
			s.at = map[time.Duration]func(*Run){c.at: func(r *Run) { got = [2]uint64{r.Servers[0].Slow().PPM, r.Clients[0].Slow().PPM} }}
			r := s.simulate(t)
			if got != want {
				t.Errorf("at %v with SlowEverywhere %v: got %v, want %v", c.at, everywhere, got, want)
			}
			if (r.Unproven == "") != everywhere {
				t.Errorf("with SlowEverywhere %v, the run has not proven this: %q", everywhere, r.Unproven)
			}
		}
	}
}

func TestALineOfAClientStrikesAServer(t *testing.T) {
	s := script{faults: strike(schedule.Crash)}
	s.faults[0].On, s.faults[0].Where = schedule.OnLog, "wrote #"
	s.at = map[time.Duration]func(*Run){2 * time.Second: func(r *Run) { r.Says(r.Clients[0].Addr(), "wrote 17") }}
	if s.simulate(t); s.killed[0] != 2*time.Second {
		t.Errorf("the server is killed at %v", s.killed)
	}
}
