//go:build linux && (amd64 || arm64)

package native

import (
	"errors"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/sim/linux/driver/host"
)

// Write implements linux.Task. The program copies the data itself, at the beginning of its next turn.
func (p *process) Write(address uint64, data []byte) bool {
	p.send(simRecord{kind: simPuts, args: [6]uint64{address}}, data)
	return true
}

// Read implements linux.Task. Few calls need it, because the program sends their inputs along.
func (p *process) Read(address uint64, into []byte) bool {
	if len(into) == 0 {
		return true
	}
	local := []unix.Iovec{{Base: &into[0], Len: uint64(len(into))}}
	n, err := unix.ProcessVMReadv(p.pid, local, []unix.RemoteIovec{{Base: uintptr(address), Len: len(into)}}, 0)
	errno, _ := errors.AsType[unix.Errno](err)
	if denial := host.Denial("process_vm_readv", errno); denial != nil {
		p.thread.Process.Failed(denial)
	}
	return err == nil && n == len(into)
}

// Map implements linux.Mapper, like Unmap and Protect.
func (p *process) Map(address, bytes uint64, protection, flags int, offset int64) {
	p.maps(syscall.SYS_MMAP, address, bytes, uint64(protection), uint64(flags|syscall.MAP_FIXED), simMappingsFD, uint64(offset))
}

func (p *process) Unmap(address, bytes uint64) { p.maps(syscall.SYS_MUNMAP, address, bytes) }

func (p *process) Protect(address, bytes uint64, protection int) {
	p.maps(syscall.SYS_MPROTECT, address, bytes, uint64(protection))
}

func (p *process) maps(number uint32, args ...uint64) {
	r := simRecord{kind: simMaps, number: number}
	copy(r.args[:], args)
	p.send(r, nil)
}
