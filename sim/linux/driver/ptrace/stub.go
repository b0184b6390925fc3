//go:build linux && amd64

package ptrace

import (
	"debug/elf"
	"fmt"
	"sync"
	"sync/atomic"
	"unsafe"

	"golang.org/x/net/bpf"
	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/sim/linux"
)

// The addresses of each process. The kernel has those from linux.FirstAddress up to the stub.
const (
	pageBytes = 4096

	stubAddress   = 2 * linux.FirstAddress
	resumeAddress = stubAddress + pageBytes // a private page with the displaced beginning of pthread_mutex_lock, and trampolines
	sharedAddress = resumeAddress + pageBytes
	sharedBytes   = 16 * pageBytes
	freeAddress   = stubAddress + 1<<20 // the first mappings are near enough for a jump to the stub
	heapAddress   = 0x5f00_0000_0000    // for brk
	stackEnd      = 0x6000_0000_0000
	lastAddress   = 0x6f00_0000_0000 // Linux puts a stack and a vDSO above it, which nobody uses
)

// The real descriptors of each process.
const (
	memoryFD = 0 // linux.Machine.Memory
	sharedFD = 1
	fileFD   = 2 // only open while a file is mapped
)

// shared is the memory that all processes share with the simulator. It is about the thread that runs.
type shared struct {
	now     int64 // the monotonic clock
	wall    int64 // how far the wall clock is ahead of it
	turnEnd int64

	readings, mostDoublings int64 // see clock.go

	slowFactor, slowBelow uint64 // see isDrawn

	parking  parking
	exchange exchange

	// A parked thread sleeps until the futex at its id, modulo futexCount, has this id.
	futexes [futexCount]atomic.Uint32

	calls [128]realCall
	data  [2 * unix.PathMax]byte // what their arguments point to
}

// realCall is a system call that Linux carries out.
type realCall struct {
	number uint64
	args   [6]uint64
	result int64
}

const (
	callsAddress = sharedAddress + uint64(unsafe.Offsetof(shared{}.calls))
	dataAddress  = sharedAddress + uint64(unsafe.Offsetof(shared{}.data))
)

// The clocks that the stub reads, as sets of bits, and the virtual time that it takes.
const (
	wallClocks  = 1<<unix.CLOCK_REALTIME | 1<<unix.CLOCK_REALTIME_COARSE
	fastClocks  = wallClocks | 1<<unix.CLOCK_MONOTONIC | 1<<unix.CLOCK_MONOTONIC_COARSE | 1<<unix.CLOCK_MONOTONIC_RAW | 1<<unix.CLOCK_BOOTTIME
	clockCostNs = 100
)

// The functions in stub_amd64.s. The filter lets the system calls of the first five through.
const (
	stubPark = iota
	stubSleep
	stubUnpark
	stubOne
	stubBatch
	stubClockGettime
	stubGettimeofday
	stubTime
	stubLock
	stubFunctions

	functionBytes = 256
	codeOffset    = 0x500 // in the stub

	parkAddress   = stubAddress + codeOffset + stubPark*functionBytes   //nolint:unused // stub_amd64.s uses it
	sleepAddress  = stubAddress + codeOffset + stubSleep*functionBytes  //nolint:unused // stub_amd64.s uses it
	unparkAddress = stubAddress + codeOffset + stubUnpark*functionBytes //nolint:unused // stub_amd64.s uses it
)

func stubCode(into *[stubFunctions]*[functionBytes]byte)

func stubFunction(n int) uint64 { return stubAddress + codeOffset + uint64(n)*functionBytes }

// vdso has the layout of the stub's page: a shared library that exports the functions for the clock.
type vdso struct {
	header   elf.Header64
	segments [2]elf.Prog64
	dynamic  [6]elf.Dyn64
	symbols  [4]elf.Sym64
	hash     [8]uint32 // one bucket, whose chain has all symbols
	versions [4]uint16
	version  struct {
		format, flags, index, names uint16
		hash, first, next           uint32
		name, nextName              uint32
	}
	names [128]byte
}

func elfHeader(kind elf.Type, segments uint16) elf.Header64 {
	return elf.Header64{
		Ident: [elf.EI_NIDENT]byte{0x7f, 'E', 'L', 'F', byte(elf.ELFCLASS64), byte(elf.ELFDATA2LSB), byte(elf.EV_CURRENT)},
		Type:  uint16(kind), Machine: uint16(elf.EM_X86_64), Version: uint32(elf.EV_CURRENT),
		Ehsize: headerBytes, Phoff: headerBytes, Phentsize: segmentBytes, Phnum: segments,
	}
}

// stubPage returns the content of the stub.
func stubPage() []byte {
	const versionName, versionHash = "LINUX_2.6", 0x3ae75f6
	var v vdso
	v.header = elfHeader(elf.ET_DYN, uint16(len(v.segments)))
	dynamic, dynamicBytes := uint64(unsafe.Offsetof(v.dynamic)), uint64(unsafe.Sizeof(v.dynamic))
	v.segments = [...]elf.Prog64{
		{Type: uint32(elf.PT_LOAD), Flags: uint32(elf.PF_R | elf.PF_X), Filesz: pageBytes, Memsz: pageBytes, Align: pageBytes},
		{Type: uint32(elf.PT_DYNAMIC), Flags: uint32(elf.PF_R), Off: dynamic, Vaddr: dynamic, Filesz: dynamicBytes, Memsz: dynamicBytes, Align: 8},
	}
	table := func(tag elf.DynTag, offset uintptr) elf.Dyn64 {
		return elf.Dyn64{Tag: int64(tag), Val: uint64(offset)}
	}
	v.dynamic = [...]elf.Dyn64{
		table(elf.DT_HASH, unsafe.Offsetof(v.hash)), table(elf.DT_SYMTAB, unsafe.Offsetof(v.symbols)), table(elf.DT_STRTAB, unsafe.Offsetof(v.names)),
		table(elf.DT_VERSYM, unsafe.Offsetof(v.versions)), table(elf.DT_VERDEF, unsafe.Offsetof(v.version)),
		{},
	}
	v.hash = [...]uint32{1, uint32(len(v.symbols)), 1, 0, 2, 3, 0, 0}
	v.version.format, v.version.index, v.version.names = 1, 2, 1
	v.version.hash, v.version.first, v.version.name = versionHash, uint32(unsafe.Offsetof(v.version.name)), 1
	names := "\x00" + versionName + "\x00"
	for i, name := range []string{"__vdso_clock_gettime", "__vdso_gettimeofday", "__vdso_time"} {
		address := stubFunction(stubClockGettime+i) - stubAddress
		v.symbols[i+1] = elf.Sym64{Name: uint32(len(names)), Info: elf.ST_INFO(elf.STB_GLOBAL, elf.STT_FUNC), Shndx: 1, Value: address}
		v.versions[i+1] = v.version.index
		names += name + "\x00"
	}
	copy(v.names[:], names)

	page := make([]byte, pageBytes)
	copy(page, linux.BytesOf(&v))
	var functions [stubFunctions]*[functionBytes]byte
	stubCode(&functions)
	for i, code := range functions {
		copy(page[stubFunction(i)-stubAddress:], code[:])
	}
	return page
}

// stubFile returns the descriptor of an executable that has nothing but the stub.
var stubFile = sync.OnceValues(func() (int, error) {
	start := struct {
		header   elf.Header64
		segments [2]elf.Prog64
	}{elfHeader(elf.ET_EXEC, 2), [2]elf.Prog64{
		{Type: uint32(elf.PT_LOAD), Flags: uint32(elf.PF_R | elf.PF_X), Off: pageBytes, Vaddr: stubAddress, Filesz: pageBytes, Memsz: pageBytes, Align: pageBytes},
		{Type: uint32(elf.PT_GNU_STACK), Flags: uint32(elf.PF_R | elf.PF_W)},
	}}
	start.header.Entry = stubFunction(stubOne)
	image := make([]byte, pageBytes)
	copy(image, linux.BytesOf(&start))
	fd, err := unix.MemfdCreate("lockstep", unix.MFD_CLOEXEC)
	if err == nil {
		_, err = unix.Write(fd, append(image, stubPage()...))
	}
	if err != nil {
		return 0, fmt.Errorf("the first code of programs cannot be written: %w", err)
	}
	return fd, nil
})

// filter is the seccomp program. It stops a thread at each system call, except for those of the stub, and for mprotect
// and madvise outside of the kernel's addresses. passBeforeCall must agree with it.
var filter = sync.OnceValue(func() []bpf.RawInstruction {
	const number, architecture, callerLow, callerHigh, firstArgumentHigh = 0, 4, 8, 12, 20 // in seccomp_data
	load := func(offset uint32) bpf.Instruction { return bpf.LoadAbsolute{Off: offset, Size: 4} }
	allow, stop := bpf.RetConstant{Val: unix.SECCOMP_RET_ALLOW}, bpf.RetConstant{Val: unix.SECCOMP_RET_TRACE}
	program, _ := bpf.Assemble([]bpf.Instruction{ // all of them are valid
		load(architecture),
		bpf.JumpIf{Cond: bpf.JumpEqual, Val: unix.AUDIT_ARCH_X86_64, SkipTrue: 1},
		bpf.RetConstant{Val: unix.SECCOMP_RET_ERRNO | uint32(unix.ENOSYS)},

		load(callerHigh),
		bpf.JumpIf{Cond: bpf.JumpEqual, Val: stubAddress >> 32, SkipFalse: 3},
		load(callerLow),
		bpf.JumpIf{Cond: bpf.JumpLessThan, Val: uint32(stubFunction(stubBatch + 1)), SkipFalse: 1},
		allow,

		load(number),
		bpf.JumpIf{Cond: bpf.JumpEqual, Val: unix.SYS_MPROTECT, SkipTrue: 2},
		bpf.JumpIf{Cond: bpf.JumpEqual, Val: unix.SYS_MADVISE, SkipTrue: 1},
		stop,
		load(firstArgumentHigh),
		bpf.JumpIf{Cond: bpf.JumpLessThan, Val: linux.FirstAddress >> 32, SkipTrue: 2},
		bpf.JumpIf{Cond: bpf.JumpGreaterOrEqual, Val: stubAddress >> 32, SkipTrue: 1},
		stop,
		allow,
	})
	return program
})
