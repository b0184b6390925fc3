package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strconv"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/examples/kv/store"
)

// asKV is an environment variable. If it is set, the test binary runs as the program itself.
const asKV = "KV_MAIN"

func TestMain(m *testing.M) {
	if os.Getenv(asKV) != "" {
		main()
		return
	}
	m.Run()
}

// process runs one node as a process. The function `kill` ends it with SIGKILL.
func process(t *testing.T, dir string, port, node int) (kill func()) {
	t.Helper()
	c := exec.Command(os.Args[0], "serve", "-dir", dir, "-port", strconv.Itoa(port), "-node", strconv.Itoa(node))
	c.Env = append(os.Environ(), asKV+"=yes")
	c.Stderr = os.Stderr
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	kill = func() {
		_ = c.Process.Kill() // the process may have ended already
		_ = c.Wait()         // Wait returns an error because the process was killed
	}
	t.Cleanup(kill)
	return kill
}

// writer puts one key after another until the channel `stop` is closed. After each acknowledged
// request it sends on the channel `done`. It returns the acknowledged requests, and the number of
// requests with an unknown outcome.
func writer(ctx context.Context, id int, servers []string, done chan<- struct{}, stop <-chan struct{}) (acknowledged []store.Request, unknown int) {
	for i := 0; ; i++ {
		select {
		case <-stop:
			return acknowledged, unknown
		default:
		}
		put := store.Request{Op: store.Put, Key: fmt.Sprintf("key-%d-%d", id, i), Value: fmt.Sprint("value ", i)}
		if _, err := ask(ctx, servers, put); err != nil {
			unknown++
			continue
		}
		acknowledged = append(acknowledged, put)
		select {
		case done <- struct{}{}:
		case <-stop:
		}
	}
}

// TestKillingNodesLosesNothing checks that no acknowledged write is lost if each of three processes
// is killed in turn while clients write.
func TestKillingNodesLosesNothing(t *testing.T) {
	if testing.Short() {
		t.Skip("starts and kills processes")
	}
	dir := t.TempDir()
	port := livetest.Port(t, 103) // the ports for clients are 100 higher
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	// serve creates the cluster and returns at once, because the context has ended.
	if err := serve(ended, config{dir, port, 0}, io.Discard); err != nil {
		t.Fatal(err)
	}
	var kill [3]func()
	var servers []string
	for i := range kill {
		kill[i] = process(t, dir, port, i+1)
		servers = append(servers, apiAddress(fmt.Sprintf("127.0.0.1:%d", port+i)))
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	done, stop, results := make(chan struct{}), make(chan struct{}), make(chan []store.Request)
	for id := range 4 {
		go func() {
			acknowledged, unknown := writer(ctx, id, servers, done, stop)
			t.Logf("writer %d: %d puts were acknowledged, of %d nobody knows", id, len(acknowledged), unknown)
			results <- acknowledged
		}()
	}
	progress := func() {
		for range 300 {
			select {
			case <-done:
			case <-ctx.Done():
				t.Fatal("the cluster does not go on")
			}
		}
	}
	for i := range kill {
		progress()
		kill[i]()
		progress()
		kill[i] = process(t, dir, port, i+1)
	}
	progress()
	close(stop)
	for range 4 {
		acknowledged := <-results
		if len(acknowledged) < 100 {
			t.Errorf("only %d puts were acknowledged", len(acknowledged))
		}
		for _, put := range acknowledged {
			got, err := ask(ctx, servers, store.Request{Op: store.Get, Key: put.Key})
			if err != nil || got != put.Value {
				t.Fatalf("%v was acknowledged, and the key has %q (%v)", put, got, err)
			}
		}
	}
}
