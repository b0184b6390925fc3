//go:build linux && (amd64 || arm64)

package linux_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/sim/linux"
)

// text returns what read, or pread at the offset 0, gets.
func (a *actor) text(call uintptr, fd int) string {
	into := make([]byte, 1024)
	return string(into[:max(a.syscall(call, fd, into, len(into), 0), 0)])
}

func TestAnOpenWithoutADescriptorChangesNothing(t *testing.T) {
	play(t, func(a *actor) {
		file := a.open("/file")
		a.syscall(unix.SYS_WRITE, file, "kept", 4)
		a.syscall(unix.SYS_SETRLIMIT, unix.RLIMIT_NOFILE, words(4, 4))
		for _, name := range []string{"/file", "/new"} {
			want(t, name, a.syscall(unix.SYS_OPENAT, unix.AT_FDCWD, name, unix.O_RDWR|unix.O_CREAT|unix.O_TRUNC, 0o644), failure(unix.EMFILE))
		}
		want(t, "the content", a.text(unix.SYS_PREAD64, file), "kept")
		want(t, "the new file", a.syscall(unix.SYS_UNLINKAT, unix.AT_FDCWD, "/new", 0), failure(unix.ENOENT))
	})
}

func TestOpenFilesOfProcShowThePresent(t *testing.T) {
	play(t, func(a *actor) {
		for name, pattern := range map[string]string{
			"/proc/uptime":                 `^\d+\.\d\d `,
			"/proc/net/sockstat":           `^sockets: used [1-3]\nTCP: inuse 0 `,
			"/proc/sys/kernel/random/uuid": `^\w{8}-\w{4}-4\w{3}-[89ab]\w{3}-\w{12}\n$`,
		} {
			fd := int(a.syscall(unix.SYS_OPENAT, unix.AT_FDCWD, name, unix.O_RDONLY))
			before := a.text(unix.SYS_READ, fd)
			a.sleep(time.Second)
			a.syscall(unix.SYS_SOCKET, unix.AF_INET, unix.SOCK_STREAM)
			if after := a.text(unix.SYS_PREAD64, fd); after == before || !regexp.MustCompile(pattern).MatchString(after) {
				t.Errorf("%s has %q, and then %q", name, before, after)
			}
		}
	})
}

func netlinkRequest(kind uint16, fixed []byte, attribute uint16, value []byte) []byte {
	body := slices.Concat(fixed, linux.BytesOf(&unix.RtAttr{Len: uint16(unix.SizeofRtAttr + len(value)), Type: attribute}), value)
	header := unix.NlMsghdr{Len: uint32(unix.SizeofNlMsghdr + len(body)), Type: kind, Flags: unix.NLM_F_REQUEST}
	return slices.Concat(linux.BytesOf(&header), body)
}

func askForInterface(name string) []byte {
	return netlinkRequest(unix.RTM_GETLINK, make([]byte, unix.SizeofIfInfomsg), unix.IFLA_IFNAME, append([]byte(name), 0, 0, 0, 0))
}

func askForRoute(host byte) []byte {
	return netlinkRequest(unix.RTM_GETROUTE, linux.BytesOf(&unix.RtMsg{Family: unix.AF_INET}), unix.RTA_DST, []byte{10, 0, 0, host})
}

func TestNetlinkFindsOneInterfaceOrRoute(t *testing.T) {
	code := func(err unix.Errno) string { return string(linux.BytesOf(new(-int32(err)))) }
	play(t, func(a *actor) {
		fd := int(a.syscall(unix.SYS_SOCKET, unix.AF_NETLINK, unix.SOCK_RAW))
		ask := func(request []byte, kind uint16, part string) {
			a.syscall(unix.SYS_WRITE, fd, request, len(request))
			if got := a.text(unix.SYS_READ, fd); linux.ValueOf[unix.NlMsghdr]([]byte(got)).Type != kind || !strings.Contains(got, part) {
				t.Errorf("got %q, want the type %d with %q", got, kind, part)
			}
		}
		ask(askForInterface("eth0"), unix.RTM_NEWLINK, "eth0")
		ask(askForInterface("eth1"), unix.NLMSG_ERROR, code(unix.ENODEV))
		ask(askForRoute(1), unix.RTM_NEWROUTE, string([]byte{unix.RTA_PREFSRC, 0, 10, 0, 0, 1}))
		ask(askForRoute(9), unix.NLMSG_ERROR, code(unix.ENETUNREACH))
	})
}
