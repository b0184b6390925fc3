//go:build linux && amd64

package ptrace

import (
	"bytes"
	"debug/elf"
	"encoding/binary"
	"fmt"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/sim/linux"
)

// The sizes of the header of an ELF file and of a program header.
const (
	headerBytes  = 64
	segmentBytes = 56
)

// object is a program or its dynamic loader, with its place in the address space.
type object struct {
	file     linux.Executable
	header   elf.Header64
	segments []elf.Prog64
	shift    uint64 // is added to the addresses in the file
}

// loading is all that can go wrong in execve, done before the real process exists.
type loading struct {
	space   *space
	objects []*object // the program, and then its dynamic loader if it has one
}

// planLoading returns a plain Errno for a program that Linux would not start.
func planLoading(p *linux.Process, program linux.Program) (*loading, error) {
	l := &loading{space: newSpace()}
	for name := program.Path; name != "" && len(l.objects) < 2; {
		file, err := p.Executable(name)
		if err != nil {
			return nil, err
		}
		o := &object{file: file}
		if !o.readHeaders() || !o.place(l.space) {
			return nil, unix.ENOEXEC
		}
		l.objects = append(l.objects, o)
		name = o.interpreter()
	}
	return l, nil
}

func (o *object) read(offset uint64, into []byte) bool {
	n, _ := o.file.ReadAt(into, int64(offset)) // an error leaves bytes out
	return n == len(into)
}

func (o *object) readHeaders() bool {
	const mostSegments = 48
	h := &o.header
	want := elfHeader(elf.ET_DYN, 0)
	if !o.read(0, linux.BytesOf(h)) || !bytes.Equal(h.Ident[:elf.EI_VERSION], want.Ident[:elf.EI_VERSION]) || h.Machine != want.Machine ||
		h.Type != uint16(elf.ET_DYN) && h.Type != uint16(elf.ET_EXEC) || h.Phentsize != segmentBytes || h.Phnum > mostSegments {
		return false
	}
	table := make([]byte, int(h.Phnum)*segmentBytes)
	if !o.read(h.Phoff, table) {
		return false
	}
	for one := range slices.Chunk(table, segmentBytes) {
		o.segments = append(o.segments, linux.ValueOf[elf.Prog64](one))
	}
	return true
}

func (o *object) loaded() []elf.Prog64 {
	return slices.DeleteFunc(slices.Clone(o.segments), func(s elf.Prog64) bool { return s.Type != uint32(elf.PT_LOAD) })
}

// place chooses the addresses of the object, and reports whether its segments make sense.
func (o *object) place(s *space) bool {
	from, to := ^uint64(0), uint64(0)
	for _, one := range o.loaded() {
		if one.Filesz > one.Memsz || one.Memsz > linux.MemoryBytes || one.Vaddr > lastAddress || (one.Vaddr-one.Off)%pageBytes != 0 {
			return false
		}
		from, to = min(from, one.Vaddr&^(pageBytes-1)), max(to, wholePages(one.Vaddr+one.Memsz))
	}
	if from >= to {
		return false
	}
	if o.header.Type == uint16(elf.ET_DYN) {
		o.shift = s.vacancy(freeAddress, to-from) - from
	}
	if !s.isFree(from+o.shift, to-from) {
		return false
	}
	s.add(from+o.shift, to-from)
	return true
}

// interpreter returns the path of the dynamic loader, or "".
func (o *object) interpreter() string {
	for _, s := range o.segments {
		if s.Type == uint32(elf.PT_INTERP) {
			name := make([]byte, min(s.Filesz, unix.PathMax))
			o.read(s.Off, name)
			return unix.ByteSliceToString(name)
		}
	}
	return ""
}

// headersAddress returns where the program headers are in memory.
func (o *object) headersAddress() uint64 {
	for _, s := range o.loaded() {
		if o.header.Phoff-s.Off < s.Filesz {
			return o.shift + s.Vaddr + o.header.Phoff - s.Off
		}
	}
	return 0
}

func protectionOf(s elf.Prog64) (protection uint64) {
	flags := elf.ProgFlag(s.Flags)
	if flags&elf.PF_R != 0 {
		protection |= unix.PROT_READ
	}
	if flags&elf.PF_W != 0 {
		protection |= unix.PROT_WRITE
	}
	if flags&elf.PF_X != 0 {
		protection |= unix.PROT_EXEC
	}
	return protection
}

// load maps the segments of the object. A file of the simulated disk is copied instead, and stays writable.
func (o *object) load(t *thread) error {
	isReal := o.file.Real != ""
	var calls []realCall
	for _, s := range o.loaded() {
		from, end := (o.shift+s.Vaddr)&^(pageBytes-1), wholePages(o.shift+s.Vaddr+s.Memsz)
		if fileEnd := wholePages(o.shift + s.Vaddr + s.Filesz); isReal && s.Filesz > 0 {
			calls = append(calls, realCallOf(unix.SYS_MMAP, from, fileEnd-from, protectionOf(s), unix.MAP_PRIVATE|unix.MAP_FIXED, fileFD, s.Off&^(pageBytes-1)))
			from = fileEnd
		}
		if from < end {
			calls = append(calls, realCallOf(unix.SYS_MMAP, from, end-from, protectionOf(s)|readWrite, anonymous))
		}
	}
	var err error
	if isReal {
		err = t.withFile(o.file, calls...)
	} else {
		err = t.realCalls(nil, calls...)
	}
	if err != nil {
		return fmt.Errorf("%s cannot be mapped: %w", o.file.Name, err)
	}
	for _, s := range o.loaded() {
		o.finish(t, s)
	}
	return nil
}

// finish completes a segment that is mapped.
func (o *object) finish(t *thread, s elf.Prog64) {
	address := o.shift + s.Vaddr
	if o.file.Real == "" {
		content := make([]byte, s.Filesz)
		o.read(s.Off, content)
		t.p.Write(address, content)
	} else if end := address + s.Filesz; s.Memsz > s.Filesz {
		t.p.Write(end, make([]byte, wholePages(end)-end))
	}
	if elf.ProgFlag(s.Flags)&elf.PF_X != 0 {
		t.addCode(code{address: address, bytes: s.Filesz, offset: s.Off, file: imageOf(o.file)})
	}
}

// load fills a new real process, and sets the registers with which it begins.
func (l *loading) load(t *thread, user linux.User, program linux.Program) error {
	if result := t.real(unix.SYS_MMAP, stackAddress, linux.StackBytes, readWrite, anonymous); result < 0 {
		return fmt.Errorf("a stack cannot be mapped: %w", unix.Errno(-result))
	}
	for _, o := range l.objects {
		if err := o.load(t); err != nil {
			return err
		}
	}
	last := l.objects[len(l.objects)-1]
	t.regs.Rip, t.regs.Rsp = last.shift+last.header.Entry, l.writeStack(t, user, program)
	return nil
}

// The keys of the auxiliary vector.
const (
	atHeaders, atHeaderBytes, atHeaderCount = 3, 4, 5
	atPageBytes, atLoader, atEntry          = 6, 7, 9
	atUID, atEUID, atGID, atEGID            = 11, 12, 13, 14
	atPlatform, atCapabilities, atTicks     = 15, 16, 17
	atSecure, atRandom, atPath, atVDSO      = 23, 25, 31, 33
)

// capabilities is the value of AT_HWCAP that all processors of amd64 have.
const capabilities = 0x078bfbff

// writeStack writes the arguments, the environment and the auxiliary vector, and returns the stack pointer.
func (l *loading) writeStack(t *thread, user linux.User, program linux.Program) uint64 {
	random := binary.LittleEndian.AppendUint64(nil, t.p.random.Uint64())
	random = binary.LittleEndian.AppendUint64(random, t.p.random.Uint64())
	texts := slices.Concat(program.Args, program.Env, []string{program.Path, "x86_64", string(random)})
	var block []byte
	addresses := make([]uint64, len(texts))
	for i, text := range texts {
		addresses[i] = uint64(len(block))
		block = append(append(block, text...), 0)
	}
	blockAddress := stackEnd - 8 - uint64(len(block))
	for i := range addresses {
		addresses[i] += blockAddress
	}
	args, env, more := addresses[:len(program.Args)], addresses[len(program.Args):len(texts)-3], addresses[len(texts)-3:]
	main, loader := l.objects[0], uint64(0)
	if len(l.objects) > 1 {
		loader = l.objects[1].shift
	}
	uid, gid := uint64(user.UID), uint64(user.GID)
	words := slices.Concat([]uint64{uint64(len(args))}, args, []uint64{0}, env, []uint64{0}, []uint64{
		atVDSO, stubAddress, atCapabilities, capabilities, atPageBytes, pageBytes, atTicks, 100,
		atHeaders, main.headersAddress(), atHeaderBytes, segmentBytes, atHeaderCount, uint64(main.header.Phnum),
		atLoader, loader, atEntry, main.shift + main.header.Entry,
		atUID, uid, atEUID, uid, atGID, gid, atEGID, gid, atSecure, 0,
		atPath, more[0], atPlatform, more[1], atRandom, more[2], 0, 0,
	})
	pointer := (blockAddress - 8*uint64(len(words))) &^ 15
	stack := make([]byte, blockAddress-pointer)
	for i, word := range words {
		binary.LittleEndian.PutUint64(stack[8*i:], word)
	}
	t.p.Write(pointer, append(stack, block...))
	return pointer
}
