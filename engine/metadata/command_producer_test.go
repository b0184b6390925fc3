package metadata_test

import (
	"bytes"
	"testing"

	"github.com/lockstep-log/lockstep/engine/metadata"
)

func TestEnableTransactions(t *testing.T) {
	c := clusterOf(t, []string{"a"})
	before := c.State
	b := metadata.AppendCommand(nil, metadata.EnableTransactions{})
	command, err := metadata.DecodeCommand(b)
	if err != nil || !bytes.Equal(b, []byte{1, 22}) {
		t.Fatalf("%x: %v", b, err)
	}
	for _, changed := range []bool{true, false} {
		version := c.Version()
		if got := c.do(command); got != (metadata.Done{Changed: changed}) || !c.HasTransactions() || (c.Version() > version) != changed {
			t.Errorf("%+v, enabled %t, version %d after %d", got, c.HasTransactions(), c.Version(), version)
		}
	}
	for _, one := range []struct {
		name    string
		state   *metadata.State
		version byte // the first release reads only version 1
		enabled bool
	}{
		{"before", before, 1, false},
		{"after", c.State, 2, true},
		{"for administrators", c.WithoutKeys(), 2, true},
	} {
		b := one.state.Append(nil)
		again, err := metadata.Decode(b)
		if err != nil || b[0] != one.version || again.HasTransactions() != one.enabled || again.Fingerprint() != one.state.Fingerprint() {
			t.Errorf("%s: %x, %v", one.name, b, err)
		}
	}
	if c.Fingerprint() == before.Fingerprint() {
		t.Error("the fingerprint does not show whether transactions are enabled")
	}
}
