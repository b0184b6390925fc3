package adapter_test

import (
	"context"
	"errors"
	"net"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/adapter/secure"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// TestLoginsWithoutAController restarts a node while the others are down. Its users must still be
// able to log in, for example to find out what is wrong.
func TestLoginsWithoutAController(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	all := secured(t, 3)
	formatAll(t, all)
	nodes, _ := start(t, all)
	ctx := loggedIn(t, all)
	// The node writes its state, which contains the user, to the disk when it is stopped.
	if err := nodes[0].Stop(t.Context()); err != nil {
		t.Fatal(err)
	}
	nodes[1].Kill()
	nodes[2].Kill()
	start(t, all[:1])
	servers := []string{all[0].Listen}
	if !livetest.Eventually(func() bool { _, err := adapter.AnyStatus(ctx, servers); return err == nil }) {
		_, err := adapter.AnyStatus(ctx, servers)
		t.Errorf("nobody can log in: %v", err)
	}
	bad := adapter.WithLogin(t.Context(), adapter.Login{User: "admin", Password: "a-Wrong-one"})
	if _, err := adapter.AnyStatus(bad, servers); err == nil {
		t.Error("a wrong password was accepted")
	}
}

// TestNodesSendTheirSecretEncrypted breaks off each TLS handshake of a node, as an attacker in the
// network could. The node must not try again without TLS, because its requests contain the nodes'
// secret.
func TestNodesSendTheirSecretEncrypted(t *testing.T) {
	t.Parallel()
	all := secured(t, 2)
	certified(t, all)
	all[0].TLS.Clients = secure.Accept
	l, err := net.Listen("tcp", all[1].Listen)
	if err != nil {
		t.Fatal(err)
	}
	const handshake = 0x16
	ended, tried := make(chan struct{}), false
	go func() {
		defer close(ended)
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			first := make([]byte, 1)
			if n, _ := c.Read(first); n == 1 {
				tried = true
				if first[0] != handshake {
					t.Errorf("the node has sent a plain request")
				}
			}
			_ = c.Close()
		}
	}()
	_ = adapter.Format(t.Context(), all[0], false) // the test does not need the result
	_ = l.Close()
	<-ended
	if !tried {
		t.Error("the node has not sent anything")
	}
}

// TestRulesThatAreNotKnownYet connects with a certificate to a node that has not received the cluster's
// access rules yet. The client must not get an authorization error, because clients give up after it.
func TestRulesThatAreNotKnownYet(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	all := secured(t, 3)
	_, f := certified(t, all)
	formatAll(t, all)
	start(t, all[:1])
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
	defer cancel()
	_, err := kadm.NewClient(kafkaClient(t, []string{all[0].Kafka}, kafkaTLS(t, f))).ListTopics(ctx, "own")
	if auth := new(kadm.AuthError); err == nil || errors.As(err, &auth) || errors.Is(err, kerr.TopicAuthorizationFailed) {
		t.Errorf("the node has answered without knowing the rules: %v", err)
	}
}
