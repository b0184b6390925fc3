//go:build linux && amd64

package ptrace

import "bytes"

var (
	cpuidOpcode = []byte{0x0f, 0xa2}
	// replacedCPUID takes its place. It is invalid, and no compiler writes it.
	replacedCPUID = []byte{0x0f, 0x0a}
)

func cpuid(leaf, subleaf uint32) (a, b, c, d uint32)

// emulateCPUID answers as the real processor does, but without the number of the core, and without the instructions whose
// results differ between runs. So code that asks before it uses these does not, even if they were not replaced.
func (t *thread) emulateCPUID(text []byte) bool {
	if !bytes.HasPrefix(text, replacedCPUID) {
		return false
	}
	const rdrand, rdseed, rdpid, transactions = 1 << 30, 1 << 18, 1 << 22, 1 << 11
	r := &t.regs
	leaf, subleaf := uint32(r.Rax), uint32(r.Rcx)
	a, b, c, d := cpuid(leaf, subleaf)
	switch {
	case leaf == 1:
		b, c = b&0xffffff, c&^rdrand
	case leaf == 7 && subleaf == 0:
		b, c = b&^(rdseed|transactions), c&^rdpid
	case leaf == 0xb, leaf == 0x1f, leaf == 0x80000026: // the topology
		d = 0
	case leaf == 0x8000001e: // AMD's ids of the thread, the core and the node
		a, b, c = 0, b&^0xff, c&^0xff
	}
	r.Rax, r.Rbx, r.Rcx, r.Rdx = uint64(a), uint64(b), uint64(c), uint64(d)
	r.Rip += uint64(len(replacedCPUID))
	return true
}
