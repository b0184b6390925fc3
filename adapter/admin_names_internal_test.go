package adapter

import (
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
)

// TestWhereNamesAreChecked checks that an admin port which other machines reach, as in a container, answers to the
// names of services and proxies without a change of its configuration.
func TestWhereNamesAreChecked(t *testing.T) {
	for _, c := range []struct {
		ip     string
		config Config
		want   int
	}{
		{"127.0.0.1", Config{}, 403},
		{"::1", Config{}, 403},
		{"127.0.0.1", Config{KafkaAdvertised: "log1.example.com:9092"}, 200},
		{"::", Config{}, 200},
		{"10.0.0.1", Config{}, 200},
		{"::", Config{AdminNames: []string{"console.example.com"}}, 403},
	} {
		answer, at := httptest.NewRecorder(), &net.TCPAddr{IP: net.ParseIP(c.ip)}
		c.config.guardNames(at, func(http.ResponseWriter, *http.Request) {})(answer, httptest.NewRequest(http.MethodGet, "http://log1.example.com:9201/", nil))
		if answer.Code != c.want {
			t.Errorf("at %s, with the names %v: %d, want %d", c.ip, c.config.AdminNames, answer.Code, c.want)
		}
	}
}
