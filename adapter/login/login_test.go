package login

import (
	"context"
	"crypto/hmac"
	"crypto/subtle"
	"encoding/base64"
	"errors"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/lockstep-log/lockstep/engine/access"
)

func userOf(name, password string, m access.Mechanism) *access.User {
	salt := []byte("salt of " + name)
	return &access.User{Name: name, Credentials: []access.Credential{access.NewCredential(m, 4096, salt, access.Salted(m, password, salt, 4096))}}
}

// TestExample compares the messages of a SCRAM login with the example in RFC 7677, section 3.
func TestExample(t *testing.T) {
	salt, _ := base64.StdEncoding.DecodeString("W22ZaJ0SNY7soEsUEjb6gQ==")
	c := access.NewCredential(access.SHA256, 4096, salt, access.Salted(access.SHA256, "pencil", salt, 4096))
	x, err := begin("n,,n=user,r=rOprNGfwEbeRWgbNEkqO", "%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0")
	if err != nil || x.user != "user" {
		t.Fatalf("%+v, %v", x, err)
	}
	if got := x.challenge(&c); got != "r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096" {
		t.Errorf("the challenge is %s", got)
	}
	answer, right := x.finish("c=biws,r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=", &c)
	if !right || answer != "v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=" {
		t.Errorf("the last message is %s, %v", answer, right)
	}
}

// client logs in with the SCRAM client of the library franz-go.
func client(t *testing.T, c *Checker, user, password string) (*Attempt, error) {
	t.Helper()
	session, message, err := scram.Auth{User: user, Pass: password}.AsSha256Mechanism().Authenticate(t.Context(), "")
	if err != nil {
		t.Fatal(err)
	}
	a := c.Begin("scram-sha-256")
	for {
		answer, err := a.Step(t.Context(), message)
		if err != nil {
			return a, err
		}
		done, next, err := session.Challenge(answer)
		if err != nil {
			t.Fatal(err)
		}
		if done {
			return a, nil
		}
		message = next
	}
}

func TestLogins(t *testing.T) {
	t.Parallel()
	users := access.Users{}.With(userOf("a,b=c", "secret", access.SHA256)).With(userOf("strong", "secret", access.SHA512))
	c := New(func(context.Context, bool) (access.Users, error) { return users, nil })
	for _, test := range []struct {
		user, password string
		want           error
	}{{"a,b=c", "secret", nil}, {"a,b=c", "wrong", ErrRefused}, {"nobody", "secret", ErrRefused}, {"strong", "secret", ErrRefused}} {
		if a, err := client(t, c, test.user, test.password); !errors.Is(err, test.want) || (err == nil) != a.Done || a.User != test.user {
			t.Errorf("%s with %s: %+v, %v", test.user, test.password, a, err)
		}
	}
	for message, want := range map[string]error{
		"\x00strong\x00secret": nil, "strong\x00strong\x00secret": nil, "admin\x00strong\x00secret": ErrRefused, "\x00strong\x00": ErrRefused,
		"\x00strong": ErrRefused, "": ErrRefused, "\x00strong\x00secret\x00": ErrRefused, "\x00\x00": ErrRefused,
	} {
		if _, err := c.Begin("plain").Step(t.Context(), []byte(message)); !errors.Is(err, want) {
			t.Errorf("PLAIN with %q: %v", message, err)
		}
	}
	if c.Begin("GSSAPI") != nil {
		t.Error("an unknown mechanism was accepted")
	}
}

// TestRepeatedNonce checks that a client can log in even if it sends its own nonce twice, as
// librdkafka did before version 2.10.
func TestRepeatedNonce(t *testing.T) {
	c := userOf("u", "pw", access.SHA512).Credentials[0]
	x, err := begin("n,,n=u,r=mine", "yours")
	if err != nil {
		t.Fatal(err)
	}
	x.challenge(&c)
	for nonce, want := range map[string]bool{"mineyours": true, "minemineyours": true, "yours": false, "mineother": false} {
		end := "c=biws,r=" + nonce
		if _, right := x.finish(end+",p="+proofOf(x, end, "pw", &c), &c); right != want {
			t.Errorf("nonce %s: %v", nonce, right)
		}
	}
}

// proofOf returns the text with which a client proves in its last SCRAM message that it knows the
// password.
func proofOf(x *exchange, end, password string, c *access.Credential) string {
	salted := access.Salted(c.Mechanism, password, c.Salt, c.Iterations)
	mac := func(key []byte, text string) []byte {
		h := hmac.New(c.Mechanism.New(), key)
		h.Write([]byte(text))
		return h.Sum(nil)
	}
	proof := mac(salted, "Client Key")
	subtle.XORBytes(proof, proof, mac(c.StoredKey, x.first+","+x.answer+","+end))
	return base64.StdEncoding.EncodeToString(proof)
}

func TestMalformedMessages(t *testing.T) {
	for _, message := range []string{"", "n", "n,", "n,,", "n,,n=u", "n,,n=u,r=", "n,,r=x,n=u", "p=tls-unique,,n=u,r=x", "n,b=c,n=u,r=x", "n,,n=,r=x", "n,,n=a=b,r=x", "n,,m=e,n=u,r=x"} {
		if x, err := begin(message, "n"); err == nil {
			t.Errorf("%q was accepted: %+v", message, x)
		}
	}
	c := userOf("u", "pw", access.SHA256).Credentials[0]
	x, err := begin("n,,n=u,r=x,extension=1", "y")
	if err != nil {
		t.Fatal(err)
	}
	x.challenge(&c)
	for _, message := range []string{"", "c=biws", "c=biws,r=xy", "c=biws,r=xy,p=", "c=biws,r=xy,p=!", "c=eSws,r=xy,p=AAAA", "r=xy,c=biws,p=AAAA", strings.Repeat(",", 100)} {
		if _, right := x.finish(message, &c); right {
			t.Errorf("%q was accepted", message)
		}
	}
}

// TestChangedPassword checks that a password that was accepted before is refused once the user has
// another one.
func TestChangedPassword(t *testing.T) {
	old, changed := access.Users{}.With(userOf("u", "old", access.SHA512)), access.Users{}.With(userOf("u", "new", access.SHA512))
	known, newest := old, old
	c := New(func(_ context.Context, latest bool) (access.Users, error) {
		if latest {
			known = newest
		}
		return known, nil
	})
	check := func(password string, want error) {
		t.Helper()
		if _, err := c.Check(t.Context(), "u", password); !errors.Is(err, want) {
			t.Errorf("%s: %v, want %v", password, err, want)
		}
	}
	check("old", nil)
	check("old", nil)
	newest = changed // the controller already knows the new password, but this node does not
	check("new", nil)
	check("old", ErrRefused)
	newest = access.Users{}
	known = newest
	check("new", ErrRefused)
}
