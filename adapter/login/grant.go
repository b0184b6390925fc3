package login

import "github.com/lockstep-log/lockstep/engine/access"

// Grant is the result of a successful login. It is valid for as long as the user keeps the credential with which
// the password was checked. The zero Grant belongs to a client without a password, and is always valid.
type Grant struct {
	user       string // the name under which the user is stored
	credential *access.Credential
}

// Revoked reports whether the user has been removed or has got another password since the login. users must not
// be older than the login.
func (g Grant) Revoked(users access.Users) bool {
	if g.credential == nil {
		return false
	}
	u := users.Find(g.user)
	if u == nil {
		return true
	}
	now := u.Credential(g.credential.Mechanism)
	return now != g.credential && (now == nil || !now.Equal(g.credential))
}
