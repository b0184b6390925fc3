package adapter

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"
)

// Parts of configurations. No test opens the addresses in them.
const (
	aNode       = "cluster: 1\nnode: 1\ndata: d\nfirstNodes: [1]\nnodes: [{id: 1, address: '127.0.0.1:1'}]\n"
	openPort    = "listen: ':1'\n"
	openKafka   = "kafka: ':2'\nkafkaAdvertised: 'h:2'\n"
	aListener   = "kafkaListeners:\n- name: a\n  listen: 'h:3'\n"
	noLogins    = "security: {authentication: none}\n"
	withLogins  = "security: {authentication: required, superUsers: [a], nodeSecret: s}\n"
	withKeys    = "tls:\n  certificate: c\n  key: k\n  authority: a\n"
	demandsKeys = withKeys + "  clientCertAuth: true\n"
)

func TestPortsBeyondLoopbackNeedProtectionOrAChoice(t *testing.T) {
	const everything = "could read and change everything"
	for _, c := range []struct{ text, refusal string }{
		{"", ""},
		{"listen: '[::1]:1'\nkafka: 'localhost:2'\nadmin: ':4'\n", ""},
		{"listen: '0.0.0.0:1'\n", `write "security: {authentication: none}"`},
		{"listen: '192.0.2.7:1'\n", everything},
		{"listen: 'log1.example.com:1'\n", everything},
		{openPort, everything},
		{openKafka, everything},
		{aListener, everything},
		{openPort + openKafka + aListener + noLogins, ""},
		{aListener + "  authentication: None\n", ""},
		{openPort + aListener + "  authentication: none\n", "listen: :1"},

		{openPort + openKafka + aListener + withKeys, ""},
		{openPort + withKeys + "  clients: accept\n", everything},
		{openPort + withKeys + "  clients: off\n", everything},
		{openPort + withKeys + "  peers: accept\n", "pose as a node"},
		{openPort + withKeys + "  clients: accept\n  peers: accept\n" + noLogins, ""},
		{openPort + demandsKeys + "  peers: off\n" + noLogins, "pose as a node"},
		{openKafka + "tls: {certificate: c, key: k, peers: off}\n", everything},
		{withKeys + aListener + "  tls: {clientCertAuth: false}\n", everything},
		{demandsKeys + noLogins + aListener + "  tls: {clients: off}\n", `give it "authentication: none"`},
		{demandsKeys + aListener + "  tls: {clients: off}\n  authentication: none\n", ""},

		{withLogins, ""},
		{openPort + withLogins, "in the clear"},
		{openKafka + withLogins, "in the clear"},
		{openPort + openKafka + withLogins + withKeys, ""},
		{openPort + openKafka + withLogins + "tls: {clients: off, peers: off}\n", ""},
		{withLogins + aListener + "  tls: {clients: off}\n", ""},
		{withLogins + aListener + "  tls: {certificate: c, key: k}\n", ""},
	} {
		_, err := ParseConfig([]byte(aNode + c.text))
		if (err == nil) != (c.refusal == "") || (err != nil && !strings.Contains(err.Error(), c.refusal)) {
			t.Errorf("%s\ngot %v, want %q", c.text, err, c.refusal)
		}
	}
}

func TestTheSecretOfTheNodesNeedsTLSOrAChoice(t *testing.T) {
	text := strings.Replace(aNode, "}]", "}, {id: 2, address: 'h:1'}]", 1) + withLogins + "tls: {clients: off"
	if _, err := ParseConfig([]byte(text + "}")); err == nil || !strings.Contains(err.Error(), "nodeSecret") {
		t.Errorf("without a choice: %v", err)
	}
	if _, err := ParseConfig([]byte(text + ", peers: off}")); err != nil {
		t.Error(err)
	}
}

func TestPortsAreCheckedWithoutValidate(t *testing.T) {
	// The port is invalid, so nothing is opened even if the check is missing.
	_, err := Start(Config{Data: t.TempDir(), Listen: ":-1"}, nil)
	if !errors.Is(err, ErrInput) || !strings.Contains(err.Error(), "can be reached from other machines") {
		t.Error(err)
	}
}

func TestTLSWithoutLoginsDemandsCertificates(t *testing.T) {
	const open = openPort + openKafka + aListener + withKeys
	for text, want := range map[string]bool{
		open: true, open + noLogins: false, open + withLogins: false, withKeys + "kafka: 'localhost:2'\n": false,
	} {
		c, err := ParseConfig([]byte(aNode + text))
		if err != nil {
			t.Fatal(err)
		}
		for _, e := range c.entrances() {
			if e.tls.demandsCertificates() != want {
				t.Errorf("%s\n%s demands certificates: %v", text, e.key, !want)
			}
		}
	}
}

func TestOtherMachinesSeeTheConsoleOnlyByChoice(t *testing.T) {
	const here, there = "127.0.0.1:4", "192.0.2.7:4"
	for _, one := range []struct {
		text, from, to, host string
		want                 int
	}{
		{"", there, there, there, 403},
		{withLogins, there, there, "localhost", 403},
		{demandsKeys + noLogins, there, there, there, 403},
		{"", here, there, there, 403},
		{"", here, here, here, 200},
		{"", here, here, "foreign.example", 403},
		{noLogins, there, there, "service.example", 200},
		{"openConsole: true", there, there, "service.example", 200},
	} {
		c, err := ParseConfig([]byte(aNode + "admin: ':4'\n" + one.text))
		if err != nil {
			t.Fatal(err)
		}
		to := net.TCPAddrFromAddrPort(netip.MustParseAddrPort(one.to))
		ctx := context.WithValue(t.Context(), http.LocalAddrContextKey, to)
		request := httptest.NewRequestWithContext(ctx, http.MethodGet, "http://"+one.host+"/", nil)
		request.RemoteAddr = one.from
		answer := httptest.NewRecorder()
		c.guardConsole(&net.TCPAddr{IP: net.IPv6zero}, func(http.ResponseWriter, *http.Request) {})(answer, request)
		if answer.Code != one.want {
			t.Errorf("%+v: status %d", one, answer.Code)
		}
	}
}
