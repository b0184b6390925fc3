//go:build linux && (amd64 || arm64)

package linux

import (
	"fmt"
	"slices"

	"golang.org/x/sys/unix"
)

// User is whom a process runs as, or a file belongs to. The zero value is root.
type User struct {
	Name     string `json:",omitempty"`
	UID, GID uint32 `json:",omitempty"`
}

// ids has the real, the effective and the saved id of a user or of a group.
type ids [3]uint32

func sameIDs(id uint32) ids { return ids{id, id, id} }

func (i ids) effective() uint32 { return i[1] }

// unchanged is the argument that leaves an id as it is.
const unchanged = ^uint32(0)

// set changes the ids. Without privilege, they can only be exchanged for each other.
func (i *ids) set(to ids, privileged bool) unix.Errno {
	for k, id := range to {
		if id == unchanged {
			to[k] = i[k]
		} else if !privileged && !slices.Contains(i[:], id) {
			return unix.EPERM
		}
	}
	*i = to
	return 0
}

// credentials decide what a process may do with files. It has no capabilities unless it is root.
type credentials struct {
	user, group ids
	groups      []uint32 // the supplementary ones; never changed in place
	umask       uint32

	keepsCapabilities bool // when it ceases to be root, until it executes a program
}

func (c *credentials) isIn(group uint32) bool {
	return group == c.group.effective() || slices.Contains(c.groups, group)
}

func (c *credentials) isRoot() bool { return c.user.effective() == 0 }

// may checks an access, which has the bits R_OK, W_OK and X_OK.
func (c *credentials) may(e entry, access uint32) unix.Errno {
	if c.isRoot() && (access&unix.X_OK == 0 || e.isDirectory()) {
		return 0
	}
	s := e.stat()
	if c.isRoot() && s.Mode&0o111 != 0 {
		return 0
	}
	if e.isOfHost() {
		e.granted = e.special.host.granted
	}
	return c.allows(s.Mode, s.Uid, s.Gid, access&^e.granted)
}

// allows checks an access by the permissions and the owner alone.
func (c *credentials) allows(mode, user, group, access uint32) unix.Errno {
	switch {
	case user == c.user.effective():
		mode >>= 6
	case c.isIn(group):
		mode >>= 3
	}
	if mode&access != access {
		return unix.EACCES
	}
	return 0
}

// owns checks that the process may change the attributes of a file.
func (c *credentials) owns(e entry) unix.Errno {
	if c.isRoot() || e.stat().Uid == c.user.effective() {
		return 0
	}
	return unix.EPERM
}

// mayDisplace checks that the sticky bit of its directory lets the process remove or replace an entry.
func (p *Process) mayDisplace(e entry) unix.Errno {
	if !e.exists() || p.owns(e) == 0 {
		return 0
	}
	if dir := p.find(parentName(e.name)); dir.stat().Mode&unix.S_ISVTX != 0 {
		return p.owns(dir)
	}
	return 0
}

// maySignal reports whether the process may send a signal to another one.
func (c *credentials) maySignal(to *Process) bool {
	is := func(id uint32) bool { return id == to.user[0] || id == to.user[2] }
	return c.isRoot() || is(c.user[0]) || is(c.user.effective())
}

// passwd returns the files /etc/passwd and /etc/group.
func (u User) passwd() (users, groups string) {
	users, groups = "root:x:0:0:root:/root:/bin/sh\nnobody:x:65534:65534:nobody:/:/bin/false\n", "root:x:0:\nnogroup:x:65534:\n"
	if u.UID != 0 && u.UID != 65534 {
		users += fmt.Sprintf("%s:x:%d:%d::/home/%[1]s:/bin/sh\n", u.Name, u.UID, u.GID)
		groups += fmt.Sprintf("%s:x:%d:\n", u.Name, u.GID)
	}
	return users, groups
}

// idCalls has the numbers of the calls for the ids of users, or for those of groups.
type idCalls struct {
	get, getEffective, getAll, set, setTwo, setAll uintptr
}

func (calls idCalls) define(of func(*Process) *ids) {
	define(calls.get, func(p *Process, c *Call) { c.Return(int64(of(p)[0])) })
	define(calls.getEffective, func(p *Process, c *Call) { c.Return(int64(of(p).effective())) })
	define(calls.getAll, func(p *Process, c *Call) {
		for i, id := range of(p) {
			c.Put(c.Args[i], BytesOf(&id))
		}
		c.Return(0)
	})
	define(calls.set, func(p *Process, c *Call) {
		to := ids{unchanged, uint32(c.Args[0]), unchanged}
		if p.mayChangeIDs() {
			to = sameIDs(uint32(c.Args[0]))
		}
		c.Fail(of(p).set(to, p.mayChangeIDs()))
	})
	define(calls.setTwo, func(p *Process, c *Call) {
		to := ids{uint32(c.Args[0]), uint32(c.Args[1]), unchanged}
		if to[0] != unchanged {
			to[2] = to[1]
		}
		c.Fail(of(p).set(to, p.mayChangeIDs()))
	})
	define(calls.setAll, func(p *Process, c *Call) {
		c.Fail(of(p).set(ids{uint32(c.Args[0]), uint32(c.Args[1]), uint32(c.Args[2])}, p.mayChangeIDs()))
	})
}

func sysGetgroups(p *Process, c *Call) {
	if room := c.Int(0); room != 0 && room < len(p.groups) {
		c.Fail(unix.EINVAL)
		return
	} else if room != 0 {
		for i, id := range p.groups {
			c.Put(c.Args[1]+uint64(4*i), BytesOf(&id))
		}
	}
	c.Return(int64(len(p.groups)))
}

func sysSetgroups(p *Process, c *Call) {
	const mostGroups = 1 << 16
	switch {
	case p.program.Root == nil: // see constants
		c.Return(0)
		return
	case !p.mayChangeIDs():
		c.Fail(unix.EPERM)
		return
	case c.Args[0] > mostGroups:
		c.Fail(unix.EINVAL)
		return
	}
	groups := make([]uint32, c.Args[0])
	for i := range groups {
		if !p.task.Read(c.Args[1]+uint64(4*i), BytesOf(&groups[i])) {
			c.Fail(unix.EFAULT)
			return
		}
	}
	p.groups = groups
	c.Return(0)
}

func init() {
	idCalls{
		get: unix.SYS_GETUID, getEffective: unix.SYS_GETEUID, getAll: unix.SYS_GETRESUID,
		set: unix.SYS_SETUID, setTwo: unix.SYS_SETREUID, setAll: unix.SYS_SETRESUID,
	}.define(func(p *Process) *ids { return &p.user })
	idCalls{
		get: unix.SYS_GETGID, getEffective: unix.SYS_GETEGID, getAll: unix.SYS_GETRESGID,
		set: unix.SYS_SETGID, setTwo: unix.SYS_SETREGID, setAll: unix.SYS_SETRESGID,
	}.define(func(p *Process) *ids { return &p.credentials.group })
	define(unix.SYS_GETGROUPS, sysGetgroups)
	define(unix.SYS_SETGROUPS, sysSetgroups)
	define(unix.SYS_UMASK, func(p *Process, c *Call) {
		old := p.umask
		p.umask = uint32(c.Args[0]) & 0o777
		c.Return(int64(old))
	})
}
