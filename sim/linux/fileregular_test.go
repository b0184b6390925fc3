//go:build linux && (amd64 || arm64)

package linux_test

import (
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

func TestTinyReadsOfOnePageComeFromTheCache(t *testing.T) {
	play(t, func(a *actor) {
		file := a.open("/file")
		a.syscall(unix.SYS_FTRUNCATE, file, 1<<20)
		walk := func(stepBytes int) time.Duration {
			began := a.now
			for i := range 200 {
				want(t, "a read", a.syscall(unix.SYS_PREAD64, file, make([]byte, 17), 17, i*stepBytes), 17)
			}
			return a.now - began
		}
		near := walk(20)
		if far := walk(4096); near > far/4 {
			t.Errorf("reads of one page take %v, and those of different pages %v", near, far)
		}
	})
}
