//go:build linux && (amd64 || arm64)

package linux

import (
	"cmp"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/diskmodel"
)

// fileTimespec returns a time for stat. The files that a machine was given have none of their own.
func fileTimespec(t time.Time) unix.Timespec {
	t = cmp.Or(t, mountedTime)
	return unix.Timespec{Sec: t.Unix(), Nsec: int64(t.Nanosecond())}
}

// noteRead sets the atime of an entry by the rule of relatime: once after each change, and once a day.
func noteRead(m *Machine, e entry) {
	if !e.onDisk {
		return
	}
	now := m.fileTime()
	accessed, changed := e.inode.Times()
	if !accessed.After(changed) || !accessed.After(e.inode.Info().Stamp.Time) || now.Sub(accessed) >= 24*time.Hour {
		e.inode.SetTimes(now, changed)
	}
}

// noteAccess is called when a program has read from an open file or directory.
func noteAccess(m *Machine, d *description) {
	e := entryOf(d)
	if d.flags&unix.O_NOATIME == 0 {
		noteRead(m, e)
	}
	m.notify(e, unix.IN_ACCESS)
}

// noteWrite sets the mtime and the ctime after a write that the disk has not seen.
func noteWrite(m *Machine, inode diskmodel.Inode) {
	changeInode(m, inode, func(s *diskmodel.Stamp) { s.Time = m.fileTime() })
}

// changeInode changes the attributes of an inode, and sets its ctime.
func changeInode(m *Machine, inode diskmodel.Inode, change func(*diskmodel.Stamp)) {
	accessed, _ := inode.Times()
	inode.SetTimes(cmp.Or(accessed, mountedTime), m.fileTime())
	stamp := inode.Info().Stamp
	change(&stamp)
	inode.Restamp(stamp)
}

// wantedTime returns what an argument of utimensat asks for, which is zero if the time is to stay.
func wantedTime(m *Machine, t unix.Timespec) (_ time.Time, valid bool) {
	switch t.Nsec {
	case unix.UTIME_OMIT:
		return time.Time{}, true
	case unix.UTIME_NOW:
		return m.fileTime(), true
	}
	return time.Unix(t.Unix()).UTC(), t.Nsec >= 0 && t.Nsec < int64(time.Second)
}

func utimensat(p *Process, c *Call, e entry) unix.Errno {
	asked := [2]unix.Timespec{{Nsec: unix.UTIME_NOW}, {Nsec: unix.UTIME_NOW}}
	if c.Args[2] != 0 {
		asked = ValueOf[[2]unix.Timespec](c.In[2])
	}
	accessed, accessedValid := wantedTime(p.Machine, asked[0])
	modified, modifiedValid := wantedTime(p.Machine, asked[1])
	switch {
	case !accessedValid || !modifiedValid:
		return unix.EINVAL
	case accessed.IsZero() && modified.IsZero():
		return 0
	case p.owns(e) == 0:
	case asked[0].Nsec != unix.UTIME_NOW || asked[1].Nsec != unix.UTIME_NOW:
		return unix.EPERM
	case p.may(e, unix.W_OK) != 0:
		return unix.EACCES
	}
	e, err := p.copyUp(e)
	if err != 0 || !e.onDisk {
		return err
	}
	changeInode(p.Machine, e.inode, func(s *diskmodel.Stamp) { s.Time = cmp.Or(modified, s.Time) })
	before, changed := e.inode.Times()
	e.inode.SetTimes(cmp.Or(accessed, before), changed)
	switch {
	case accessed.IsZero():
		p.notify(e, unix.IN_MODIFY)
	case modified.IsZero():
		p.notify(e, unix.IN_ACCESS)
	default:
		p.notify(e, unix.IN_ATTRIB)
	}
	return 0
}
