package main

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep"
	"github.com/lockstep-log/lockstep/internal/freeport"
	"github.com/lockstep-log/lockstep/simtest"
)

// TestStore simulates clients of the HTTP server on each machine, which write and read a key of their own.
func TestStore(t *testing.T) {
	simtest.Replicated(t, newStore, func(run *simtest.Run[*Store, Put, string]) {
		written := map[string]int{} // the last acknowledged value of each key
		run.Program(func(ctx context.Context, node *lockstep.Node[*Store, Put, string]) {
			handler, key := serve(node), fmt.Sprintf("/%d", len(written))
			written[key] = 0
			for i := 1; ctx.Err() == nil; i++ {
				limited, cancel := context.WithTimeout(ctx, time.Second)
				w := httptest.NewRecorder()
				handler(w, httptest.NewRequest(http.MethodPut, key+"?value="+fmt.Sprint(i), nil).WithContext(limited))
				if w.Code == http.StatusOK {
					written[key] = i
				}
				cancel()
				time.Sleep(50 * time.Millisecond)
			}
		})
		run.Finally(func(s *Store) error {
			for key, value := range written {
				if got, _ := strconv.Atoi(s.values[key]); got < value { // no value counts as 0
					return fmt.Errorf("%s has the value %d, although %d was acknowledged", key, got, value)
				}
			}
			return nil
		})
	})
}

// TestLive starts three nodes, and uses each by HTTP.
func TestLive(t *testing.T) {
	if testing.Short() {
		t.Skip("starts a cluster")
	}
	addresses, err := freeport.Addresses(3)
	if err != nil {
		t.Fatal(err)
	}
	var servers []*httptest.Server
	for _, config := range lockstep.Local(t.TempDir(), 3) {
		config.Nodes, config.Admin = addresses, ""
		node, err := lockstep.Start(t.Context(), config, newStore)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = node.Stop(context.Background()) })
		servers = append(servers, httptest.NewServer(serve(node)))
		t.Cleanup(servers[len(servers)-1].Close)
	}
	ask := func(method string, server int, path string) string {
		r, err := http.NewRequestWithContext(t.Context(), method, servers[server].URL+path, nil)
		if err != nil {
			t.Fatal(err)
		}
		a, err := http.DefaultClient.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		defer a.Body.Close()
		var text strings.Builder
		_ = a.Write(&text)
		return strings.TrimSpace(text.String()[strings.LastIndex(text.String(), "\r\n\r\n"):])
	}
	ask(http.MethodPut, 0, "/color?value=green")
	if got := ask(http.MethodPut, 1, "/color?value=blue"); got != "green" {
		t.Errorf("the previous value is %q", got)
	}
	if got := ask(http.MethodGet, 2, "/color"); got != "blue" {
		t.Errorf("the value is %q", got)
	}
}

// TestTheDocumentationHasThisProgram checks that docs/replicate/embedding.md begins with this program, and that its other
// functions are those of the examples.
func TestTheDocumentationHasThisProgram(t *testing.T) {
	program, err := os.ReadFile("main.go")
	if err != nil {
		t.Fatal(err)
	}
	page, err := os.ReadFile("../../docs/replicate/embedding.md")
	if err != nil {
		t.Fatal(err)
	}
	test, err := os.ReadFile("../lock/lock_test.go")
	if err != nil {
		t.Fatal(err)
	}
	blocks := strings.Split(string(page), "```go\n")[1:]
	for i, block := range blocks {
		block, _, _ = strings.Cut(block, "```")
		if i == 0 && block != string(program) || i > 0 && strings.Contains(block, "func ") && !strings.Contains(string(test), block) {
			t.Errorf("docs/replicate/embedding.md shows a program that the examples do not have:\n%s", block)
		}
	}
	if lines := strings.Count(string(program), "\n"); lines > 50 {
		t.Errorf("the program has %d lines", lines)
	}
}
