package metadata_test

import (
	"bytes"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/quota"
)

var (
	alice   = quota.Entity{PerUser: true, User: "alice"}
	clients = quota.Entity{PerClient: true}
)

// limited returns a state with quotas.
func limited(t testing.TB) *metadata.State {
	c := clusterOf(t, []string{"a"})
	c.do(metadata.AlterQuota{Entity: clients, Set: []metadata.Limit{{quota.ProducedBytes, 1000}, {quota.RequestTime, 12_500}}})
	c.do(metadata.AlterQuota{Entity: alice, Set: []metadata.Limit{{quota.FetchedBytes, 5000}}})
	return c.State
}

func TestQuotas(t *testing.T) {
	c := clusterOf(t, []string{"a"})
	for _, step := range []struct {
		command metadata.AlterQuota
		changed bool
		want    [quota.Kinds]int64
	}{
		{metadata.AlterQuota{Entity: alice, Set: []metadata.Limit{{quota.ProducedBytes, 1000}}}, true, [quota.Kinds]int64{1000}},
		{metadata.AlterQuota{Entity: alice, Set: []metadata.Limit{{quota.ProducedBytes, 1000}}}, false, [quota.Kinds]int64{1000}},
		{metadata.AlterQuota{Entity: alice, Set: []metadata.Limit{{quota.FetchedBytes, 5}}, Remove: []quota.Kind{quota.ProducedBytes}}, true, [quota.Kinds]int64{0, 5}},
		{metadata.AlterQuota{Entity: alice, Remove: []quota.Kind{quota.FetchedBytes, quota.RequestTime}}, true, [quota.Kinds]int64{}},
		{metadata.AlterQuota{Entity: alice, Remove: []quota.Kind{quota.FetchedBytes}}, false, [quota.Kinds]int64{}},
	} {
		if got := c.do(step.command); got != (metadata.Done{Changed: step.changed}) {
			t.Errorf("%+v: %+v", step.command, got)
		}
		if got := c.Quotas().Find(alice).Limits; got != step.want {
			t.Errorf("%+v left %v, want %v", step.command, got, step.want)
		}
	}
	if n := len(c.Quotas().All()); n != 0 {
		t.Errorf("%d quotas without limits are left", n)
	}
	for _, bad := range []metadata.AlterQuota{
		{},
		{Entity: quota.Entity{User: "alice", PerClient: true}},
		{Entity: quota.Entity{PerUser: true, User: strings.Repeat("a", 256)}},
		{Entity: alice, Set: []metadata.Limit{{quota.ProducedBytes, 0}}},
		{Entity: alice, Set: []metadata.Limit{{quota.Kinds, 1}}},
		{Entity: alice, Remove: []quota.Kind{quota.Kinds}},
	} {
		if _, _, err := c.Do(c.Version()+1, bad); err == nil {
			t.Errorf("%+v was accepted", bad)
		}
	}
}

// TestQuotasAreEncoded checks that a state with quotas has the same encoding after it was decoded.
// If the encoded bytes are damaged, Decode must refuse them or return a state that encodes to
// exactly these bytes.
func TestQuotasAreEncoded(t *testing.T) {
	s := limited(t)
	b := s.Append(nil)
	again, err := metadata.Decode(b)
	if err != nil || !bytes.Equal(again.Append(nil), b) || again.Quotas().Find(clients) != s.Quotas().Find(clients) || len(again.Quotas().All()) != 2 {
		t.Fatalf("the state came back differently: %v", err)
	}
	for i := 1; i < len(b); i++ {
		for _, flip := range []byte{1, 2, 4, 0x80} {
			b[i] ^= flip
			if again, err := metadata.Decode(b); err == nil && !bytes.Equal(again.Append(nil), b) {
				t.Errorf("byte %d with %x flipped: accepted, and encoded otherwise", i, flip)
			}
			b[i] ^= flip
		}
	}
}
