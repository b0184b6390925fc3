package adapter_test

import (
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/adapter"
)

// getAs asks for a page under a host name, on a new connection.
func getAs(t *testing.T, address, host, page string) (int, string) {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+address+page, nil)
	if err != nil {
		t.Fatal(err)
	}
	r.Host, r.Close = host, true
	r.Header.Set("X-Forwarded-Host", "localhost") // a web page can set this header
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	body, _ := io.ReadAll(answer.Body)
	return answer.StatusCode, string(body)
}

func TestTheConsoleRefusesForeignNames(t *testing.T) {
	t.Parallel()
	all := configs(t, 1)
	all[0].AdminNames = []string{"Console.example.com"}
	formatAll(t, all)
	start(t, all)
	awaitReadiness(t, &all[0], 200, "ok\n")
	own, _ := os.Hostname()
	for host, allowed := range map[string]bool{
		"localhost": true, "LOCALHOST.:80": true, "app.localhost:1": true, "127.0.0.1:9": true, "[::1]:9": true, "[::1]": true, "10.1.2.3": true,
		own: true, "host.docker.internal:9201": true, "console.example.com:443": true,
		"foreign.example:9201": false, "localhost.foreign.example": false, "127.0.0.1.foreign.example": false, "notlocalhost": false, "x.console.example.com": false,
	} {
		for _, page := range []string{"/", "/overview", "/status"} {
			code, body := getAs(t, all[0].Admin, host, page)
			if allowed && code != 200 || !allowed && (code != 403 || !strings.Contains(body, `add the name to "adminNames"`)) {
				t.Errorf("%s%s: %d %.200s", host, page, code, body)
			}
		}
	}
	for _, page := range []string{"/healthz", "/readyz", "/metrics"} {
		if code, body := getAs(t, all[0].Admin, "foreign.example", page); code != 200 {
			t.Errorf("%s: %d %.200s", page, code, body)
		}
	}
	all[0].AdminNames = []string{"https://console.example.com"}
	if err := all[0].Validate(); !errors.Is(err, adapter.ErrInput) || !strings.Contains(err.Error(), "without http://") {
		t.Errorf("a URL as a name: %v", err)
	}
}

// TestProbesPassSlowClients opens more connections to the admin port than it keeps, and never finishes their requests.
func TestProbesPassSlowClients(t *testing.T) {
	t.Parallel()
	all := configs(t, 1)
	formatAll(t, all)
	start(t, all)
	var slow []net.Conn
	for range 100 {
		c, err := net.Dial("tcp", all[0].Admin)
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		_, _ = c.Write([]byte("GET /healthz HTTP/1.1\r\n"))
		slow = append(slow, c)
	}
	if code, body := getAs(t, all[0].Admin, "localhost", "/healthz"); code != 200 {
		t.Errorf("%d %s", code, body)
	}
	_ = slow[0].SetReadDeadline(time.Now().Add(5 * time.Second))
	if _, err := io.ReadAll(slow[0]); errors.Is(err, os.ErrDeadlineExceeded) {
		t.Error("the oldest connection stays open")
	}
}
