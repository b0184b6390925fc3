//go:build linux && (amd64 || arm64)

package linux

import (
	"slices"

	"golang.org/x/sys/unix"
)

// networkFiles are made anew at each start of a machine, as in a container. So a program changes them on the RAM disk.
var networkFiles = []string{"etc/hostname", "etc/hosts", "etc/resolv.conf"}

// isGenerated reports whether the entry is one of the files that the kernel writes for /etc, and has not been changed.
func (e entry) isGenerated() bool {
	return e.special != nil && e.special.host == nil && e.kind() == unix.S_IFREG && parentName(e.name) == "etc"
}

// generatedStat describes a generated file as an ordinary one.
func (e entry) generatedStat() unix.Stat_t {
	like := special{
		mode: unix.S_IFREG | 0o644, number: rootNumber(e.name),
		host: &hostFile{size: int64(len(e.special.text())), time: mountedTime},
	}
	return like.stat()
}

// copyGenerated is copyUp for a generated file.
func copyGenerated(p *Process, e entry) (entry, unix.Errno) {
	if now := p.find(e.name); now.onDisk {
		return now, 0
	}
	file := File{Path: e.name, Perm: 0o644, Time: mountedTime}
	text := []byte(e.special.text())
	if !slices.Contains(networkFiles, e.name) {
		if _, err := p.copyUp(p.find("etc")); err != 0 {
			return e, err
		}
		file.Data = text
		return placeCopy(p, p.Disk, file), 0
	}
	e = placeCopy(p, p.files.ram.tree, file)
	f, err := openInRAM(p.Machine, e.inode)
	if err != nil {
		return e, diskErrno(err)
	}
	defer f.drop()
	f.mirror.write(text, 0)
	e.ram.content(e.inode).size = int64(len(text))
	return e, 0
}
