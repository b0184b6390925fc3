package login

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/netip"
	"runtime"
	"sync"
	"time"

	"golang.org/x/text/unicode/norm"

	"github.com/lockstep-log/lockstep/engine/access"
)

var (
	// ErrRefused means that the user does not exist or that the password is wrong.
	ErrRefused = errors.New("unknown user or wrong password")
	// ErrUnavailable means that the node cannot check a password now. The client should try again.
	ErrUnavailable = errors.New("the node does not know any user of the cluster yet")
	// ErrNoUsers means that the node knows the state of the cluster, and that the cluster has no users
	// yet. It matches ErrUnavailable.
	ErrNoUsers = fmt.Errorf("%w", ErrUnavailable)
)

// FailureDelay is how long a client waits for the answer to a failed login.
const FailureDelay = 300 * time.Millisecond

// Users returns the users of the cluster. If newest is set, it first asks the controller for the newest
// state. If that fails, it returns the users that the node knows, or ErrUnavailable if it knows none
// yet. If the cluster has no users, it returns ErrNoUsers.
type Users func(ctx context.Context, newest bool) (access.Users, error)

// Checker checks passwords. Its methods may be called from any goroutine.
type Checker struct {
	users Users
	slots chan struct{} // limits how many passwords are hashed at once
	key   []byte

	mu       sync.Mutex
	accepted map[string]accepted // the key is the name of a user
}

// accepted describes the last password that was accepted for a user: the credential with which it
// was checked, and an HMAC of the password.
type accepted struct {
	credential *access.Credential
	sum        []byte
}

// New returns a Checker for the given users.
func New(users Users) *Checker {
	c := &Checker{users: users, slots: make(chan struct{}, max(1, runtime.GOMAXPROCS(0)/2)), key: make([]byte, 32), accepted: map[string]accepted{}}
	_, _ = rand.Read(c.key) // never fails
	return c
}

// Check returns a Grant if the password is that of the user. Otherwise the error matches ErrRefused or
// ErrUnavailable, or is that of ctx.
func (c *Checker) Check(ctx context.Context, user, password string) (Grant, error) {
	password = Normal(password)
	users, err := c.users(ctx, false)
	if err != nil {
		return Grant{}, err
	}
	credential := strongest(users, user)
	if c.remembers(user, password, credential) {
		return Grant{users.Stored(user), credential}, nil
	}
	right, err := c.verify(ctx, user, password, users)
	if !right && err == nil {
		if users, err = c.users(ctx, true); err == nil && strongest(users, user) != credential {
			right, err = c.verify(ctx, user, password, users)
		}
	}
	switch {
	case err != nil:
		return Grant{}, err
	case !right:
		return Grant{}, c.refuse(ctx)
	}
	return Grant{users.Stored(user), strongest(users, user)}, nil
}

// Current returns an error if the node does not know the access rules yet. It is called for clients
// with a certificate, which need no password.
func (c *Checker) Current(ctx context.Context) error {
	if _, err := c.users(ctx, false); !errors.Is(err, ErrNoUsers) {
		return err
	}
	return nil
}

// refuse returns ErrRefused after FailureDelay.
func (*Checker) refuse(ctx context.Context) error {
	select {
	case <-time.After(FailureDelay):
		return ErrRefused
	case <-ctx.Done():
		return ctx.Err()
	}
}

// strongest returns the user's credential for the strongest mechanism, or nil if there is no such
// user. Passwords are checked with this credential.
func strongest(users access.Users, name string) *access.Credential {
	u := users.Find(users.Stored(name))
	if u == nil {
		return nil
	}
	return &u.Credentials[len(u.Credentials)-1]
}

// verify reports whether a password is right. The number of passwords that are hashed at the same
// time is limited, so verify may have to wait.
func (c *Checker) verify(ctx context.Context, user, password string, users access.Users) (right bool, err error) {
	select {
	case c.slots <- struct{}{}:
		defer func() { <-c.slots }()
	case <-ctx.Done():
		return false, ctx.Err()
	}
	credential := strongest(users, user)
	if credential == nil {
		decoy := users.Decoy(user, access.SHA512)
		decoy.Verify(password)
		return false, nil
	}
	if !credential.Verify(password) {
		return false, nil
	}
	sum := c.sum(password)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.accepted[user] = accepted{credential, sum}
	return true, nil
}

func (c *Checker) sum(password string) []byte {
	h := hmac.New(sha256.New, c.key)
	_, _ = h.Write([]byte(password)) // a hash returns no errors
	return h.Sum(nil)
}

// remembers reports whether this password is the last one that the checker has accepted for the
// user. It returns false if the user's credential has changed since then.
func (c *Checker) remembers(user, password string, credential *access.Credential) bool {
	c.mu.Lock()
	last, known := c.accepted[user]
	if known && last.credential != credential && (credential == nil || !last.credential.Equal(credential)) {
		delete(c.accepted, user)
		known = false
	}
	c.mu.Unlock()
	return known && hmac.Equal(last.sum, c.sum(password))
}

// Normal returns a password in the form in which it is hashed. Some letters have several encodings that
// look the same. Without this step, a right password that is typed on another keyboard may fail.
func Normal(password string) string { return norm.NFC.String(password) }

// Host returns an IP address in the form that access rules use: without a zone, and with 1.2.3.4
// instead of ::ffff:1.2.3.4. Other text is returned unchanged.
func Host(text string) string {
	address, err := netip.ParseAddr(text)
	if err != nil {
		return text
	}
	return address.Unmap().WithZone("").String()
}
