package metadata

import (
	"encoding/binary"
	"slices"

	"github.com/lockstep-log/lockstep/engine/access"
)

// sectionsVersion is the version of an encoded state that ends with sections. A state without
// sections has the version stateVersion. The first release can read a state without sections,
// unless a topic stores consumer groups or has a setting that was added after the first release.
const sectionsVersion = 2

// section is a part of the state that was added after the first release. It is encoded only if it is not
// empty.
type section struct {
	key    uint64 // must never change
	empty  func(s *State) bool
	append func(s *State, dst []byte) []byte
	read   func(d *decoder)
}

// allSections has all sections, ordered by key. To add a part of the state, append it here.
func allSections() []section {
	return []section{
		{1, func(s *State) bool { return len(s.users.All()) == 0 }, appendUsers, (*decoder).users},
		{2, func(s *State) bool { return len(s.rules.All()) == 0 }, func(s *State, dst []byte) []byte { return appendRules(dst, s.rules.All()) }, (*decoder).allRules},
		{3, func(s *State) bool { return len(s.quotas.All()) == 0 }, appendQuotas, (*decoder).allQuotas},
		{4, func(s *State) bool { return !s.HasGiven() }, appendAllGiven, (*decoder).allGiven},
		{5, func(s *State) bool { return !s.transactions }, func(_ *State, dst []byte) []byte { return dst }, func(d *decoder) { d.t.transactions = true }},
	}
}

// sectionCount returns the number of sections that are not empty.
func (s *State) sectionCount() (n int) {
	for _, one := range allSections() {
		if !one.empty(s) {
			n++
		}
	}
	return n
}

func (s *State) appendSections(dst []byte) []byte {
	dst = binary.AppendUvarint(dst, uint64(s.sectionCount()))
	for _, one := range allSections() {
		if !one.empty(s) {
			dst = binary.AppendUvarint(dst, one.key)
			start := len(dst)
			dst = one.append(s, dst)
			dst = slices.Insert(dst, start, binary.AppendUvarint(nil, uint64(len(dst)-start))...)
		}
	}
	return dst
}

func (d *decoder) sections() {
	count, last := d.Count(len(d.B)), uint64(0)
	d.need(count > 0, "the state has no sections")
	for range count {
		key := d.Uvarint()
		size := d.Count(len(d.B))
		d.need(key > last, "section %d follows %d", key, last)
		if d.Bad {
			return
		}
		last = key
		rest := d.B[size:]
		d.B = d.B[:size]
		if d.section(key); d.Bad {
			return
		}
		d.need(len(d.B) == 0, "%d bytes follow section %d", len(d.B), key)
		d.B = rest
	}
}

func (d *decoder) section(key uint64) {
	for _, one := range allSections() {
		if one.key == key {
			one.read(d)
			d.need(!one.empty(&d.t.State), "section %d is empty", key)
			return
		}
	}
	d.newer = true
	d.need(false, "section %d is not known", key)
}

func appendUsers(s *State, dst []byte) []byte {
	all := s.users.All()
	dst = binary.AppendUvarint(dst, uint64(len(all)))
	for _, u := range all {
		dst = binary.AppendUvarint(appendText(dst, u.Name), uint64(len(u.Credentials)))
		for i := range u.Credentials {
			dst = appendCredential(dst, &u.Credentials[i])
		}
	}
	return dst
}

func (d *decoder) users() {
	last := ""
	all := list(&d.reader, MaxUsers, func() *access.User {
		u := &access.User{Name: d.Text(MaxUserName), Credentials: list(&d.reader, maxList, d.credential)}
		d.must(checkUser(u))
		d.need(u.Name > last && len(u.Credentials) > 0, "user %s is out of order or has no credentials", u.Name)
		last = u.Name
		return u
	})
	d.t.State.users = access.NewUsers(all)
}

func (d *decoder) allRules() {
	all := d.rules(MaxRules)
	for i := range all {
		if bad := all[i].Check(); bad != "" {
			d.need(false, "%s", bad)
		}
		d.need(i == 0 || all[i-1].Compare(all[i]) < 0, "rules out of order")
	}
	if !d.Bad {
		d.t.State.rules = access.Rules{}.Add(all)
	}
}

// WithoutKeys returns a copy of the state that administrators may see. In the copy, the salts and keys
// of all users are zero.
func (s *State) WithoutKeys() *State {
	next := *s
	users := make([]*access.User, 0, len(s.users.All()))
	for _, u := range s.users.All() {
		shown := &access.User{Name: u.Name}
		for _, c := range u.Credentials {
			c.Salt, c.StoredKey, c.ServerKey = make(access.Secret, 1), make(access.Secret, len(c.StoredKey)), make(access.Secret, len(c.ServerKey))
			shown.Credentials = append(shown.Credentials, c)
		}
		users = append(users, shown)
	}
	next.users = access.NewUsers(users)
	return &next
}
