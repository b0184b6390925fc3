package login

import (
	"bytes"
	"context"
	"strings"

	"github.com/lockstep-log/lockstep/engine/access"
	"github.com/lockstep-log/lockstep/engine/varints"
)

// plain is the name of the mechanism that sends the password itself.
const plain = "PLAIN"

// Mechanisms returns the names of all mechanisms.
func Mechanisms() []string {
	names := []string{plain}
	for _, m := range access.Mechanisms() {
		names = append(names, m.String())
	}
	return names
}

// Attempt is a login that has begun.
type Attempt struct {
	checker    *Checker
	mechanism  access.Mechanism   // 0 means PLAIN
	exchange   *exchange          // nil until the first message of SCRAM
	known      *access.Credential // the user's credential at the first step; nil if there is no such user
	credential access.Credential  // used to check the client's proof; random if there is no such user

	// User is the name that the client has sent. Done is set once the client has proven that it is this
	// user.
	User string
	Done bool
	// Grant counts only once Done is set.
	Grant Grant
}

// Begin returns a new attempt, or nil if there is no such mechanism.
func (c *Checker) Begin(mechanism string) *Attempt {
	a := &Attempt{checker: c, mechanism: access.ParseMechanism(mechanism)}
	if a.mechanism == 0 && !strings.EqualFold(mechanism, plain) {
		return nil
	}
	return a
}

// Step handles a message of the client and returns the answer. The errors are those of Checker.Check.
func (a *Attempt) Step(ctx context.Context, message []byte) (answer []byte, err error) {
	switch {
	case a.mechanism == 0:
		return nil, a.plain(ctx, message)
	case a.exchange == nil:
		return a.first(ctx, message)
	default:
		return a.final(ctx, message)
	}
}

// plain handles the only message of PLAIN: an authorization identity, the name of the user and the
// password, separated by NUL bytes. The identity must be empty or equal to the name of the user.
func (a *Attempt) plain(ctx context.Context, message []byte) error {
	parts := bytes.Split(message, []byte{0})
	if len(parts) != 3 || len(parts[0]) > 0 && !bytes.Equal(parts[0], parts[1]) {
		return a.checker.refuse(ctx)
	}
	a.User = varints.UTF8(string(parts[1]))
	grant, err := a.checker.Check(ctx, a.User, string(parts[2]))
	a.Grant = grant
	a.Done = err == nil
	return err
}

// first handles the first message of SCRAM, which names the user. The answer has the salt.
func (a *Attempt) first(ctx context.Context, message []byte) ([]byte, error) {
	users, err := a.checker.users(ctx, false)
	if err != nil {
		return nil, err
	}
	x, err := begin(string(message), newNonce())
	if err != nil || x.identity != "" && x.identity != x.user {
		return nil, a.checker.refuse(ctx)
	}
	a.exchange, a.User = x, varints.UTF8(x.user)
	if a.known = find(users, a.User, a.mechanism); a.known != nil {
		a.credential = *a.known
		a.Grant = Grant{users.Stored(a.User), a.known}
	} else {
		a.credential = users.Decoy(a.User, a.mechanism)
	}
	return []byte(x.challenge(&a.credential)), nil
}

func find(users access.Users, name string, m access.Mechanism) *access.Credential {
	if u := users.Find(users.Stored(name)); u != nil {
		return u.Credential(m)
	}
	return nil
}

// final handles the last message of SCRAM, which proves that the client knows the password.
func (a *Attempt) final(ctx context.Context, message []byte) ([]byte, error) {
	if answer, right := a.exchange.finish(string(message), &a.credential); right && a.known != nil {
		a.Done = true
		return []byte(answer), nil
	}
	// Perhaps the user was added or has got another password, and this node did not know that yet. The
	// client must then begin again, with the new salt.
	users, err := a.checker.users(ctx, true)
	if err != nil {
		return nil, err
	}
	if now := find(users, a.User, a.mechanism); now != nil && (a.known == nil || !now.Equal(a.known)) {
		return nil, ErrUnavailable
	}
	return nil, a.checker.refuse(ctx)
}
