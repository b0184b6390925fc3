package programs_test

import (
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/files"
	"github.com/lockstep-log/lockstep/internal/shorttest"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/simtest/programs"
)

// planted has worlds with a bug that only chance in the network or on the disk shows, and without it.
var planted = map[string]struct {
	prepare func(w *programs.World, bug bool)
	found   string
}{
	"one-read":               {oneRead(60_000), "of 60000 bytes"},
	"one-small-read":         {oneRead(4), "of 4 bytes"},
	"read-per-write":         {readPerWrite, "two messages in one read"},
	"shown-from-disk":        {store{}.prepare, "is gone"},
	"shown-early":            {store{cached: true}.prepare, "is gone"},
	"shown-early-power-loss": {store{cached: true, faults: []string{"power-loss"}}.prepare, "is gone"},
	"no-o-sync":              {store{cached: true, flag: os.O_SYNC}.prepare, "is gone"},
	"atomic-method":          {counter(atomicMethods), "before the operation at atomics_test.go"},
	"atomic-function":        {counter(atomicFunctions), "before the operation at atomics_test.go"},
}

// plantedWorld is the environment variable that chooses the world of TestPlanted.
const plantedWorld = "PLANTED"

// TestPlanted only runs for the other tests of this file.
func TestPlanted(t *testing.T) {
	name, bug := strings.CutSuffix(os.Getenv(plantedWorld), "+bug")
	if name == "" {
		t.Skip("this test has a bug on purpose")
	}
	programs.Run(t, func(w *programs.World) {
		if name == "crowd" {
			crowd(w)
			return
		}
		planted[name].prepare(w, bug)
	})
}

// runPlanted runs TestPlanted, with a command of the simulator if there are arguments.
func runPlanted(t *testing.T, world string, args ...string) (output string, passed bool) {
	t.Helper()
	c := exec.CommandContext(t.Context(), os.Args[0], append([]string{"-test.run=^TestPlanted$"}, args...)...)
	c.Env = append(os.Environ(), plantedWorld+"="+world, "TMPDIR="+t.TempDir())
	out, err := c.CombinedOutput()
	t.Logf("%s", out)
	return string(out), err == nil
}

func TestTheUsualSeedsFindPlantedBugs(t *testing.T) {
	shorttest.Skip(t)
	if !programs.Simulated(t) {
		return
	}
	for name, p := range planted {
		t.Run(name, func(t *testing.T) {
			if out, passed := runPlanted(t, name+"+bug"); passed || !strings.Contains(out, p.found) {
				t.Errorf("no seed fails with %q", p.found)
			}
			if _, passed := runPlanted(t, name); !passed {
				t.Error("the test fails without the bug, too")
			}
		})
	}
}

// talk adds two machines that never fail, with a connection between them.
func talk(w *programs.World, sender, receiver func(net.Conn) error) {
	w.Client("receiver", func(m *programs.Machine) error { return receiver(must(must(m.Listen("tcp", ":80")).Accept())) })
	w.Client("sender", func(m *programs.Machine) error { return sender(must(m.Dial("tcp", "receiver:80"))) })
}

// oneRead sends a single message. The bug is to expect all of it from one Read.
func oneRead(size int) func(*programs.World, bool) {
	return func(w *programs.World, bug bool) {
		talk(w, func(c net.Conn) error {
			_, err := c.Write(make([]byte, size))
			return err
		}, func(c net.Conn) error {
			time.Sleep(time.Second) // waiting does not help
			least := map[bool]int{true: 1, false: size}[bug]
			if n := must(io.ReadAtLeast(c, make([]byte, size), least)); n != size {
				return fmt.Errorf("read %d of %d bytes", n, size)
			}
			return nil
		})
	}
}

// readPerWrite sends a few messages of one byte, with pauses. The bug is to take each Read for one message.
func readPerWrite(w *programs.World, bug bool) {
	const messages = 20
	talk(w, func(c net.Conn) error {
		for range messages {
			time.Sleep(10 * time.Millisecond)
			must(c.Write([]byte("m")))
		}
		return nil
	}, func(c net.Conn) error {
		b := make([]byte, map[bool]int{true: 2, false: 1}[bug])
		for range messages {
			if must(c.Read(b)) > 1 {
				return fmt.Errorf("two messages in one read: %q", b)
			}
		}
		return nil
	})
}

// store counts up five times a second, and a client watches the count. The bug is to show it before it is durable.
type store struct {
	cached bool // the count is shown from memory, and otherwise from the file
	flag   int  // makes writes durable in place of Sync; the bug is to forget it
	faults []string
}

func (s store) prepare(w *programs.World, bug bool) {
	w.Faults(s.faults...)
	w.Machine("store", func(m *programs.Machine) error { return s.serve(m, bug) })
	w.Client("watcher", func(m *programs.Machine) error {
		for seen, b := byte(0), []byte{0}; m.Context().Err() == nil; time.Sleep(50 * time.Millisecond) {
			c := must(m.Dial("udp", "store:1"))
			_ = c.SetDeadline(time.Now().Add(50 * time.Millisecond))
			_, _ = c.Write(b)
			if _, err := c.Read(b); err == nil && b[0] < seen {
				return fmt.Errorf("the count %d is gone", seen)
			}
			seen = max(seen, b[0])
			_ = c.Close()
		}
		return nil
	})
}

func (s store) serve(m *programs.Machine, bug bool) error {
	flag := os.O_RDWR | os.O_CREATE | os.O_APPEND
	if !bug {
		flag |= s.flag
	}
	f := must(m.FS().OpenFile("count", flag, 0o600))
	if err := files.SyncDir(m.FS(), "."); err != nil {
		return err
	}
	if err := f.Sync(); err != nil { // the last process may have crashed before its sync
		return err
	}
	size := func() byte { return byte(must(f.Stat()).Size()) }
	count := size()
	go func(p net.PacketConn) {
		for {
			_, from, _ := p.ReadFrom(nil)
			shown := count
			if bug && !s.cached {
				shown = size()
			}
			_, _ = p.WriteTo([]byte{shown}, from)
		}
	}(must(m.ListenPacket("udp", ":1")))
	for count < 255 {
		time.Sleep(200 * time.Millisecond)
		must(f.Write([]byte{1}))
		next := count + 1
		if bug {
			count = next
		}
		if s.flag == 0 {
			if err := f.Sync(); err != nil {
				return err
			}
		}
		count = next
	}
	select {}
}

// saved returns the file of a schedule for a world with one client.
func saved(t *testing.T, machines int, edit func(*schedule.Schedule)) string {
	t.Helper()
	s := schedule.Defaults(1)
	s.Scenario, s.Nodes, s.Replication, s.MinISR, s.Workload.Clients, s.DurationNs = "faults", machines, 1, 1, 1, int64(3*time.Second)
	edit(&s)
	file := filepath.Join(t.TempDir(), "schedule.json")
	if err := os.WriteFile(file, s.JSON(), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

func TestTriggersFireOrAreWarnedOf(t *testing.T) {
	if !programs.Simulated(t) {
		return
	}
	for on, want := range map[string]string{
		"write": "crash of store, 1ms after a write", "sync": "crash of store, 1ms after a sync", "start": "crash of store, 1ms after its start",
		"io": "crash of store, 1ms after an operation of the disk", "time": "crash of store, for", "rare": `was never injected: "rare" occurs only in`,
	} {
		file := saved(t, 1, func(s *schedule.Schedule) {
			s.Faults = []schedule.Fault{
				{AtNs: 1e8, ForNs: 1e8, Kind: schedule.Crash, Nodes: []uint64{1}, On: on, DelayNs: 1e6},
				{AtNs: 1e9, ForNs: 1e8, Kind: schedule.PowerLoss, Nodes: []uint64{1}},
			}
		})
		if out, passed := runPlanted(t, "shown-early", "run", "--schedule", file); !passed || !strings.Contains(out, want) {
			t.Errorf("%s: passed %v, and the output should have %q", on, passed, want)
		}
	}
}

func TestFieldsForTheEngineDoNotAffectPrograms(t *testing.T) {
	if !programs.Simulated(t) {
		return
	}
	verdict := func(edit func(*schedule.Schedule)) string {
		out, _ := runPlanted(t, "shown-early", "run", "--schedule", saved(t, 1, edit))
		_, after, _ := strings.Cut(out, "PASS seed=")
		return after
	}
	plain := verdict(func(*schedule.Schedule) {})
	for name, edit := range map[string]func(*schedule.Schedule){
		"managed": func(s *schedule.Schedule) {
			s.Managed, s.Joiners, s.Workload.ConsumerGroups, s.Workload.TransactionalIDs, s.Workload.AdminRequestsPerMinute = true, 1, 1, 1, 600
		},
		"static": func(s *schedule.Schedule) {
			s.Unreplicated, s.Workload.CommandsPerMinute, s.Heal, s.Restart = 1, 600, schedule.HealQuorum, schedule.Crash
		},
	} {
		if got := verdict(edit); got != plain || got == "" {
			t.Errorf("%s: the run ends with %q, and without these fields with %q", name, got, plain)
		}
	}
}

// crowd has as many machines as there can be. Its client objects if the last one refuses a connection.
func crowd(w *programs.World) {
	for i := range 64 {
		w.Machine(fmt.Sprint("server", i+1), func(m *programs.Machine) error {
			must(m.Listen("tcp", ":80"))
			<-m.Context().Done()
			return nil
		})
	}
	w.Client("client", func(m *programs.Machine) error {
		for ; m.Context().Err() == nil; time.Sleep(100 * time.Millisecond) {
			c, err := m.Dial("tcp", "server64:80")
			if err != nil {
				return err
			}
			_ = c.Close()
		}
		return nil
	})
}

func TestSixtyFourMachinesAreExplained(t *testing.T) {
	shorttest.Skip(t)
	if !programs.Simulated(t) {
		return
	}
	file := saved(t, 64, func(s *schedule.Schedule) {
		s.Faults = []schedule.Fault{{AtNs: 5e8, ForNs: 1e8, Kind: schedule.Pause, Nodes: []uint64{30}}, {AtNs: 1e9, ForNs: 1e9, Kind: schedule.Crash, Nodes: []uint64{64}}}
	})
	page, trace := filepath.Join(t.TempDir(), "why.html"), filepath.Join(t.TempDir(), "why.json")
	out, _ := runPlanted(t, "crowd", "explain", file, "--html", page, "--perfetto", trace)
	for _, want := range []string{"dial tcp 10.0.0.64:80: connect: connection refused", "  server30  server64\n", "s  .         !         crash of server64"} {
		if !strings.Contains(out, want) {
			t.Errorf("the explanation does not have %q", want)
		}
	}
	for _, name := range []string{page, trace} {
		if b, err := os.ReadFile(name); !strings.Contains(string(b), "server64") {
			t.Errorf("%s does not show the last machine: %v", name, err)
		}
	}
	if out, _ := runPlanted(t, "crowd", "sweep", "--seeds", "1..10", "--artefacts", t.TempDir()); !strings.Contains(out, "client has failed: dial tcp") {
		t.Error("no seed has a fault of the last machine")
	}
}
