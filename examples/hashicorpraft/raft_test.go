package hashicorpraft

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/lockstep-log/lockstep/files"
	"github.com/lockstep-log/lockstep/simtest/programs"
)

// pipelining is an environment variable that leaves NetworkTransportConfig.MaxRPCsInFlight at its default.
const pipelining = "PIPELINING"

var names = []string{"a", "b", "c"}

// TestReplication checks that all servers have the same entries soon after the faults, and that none is missing that a
// client knows to be committed.
func TestReplication(t *testing.T) {
	programs.Run(t, func(w *programs.World) {
		w.Duration(3 * time.Second)
		w.Faults("full-disk", "slow-disk", "partition", "power-loss")
		servers, committed := map[string]*server{}, new(entries)
		for _, name := range names {
			servers[name] = &server{log: raft.NewInmemStore(), snapshots: raft.NewInmemSnapshotStore()}
			w.Machine(name, servers[name].run)
		}
		for i := range 5 {
			w.Client(fmt.Sprint("client", i), func(m *programs.Machine) error { return write(m, committed) })
		}
		w.Finally("all servers have the same entries", func(*programs.Machine) error {
			a := servers["a"].applied.all()
			for _, name := range names[1:] {
				if b := servers[name].applied.all(); !slices.Equal(a, b) {
					return fmt.Errorf("a has %d, and %s has %d", len(a), name, len(b))
				}
			}
			for _, e := range committed.all() {
				if !slices.Contains(a, e) {
					return fmt.Errorf("%q was committed, and is missing", e)
				}
			}
			return nil
		})
	})
}

// TestPipelining checks that the simulator finds the deadlock that the package's documentation describes.
func TestPipelining(t *testing.T) {
	c := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestReplication$", "sweep", "--seeds=1..2000", "--max-failures=1", "--artefacts="+t.TempDir())
	c.Env = append(os.Environ(), pipelining+"=yes")
	out, err := c.CombinedOutput()
	if err == nil || !strings.Contains(string(out), "all servers have the same entries") {
		t.Errorf("no seed finds a server that gets no more entries: %v\n%s", err, out)
	}
	t.Logf("%s", out)
}

// server is what remains of a server when it loses power, and what it has applied since.
type server struct {
	log       *raft.InmemStore
	snapshots *raft.InmemSnapshotStore
	applied   entries
}

// run is the program of a server.
func (s *server) run(m *programs.Machine) error {
	s.applied.clear()
	l, err := m.Listen("tcp", ":8300")
	if err != nil {
		return err
	}
	logger := hclog.New(&hclog.LoggerOptions{Output: log.Writer(), Level: hclog.Debug})
	network := &raft.NetworkTransportConfig{Stream: stream{l, m}, MaxPool: 3, Timeout: 2 * time.Second, Logger: logger, MaxRPCsInFlight: 1}
	if os.Getenv(pipelining) != "" {
		network.MaxRPCsInFlight = 0
	}
	transport := raft.NewNetworkTransportWithConfig(network)
	c := raft.DefaultConfig()
	c.LocalID, c.Logger = raft.ServerID(m.Name()), logger
	var all raft.Configuration
	for _, name := range names {
		all.Servers = append(all.Servers, raft.Server{ID: raft.ServerID(name), Address: raft.ServerAddress(name + ":8300")})
	}
	if err := raft.BootstrapCluster(c, s.log, s.log, s.snapshots, transport, all); err != nil && !errors.Is(err, raft.ErrCantBootstrap) {
		return err
	}
	r, err := raft.NewRaft(c, s, logStore{s.log, m.FS()}, s.log, s.snapshots, transport)
	if err != nil {
		return err
	}
	web, err := m.Listen("tcp", ":80")
	if err != nil {
		return err
	}
	return http.Serve(web, http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
		b, err := io.ReadAll(q.Body)
		if err == nil {
			err = r.Apply(b, time.Second).Error()
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
		}
	}))
}

// Apply implements raft.FSM.
func (s *server) Apply(l *raft.Log) any {
	s.applied.add(string(l.Data))
	return nil
}

// Snapshot implements raft.FSM. The runs are too short for snapshots.
func (s *server) Snapshot() (raft.FSMSnapshot, error) { return nil, errors.ErrUnsupported }

// Restore implements raft.FSM.
func (s *server) Restore(io.ReadCloser) error { return errors.ErrUnsupported }

// logStore keeps the log in memory that outlives a power loss. It also writes all entries to the disk of the machine,
// so that it is slow when the disk is, and returns an error when the disk is full.
type logStore struct {
	*raft.InmemStore
	disk files.FS
}

// StoreLogs implements raft.LogStore.
func (s logStore) StoreLogs(logs []*raft.Log) error {
	f, err := s.disk.OpenFile("log", os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }() // after Sync, nothing is left to write
	for _, l := range logs {
		if _, err := f.Write(l.Data); err != nil {
			return err
		}
	}
	if err := f.Sync(); err != nil {
		return err
	}
	return s.InmemStore.StoreLogs(logs)
}

// stream implements raft.StreamLayer.
type stream struct {
	net.Listener
	m *programs.Machine
}

func (s stream) Dial(to raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	return s.m.DialContext(ctx, "tcp", string(to))
}

// write is the program of a client. It asks one server after another until it finds the leader.
func write(m *programs.Machine, committed *entries) error {
	c := &http.Client{Transport: &http.Transport{DialContext: m.DialContext}, Timeout: time.Second}
	for n, at := 0, 0; m.Context().Err() == nil; time.Sleep(20 * time.Millisecond) {
		entry := fmt.Sprint(m.Name(), " ", n)
		r, err := c.Post("http://"+names[at], "text/plain", strings.NewReader(entry))
		if err == nil {
			_ = r.Body.Close()
		}
		if err != nil || r.StatusCode != http.StatusOK {
			at = (at + 1) % len(names)
			continue
		}
		committed.add(entry)
		n++
	}
	return nil
}

// entries is a list that several goroutines may use.
type entries struct {
	mu   sync.Mutex
	list []string
}

func (e *entries) add(one string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.list = append(e.list, one)
}

func (e *entries) clear() {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.list = nil
}

func (e *entries) all() []string {
	e.mu.Lock()
	defer e.mu.Unlock()
	return slices.Clone(e.list)
}
