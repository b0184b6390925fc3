package metadata

import (
	"encoding/binary"
	"slices"

	"github.com/lockstep-log/lockstep/engine/access"
)

// AlterUser sets and removes the credentials of a user. A user exists as long as it has at least
// one credential. Removing a credential that does not exist is not an error. The answer is of type
// Done.
type AlterUser struct {
	Name   string
	Set    []access.Credential // each replaces the user's credential for the same mechanism
	Remove []access.Mechanism
}

func (c AlterUser) kind() kind { return kindAlterUser }

func (c AlterUser) body(dst []byte) []byte {
	dst = binary.AppendUvarint(appendText(dst, c.Name), uint64(len(c.Set)))
	for i := range c.Set {
		dst = appendCredential(dst, &c.Set[i])
	}
	dst = binary.AppendUvarint(dst, uint64(len(c.Remove)))
	for _, m := range c.Remove {
		dst = append(dst, byte(m))
	}
	return dst
}

func appendCredential(dst []byte, c *access.Credential) []byte {
	dst = binary.AppendUvarint(append(dst, byte(c.Mechanism)), uint64(c.Iterations))
	for _, key := range []access.Secret{c.Salt, c.StoredKey, c.ServerKey} {
		dst = appendText(dst, string(key))
	}
	return dst
}

func readAlterUser(r *reader) Command {
	return AlterUser{
		Name:   r.Text(maxText),
		Set:    list(r, maxList, r.credential),
		Remove: list(r, maxList, func() access.Mechanism { return access.Mechanism(r.Byte()) }),
	}
}

func (r *reader) credential() access.Credential {
	secret := func() access.Secret { return access.Secret(r.Text(maxText)) }
	return access.Credential{
		Mechanism: access.Mechanism(r.Byte()), Iterations: int(r.UpTo(1 << 31)),
		Salt: secret(), StoredKey: secret(), ServerKey: secret(),
	}
}

func (c AlterUser) apply(t *transaction) (Answer, *Error) {
	user := access.User{Name: c.Name}
	was := t.users.Find(c.Name)
	if was != nil {
		user.Credentials = slices.DeleteFunc(slices.Clone(was.Credentials), func(old access.Credential) bool {
			return slices.Contains(c.Remove, old.Mechanism) || slices.ContainsFunc(c.Set, func(s access.Credential) bool { return s.Mechanism == old.Mechanism })
		})
	}
	user.Credentials = append(user.Credentials, c.Set...)
	slices.SortFunc(user.Credentials, func(a, b access.Credential) int { return int(a.Mechanism) - int(b.Mechanism) })
	if bad := checkUser(&user); bad != nil {
		return nil, bad
	}
	if was == nil && len(user.Credentials) > 0 && len(t.users.All()) >= MaxUsers {
		return nil, reject(PolicyViolation, "there are %d users, the largest number: remove one first", MaxUsers)
	}
	if was == nil && len(user.Credentials) == 0 || was != nil && slices.EqualFunc(was.Credentials, user.Credentials, func(a, b access.Credential) bool { return a.Equal(&b) }) {
		return Done{}, nil
	}
	t.users, t.changed = t.users.With(&user), true
	return Done{Changed: true}, nil
}

// checkUser checks the name and the credentials of a user. A user may have only one credential for
// each mechanism. The check for duplicates compares only neighbours, so the credentials must be
// ordered by mechanism.
func checkUser(u *access.User) *Error {
	if u.Name == "" || len(u.Name) > MaxUserName {
		return reject(UnacceptableCredential, "the name of a user has %d bytes: choose 1 to %d", len(u.Name), MaxUserName)
	}
	for i := range u.Credentials {
		c := &u.Credentials[i]
		if bad := c.Check(); bad != "" {
			return reject(UnacceptableCredential, "user %s: %s", u.Name, bad)
		}
		if i > 0 && u.Credentials[i-1].Mechanism >= c.Mechanism {
			return reject(DuplicateResource, "user %s: %v is named twice", u.Name, c.Mechanism)
		}
	}
	return nil
}

// CreateRules adds access rules. Rules that exist stay as they are. The answer is of type Done.
type CreateRules struct{ Rules []access.Rule }

func (c CreateRules) kind() kind { return kindCreateRules }

func (c CreateRules) body(dst []byte) []byte { return appendRules(dst, c.Rules) }

func appendRules(dst []byte, rules []access.Rule) []byte {
	dst = binary.AppendUvarint(dst, uint64(len(rules)))
	for _, r := range rules {
		dst = append(dst, byte(r.Type), byte(r.Pattern), byte(r.Operation), byte(r.Permission))
		dst = appendText(appendText(appendText(dst, r.Name), r.Principal), r.Host)
	}
	return dst
}

func (r *reader) rules(limit int) []access.Rule {
	return list(r, limit, func() access.Rule {
		one := access.Rule{
			Type: access.ResourceType(r.Byte()), Pattern: access.Pattern(r.Byte()), Operation: access.Operation(r.Byte()), Permission: access.Permission(r.Byte()),
		}
		one.Name, one.Principal, one.Host = r.Text(maxText), r.Text(maxText), r.Text(maxText)
		return one
	})
}

func readCreateRules(r *reader) Command { return CreateRules{r.rules(MaxRules)} }

func (c CreateRules) apply(t *transaction) (Answer, *Error) {
	for i := range c.Rules {
		if bad := c.Rules[i].Check(); bad != "" {
			return nil, reject(InvalidRequest, "%s", bad)
		}
	}
	next := t.rules.Add(c.Rules)
	if len(next.All()) > MaxRules {
		return nil, reject(PolicyViolation, "there would be %d access rules, more than %d: use prefixed rules, or delete some", len(next.All()), MaxRules)
	}
	return t.putRules(next), nil
}

// DeleteRules removes access rules. Removing a rule that does not exist is not an error. The answer
// is of type Done.
type DeleteRules struct{ Rules []access.Rule }

func (c DeleteRules) kind() kind { return kindDeleteRules }

func (c DeleteRules) body(dst []byte) []byte { return appendRules(dst, c.Rules) }

func readDeleteRules(r *reader) Command { return DeleteRules{r.rules(MaxRules)} }

func (c DeleteRules) apply(t *transaction) (Answer, *Error) {
	return t.putRules(t.rules.Remove(c.Rules)), nil
}

func (t *transaction) putRules(next access.Rules) Answer {
	// A command either only adds rules or only removes rules. So if there are as many rules as before
	// the command, it has changed nothing.
	if len(next.All()) == len(t.rules.All()) {
		return Done{}
	}
	t.rules, t.changed = next, true
	return Done{Changed: true}
}

// Users returns the users of the cluster.
func (s *State) Users() access.Users { return s.users }

// Rules returns the access rules of the cluster.
func (s *State) Rules() access.Rules { return s.rules }

// HasAccess reports whether the state has users, access rules or quotas.
func (s *State) HasAccess() bool {
	return len(s.users.All())+len(s.rules.All())+len(s.quotas.All()) > 0
}
