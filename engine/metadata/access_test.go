package metadata_test

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/engine/access"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// protected returns a state with users and access rules.
func protected(t testing.TB) *metadata.State {
	c := clusterOf(t, []string{"a"})
	c.do(metadata.AlterUser{Name: "bob", Set: []access.Credential{credential()}})
	c.do(metadata.AlterUser{Name: "alice", Set: []access.Credential{credential()}})
	c.do(metadata.CreateRules{Rules: []access.Rule{rule("t", access.Read), rule("a", access.Write)}})
	return c.State
}

func rule(topic string, op access.Operation) access.Rule {
	return access.Rule{Type: access.Topic, Pattern: access.Literal, Name: topic, Principal: "User:alice", Host: "*", Operation: op, Permission: access.Allow}
}

func TestUsers(t *testing.T) {
	c := clusterOf(t, []string{"a"})
	strong := access.NewCredential(access.SHA512, 5000, []byte("salt"), access.Salted(access.SHA512, "pw", []byte("salt"), 5000))
	for _, step := range []struct {
		command metadata.AlterUser
		changed bool
		left    int
	}{
		{metadata.AlterUser{Name: "a", Set: []access.Credential{strong, credential()}}, true, 2},
		{metadata.AlterUser{Name: "a", Set: []access.Credential{credential()}}, false, 2},
		{metadata.AlterUser{Name: "a", Remove: []access.Mechanism{access.SHA256}}, true, 1},
		{metadata.AlterUser{Name: "a", Remove: []access.Mechanism{access.SHA256}}, false, 1},
		{metadata.AlterUser{Name: "a", Remove: access.Mechanisms()}, true, 0},
		{metadata.AlterUser{Name: "nobody", Remove: access.Mechanisms()}, false, 0},
	} {
		if got := c.do(step.command); got != (metadata.Done{Changed: step.changed}) {
			t.Errorf("%+v: %+v", step.command, got)
		}
		left := 0
		if u := c.Users().Find("a"); u != nil {
			left = len(u.Credentials)
		}
		if left != step.left {
			t.Errorf("%+v left %d credentials, want %d", step.command, left, step.left)
		}
	}
	weak := credential()
	weak.Iterations = 100
	for _, bad := range []metadata.AlterUser{
		{Name: "", Set: []access.Credential{credential()}},
		{Name: strings.Repeat("a", metadata.MaxUserName+1), Set: []access.Credential{credential()}},
		{Name: "a", Set: []access.Credential{weak}},
		{Name: "a", Set: []access.Credential{credential(), credential()}},
		{Name: "a", Set: []access.Credential{{Mechanism: 7, Iterations: 4096}}},
	} {
		if _, _, err := c.Do(c.Version()+1, bad); err == nil {
			t.Errorf("%+v was accepted", bad)
		}
	}
}

// TestSections checks the encoding of users and access rules, which the first release does not
// know. They must be the same after decoding, and the first release must be able to read a state
// without them.
func TestSections(t *testing.T) {
	s := protected(t)
	b := s.Append(nil)
	again, err := metadata.Decode(b)
	if err != nil || !bytes.Equal(again.Append(nil), b) {
		t.Fatalf("the state came back differently: %v", err)
	}
	if u := again.Users().Find("bob"); u == nil || len(u.Credentials) != 1 || !u.Credentials[0].Equal(new(credential())) {
		t.Errorf("bob came back as %+v", u)
	}
	if got := again.Rules().All(); len(got) != 2 || got[0] != rule("a", access.Write) || got[1] != rule("t", access.Read) {
		t.Errorf("the rules came back as %+v", got)
	}
	for n := range b {
		if _, err := metadata.Decode(b[:n]); !errors.Is(err, metadata.ErrMalformed) {
			t.Errorf("cut to %d bytes of %d: %v", n, len(b), err)
		}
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
	// The last section of the encoded state has the rules. They are encoded as in a CreateRules
	// command, but without its version and kind. The two bytes before them are the key and the
	// length of the section. The test replaces the key by one that Decode does not know.
	rules := len(metadata.AppendCommand(nil, metadata.CreateRules{Rules: s.Rules().All()})) - 2
	b[len(b)-rules-2] = 99
	if _, err := metadata.Decode(b); !errors.Is(err, metadata.ErrVersion) {
		t.Errorf("an unknown section: %v", err)
	}
}

// TestSecretsAreNotPrinted checks that the keys of a user do not appear in the text of a command.
func TestSecretsAreNotPrinted(t *testing.T) {
	c := credential()
	c.Salt, c.StoredKey = access.Secret("pepper"), access.Secret("pepper")
	for _, format := range []string{"%v", "%+v", "%s", "%x", "%q"} {
		if text := fmt.Sprintf(format, metadata.AlterUser{Name: "a", Set: []access.Credential{c}}); strings.Contains(text, "pepper") || strings.Contains(text, "706570706572") || !strings.Contains(text, "(secret)") {
			t.Errorf("%s prints %s", format, text)
		}
	}
	if text := fmt.Sprintf("%#v", c); strings.Contains(text, "pepper") || strings.Contains(text, "0x70, 0x65") {
		t.Errorf("%%#v prints %s", text)
	}
}
