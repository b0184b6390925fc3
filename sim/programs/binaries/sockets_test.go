//go:build linux && (amd64 || arm64)

package binaries

import (
	"errors"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/internal/shorttest"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/timeline"
)

const socketsProgram = "./testdata/sockets"

func TestSocketsBehaveAsOnLinux(t *testing.T) {
	shorttest.Skip(t)
	binary := filepath.Join(t.TempDir(), "sockets")
	if out, err := exec.Command("go", "build", "-o", binary, socketsProgram).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	for _, part := range []string{"compare", "nettest"} {
		t.Run(part, func(t *testing.T) {
			onLinux, err := exec.Command(binary, part).CombinedOutput()
			if err != nil {
				t.Fatalf("on Linux: %v\n%s", err, onLinux)
			}
			sameSocketLines(t, runProgram(t, socketsProgram, part), string(onLinux))
		})
	}
}

func sameSocketLines(t *testing.T, got, want string) {
	t.Helper()
	gotLines, wantLines := strings.Split(got, "\n"), strings.Split(want, "\n")
	if len(gotLines) != len(wantLines) {
		t.Fatalf("got:\n%s\nwant:\n%s", got, want)
	}
	for i, line := range gotLines {
		if line != wantLines[i] {
			t.Errorf("line %d is %q, want %q", i+1, line, wantLines[i])
		}
	}
}

func TestSocketsDoNotReachTheRealLoopback(t *testing.T) {
	l, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	sameSocketLines(t, runProgram(t, socketsProgram, "dial", l.Addr().String()), "dial: connection refused\n")
	if err := l.SetDeadline(time.Now().Add(100 * time.Millisecond)); err != nil {
		t.Fatal(err)
	}
	if _, err := l.Accept(); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("the real listener must get no connection, but Accept returned the error %v", err)
	}
}

func TestSocketsSeeTheirMachine(t *testing.T) {
	sameSocketLines(t, runProgram(t, socketsProgram, "machine"), `lo: up|loopback|running [127.0.0.1/8 ::1/128]
eth0: up|broadcast|running [10.0.1.1/16]
unknown name: true
127.0.0.1:80: 127.0.0.1
[::1]:80: ::1
10.0.1.1:80: 10.0.1.1
`)
}

func TestSocketsConnectMachines(t *testing.T) {
	r := simulate(t, cluster(program(t, socketsProgram, "serve"), program(t, socketsProgram, "ask", "server")), 1, time.Millisecond)
	if !r.Passed {
		t.Errorf("the run has failed: %+v", r.Violations)
	}
	sameSocketLines(t, printed(r, "client-1"), "tcp: 10.0.1.1\nudp: 10.0.1.1 <nil>\nits loopback: connection refused\n")
	var told []string
	for _, m := range r.Timeline {
		if m.Kind == timeline.MarkConnection {
			told = append(told, m.Text)
		}
	}
	if want := []string{"connects to server:80", "cannot connect to server:81: connection refused"}; !slices.Equal(told, want) {
		t.Errorf("the timeline has %q, want %q", told, want)
	}
}

func TestSocketsKeepTheirBytesOnALossyLink(t *testing.T) {
	c := cluster(program(t, socketsProgram, "serve"))
	c.Servers = append(c.Servers, Machine{Name: "other", Versions: []Program{program(t, socketsProgram, "echo", "server")}})
	loss := schedule.Fault{Kind: schedule.Degrade, ForNs: int64(time.Minute), Nodes: []uint64{1}, LatencyNs: 1e6, LossPPM: 100_000}
	for seed := range uint64(5) {
		r := simulate(t, c, seed, 5*time.Minute, loss)
		if !r.Passed {
			t.Errorf("seed %d has failed: %+v", seed, r.Violations)
		}
		sameSocketLines(t, printed(r, "other"), "all comes back: true\n")
		if again := simulate(t, c, seed, 5*time.Minute, loss); again.Hash != r.Hash {
			t.Errorf("seed %d does not repeat", seed)
		}
	}
}

func TestSocketOptionsDecideWhenAConnectionTimesOut(t *testing.T) {
	cut := schedule.Fault{Kind: schedule.ClientCut, Nodes: []uint64{1}, AtNs: int64(time.Second), ForNs: int64(6 * time.Minute)}
	for _, test := range []struct{ how, want string }{
		{"default", "2m30s connection timed out"},
		{"off", "5m0s i/o timeout"},
		{"short", "11s connection timed out"},
		{"timeout", "23s connection timed out"},
		{"short with timeout", "21s connection timed out"},
	} {
		r := simulate(t, cluster(program(t, socketsProgram, "serve"), program(t, socketsProgram, "patience", test.how)), 1, 7*time.Minute, cut)
		if got := printed(r, "client-1"); got != "after: "+test.want+"\n" {
			t.Errorf("%s: got %q, want %q", test.how, got, test.want)
		}
	}
}

func TestSocketOptionsWithoutEffectAreReported(t *testing.T) {
	var got []string
	for line := range strings.Lines(runProgram(t, socketsProgram, "options")) {
		what, _, _ := strings.Cut(line, "; the caller is main.options")
		got = append(got, strings.TrimPrefix(what, "the simulator ignores the socket option "))
	}
	if want := []string{"SO_RCVBUF", "TCP_QUICKACK"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
