package adapter_test

import (
	"errors"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/access"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// TestALoginEndsWithItsPassword checks that clients which are connected already can neither read nor write once
// their user is removed or has another password, and that changes of other users do not disturb them.
func TestALoginEndsWithItsPassword(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]metadata.Command{
		"removed": metadata.AlterUser{Name: "alice", Remove: []access.Mechanism{access.SHA256}},
		"changed": adapter.NewPassword("alice", "another-Password"),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			checkLoginEnds(t, change)
		})
	}
}

func checkLoginEnds(t *testing.T, change metadata.Command) {
	t.Helper()
	const password = "alices-Password"
	all, root, _ := prepared(t, 1)
	servers := []string{all[0].Listen}
	admin, err := adapter.NewAdmin(root, servers)
	if err != nil {
		t.Fatal(err)
	}
	ctx := adapter.WithLogin(t.Context(), adapter.Login{User: "alice", Password: password})
	own, err := adapter.Connect(ctx, servers, adapter.ClientConfig())
	if err != nil {
		t.Fatal(err)
	}
	defer own.Close()
	writes := func(timeout time.Duration) bool {
		r, err := own.ProduceOnce(ctx, "own", 0, batchOf("x"), timeout)
		return err == nil && r.Err == engine.None
	}
	withSCRAM := kgo.SASL(scram.Auth{User: "alice", Pass: password}.AsSha256Mechanism())
	clients := map[string]*kgo.Client{
		"PLAIN": as(t, all[0], "alice", password),
		"SCRAM": kafkaClient(t, []string{all[0].Kafka}, withSCRAM),
	}
	for _, command := range []metadata.Command{adapter.NewPassword("bob", "bobs-Password"), change} {
		if !writes(time.Minute) {
			t.Fatal("Lockstep's client cannot write with a valid login")
		}
		for mechanism, c := range clients {
			if _, err := kadm.NewClient(c).ListEndOffsets(ctx, "own"); err != nil {
				t.Fatalf("%s, with a valid login: %v", mechanism, err)
			}
		}
		if _, err := admin.Do(root, command); err != nil {
			t.Fatal(err)
		}
	}
	if writes(time.Second) {
		t.Error("Lockstep's client still writes")
	}
	for mechanism, c := range clients {
		answered := false
		if !livetest.Eventually(func() bool {
			err := c.Ping(ctx)
			answered = err == nil
			return answered || errors.Is(err, kerr.SaslAuthenticationFailed)
		}) || answered {
			t.Errorf("%s: the node does not refuse the client", mechanism)
		}
	}
}
