//go:build linux && amd64

package ptrace

import (
	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/sim/linux"
)

// mostStackBytes is the size of a stack without a limit.
const mostStackBytes = 1 << 30

// ApplyLimits implements linux.Limiter. The stack never shrinks.
func (p *process) ApplyLimits() {
	if p.id == 0 {
		return
	}
	s := p.space
	old := s.stack
	s.stack = min(old, stackEnd-wholePages(min(p.first.of.Process.Limit(unix.RLIMIT_STACK), mostStackBytes)))
	p.limitMemory()
	if s.stack < old && p.first.real(unix.SYS_MMAP, s.stack, old-s.stack, readWrite, anonymous|unix.MAP_NORESERVE) < 0 {
		s.stack = old // it is over its limit of memory already
	}
}

// limitMemory sets the real limit of the process. Stacks come on top, because little of them is ever used. RLIMIT_AS only
// counts what RLIMIT_DATA does, because the real address space also has the simulator's mappings.
func (p *process) limitMemory() {
	const most = linux.MemoryBytes + linux.MostThreads*linux.StackBytes
	of := p.first.of.Process
	data := min(linux.MemoryBytes+p.space.stacks, of.Limit(unix.RLIMIT_DATA), of.Limit(unix.RLIMIT_AS))
	limit := unix.Rlimit{Cur: min(data+stackEnd-p.space.stack, most), Max: most}
	_ = unix.Prlimit(p.id, unix.RLIMIT_DATA, &limit, nil) // it fails if the user has a lower limit already
}
