//go:build linux && (amd64 || arm64)

package linux_test

import (
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

func TestWhatIsMissingIsReportedByName(t *testing.T) {
	var reports string
	playReporting(t, func(what string) { reports += what }, func(a *actor) {
		tcp := int(a.syscall(unix.SYS_SOCKET, unix.AF_INET, unix.SOCK_STREAM))
		file := a.open("/file")
		one := []byte{1, 0, 0, 0}
		for name, c := range map[string]template{
			"swapoff":                  {unix.SYS_SWAPOFF},
			"io_uring_setup":           {unix.SYS_IO_URING_SETUP},
			"fsetxattr":                {unix.SYS_FSETXATTR},
			"setpriority":              {unix.SYS_SETPRIORITY, 0, 0, 5},
			"sched_setscheduler":       {unix.SYS_SCHED_SETSCHEDULER, 0, unix.SCHED_FIFO},
			"PR_SET_SECCOMP":           {unix.SYS_PRCTL, unix.PR_SET_SECCOMP},
			"RLIMIT_CPU":               {unix.SYS_SETRLIMIT, unix.RLIMIT_CPU, words(1, 1)},
			"CLONE_NEWNET":             {unix.SYS_CLONE, unix.CLONE_NEWNET},
			"FUTEX_LOCK_PI":            {unix.SYS_FUTEX, one, 6},
			"SIGTSTP":                  {unix.SYS_KILL, 0, int(unix.SIGTSTP)},
			"AF_PACKET, type SOCK_RAW": {unix.SYS_SOCKET, unix.AF_PACKET, unix.SOCK_RAW},
			"SIOCSIFMTU":               {unix.SYS_IOCTL, tcp, unix.SIOCSIFMTU},
			"FS_IOC_GETFLAGS":          {unix.SYS_IOCTL, file, unix.FS_IOC_GETFLAGS},
			"F_SETLEASE":               {unix.SYS_FCNTL, file, unix.F_SETLEASE},
			"F_SETSIG":                 {unix.SYS_FCNTL, tcp, unix.F_SETSIG},
			"O_ASYNC":                  {unix.SYS_FCNTL, tcp, unix.F_SETFL, unix.O_ASYNC},
			"TCP_DEFER_ACCEPT":         {unix.SYS_SETSOCKOPT, tcp, unix.IPPROTO_TCP, unix.TCP_DEFER_ACCEPT, one, 4},
			"TCP_CONGESTION":           {unix.SYS_GETSOCKOPT, tcp, unix.IPPROTO_TCP, unix.TCP_CONGESTION},
			"MSG_FASTOPEN":             {unix.SYS_SENDTO, tcp, one, 4, unix.MSG_FASTOPEN},
		} {
			reports = ""
			a.syscall(uintptr(c[0].(int)), c[1:]...)
			if !strings.Contains(reports, name) {
				t.Errorf("the report about %s is %q", name, reports)
			}
		}
		reports = ""
		want(t, "asking for a terminal", a.syscall(unix.SYS_IOCTL, file, unix.TCGETS), failure(unix.ENOTTY))
		want(t, "the report about what fails on Linux too", reports, "")
	})
}
