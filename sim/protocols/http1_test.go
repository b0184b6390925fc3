package protocols

import "testing"

const httpOK = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n"

var http1Dialogues = map[string][]write{
	"pipelining, and a body that looks like a request": {
		client("POST /orders/7 HTTP/1.1\r\ncontent-length: 18\r\n\r\n", "POST /orders/*"),
		client("GET / HTTP/1.1\r\n\r\nHEAD /cart HTTP/1.1\r\n\r\nDELETE /cart HTTP/1.1\n\nGET / HTTP/1.0\r\n\r\n", "HEAD /cart", "DELETE /cart", "GET /"),
		server(httpOK+"ok"+httpOK+"HTTP/1.1 204\r\n\r\nHTTP/1.0 200 OK\r\n\r\n", "=POST /orders/*", "=HEAD /cart", "=DELETE /cart", "=GET /"),
		server(httpOK),
	},
	"chunks, 100 and 408": {
		client("PUT /files/a.txt HTTP/1.1\r\nExpect: 100-continue\r\nTransfer-Encoding: gzip, Chunked\r\n\r\n", "PUT /files/*"),
		server("HTTP/1.1 100 Continue\r\n\r\n", "HTTP 100"),
		client("a;x=y\r\n0123456789\r\n0\r\nSum: 1\r\n\r\nGET /watch HTTP/1.1\r\n\r\n", "GET /watch"),
		server(httpOK+"okHTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1\r\na\r\n", "=PUT /files/*", "=GET /watch"),
		server("1\r\nb\r\n", "=GET /watch (more)"),
		server("0\r\n\r\nHTTP/1.1 408 Request Timeout\r\n\r\n", "HTTP 408"),
	},
	"WebSocket": {
		client("GET /chat HTTP/1.1\r\nUpgrade: websocket\r\n\r\n", "GET /chat"),
		server("HTTP/1.1 101 Switching Protocols\r\n\r\n\x81\x00", "=GET /chat", "?"),
		client("\x81\x00", "?"),
	},
	"tunnel": {
		client("CONNECT db:443 HTTP/1.1\r\n\r\n", "CONNECT"),
		server("HTTP/1.1 200 OK\r\n\r\n", "=CONNECT"),
		client("GET / HTTP/1.1\r\n\r\n", "?"),
	},
}

func TestHTTP1(t *testing.T) { checkDialogues(t, http1Dialogues) }

func TestPathsHoldNoValues(t *testing.T) {
	for target, want := range map[string]string{
		"/charge?card=4242":             "/charge",
		"/orders/17/parcels/":           "/orders/*/parcels",
		"/orders/buyer-1-7/pay":         "/orders/*/pay",
		"/api/v1/widgets/blue":          "/api/v1/widgets/*",
		"/users/alice":                  "/users/*",
		"/users/alice@example.com/cart": "/users/*/cart",
		"/posts/my-first-post":          "/posts/*",
		"/posts/2024/05/hello":          "/posts/*",
		"/hello-world":                  "/*",
		"/aZbQxT":                       "/*",
		"/kv/some/deep/name":            "/kv/*",
		"/kv/v1":                        "/kv/*",
		"/v3/kv/put":                    "/v3/kv/put",
		"/raft/requestVote":             "/raft/requestVote",
		"/cart;jsessionid=abc":          "/cart",
		"/\x1b[2J/é":                    "/*",
		"http://me:secret@shop/cart":    "/cart",
	} {
		if got := requestName([]byte("GET"), []byte(target)); got != "GET "+want {
			t.Errorf("%q is named %q, want GET %s", target, got, want)
		}
	}
}
