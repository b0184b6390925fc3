//go:build linux && (amd64 || arm64)

package linux_test

import (
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strconv"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/linux"
)

// TestNoArgumentsMakeTheKernelPanic runs machines whose threads make random calls. To repeat a seed, add /SEED$ to -run.
func TestNoArgumentsMakeTheKernelPanic(t *testing.T) {
	seeds := uint64(300)
	if os.Getenv("LOCKSTEP_LONG") != "" {
		seeds = 15_000
	}
	folder := t.TempDir()
	if err := os.WriteFile(filepath.Join(folder, "program"), make([]byte, 5000), 0o755); err != nil {
		t.Fatal(err)
	}
	root := linux.NewRoot([]linux.Mount{{At: "/app", From: folder}})
	for seed := range seeds {
		t.Run(strconv.FormatUint(seed, 10), func(t *testing.T) { fuzz(t, root, seed) })
	}
}

func fuzz(t *testing.T, root *linux.Root, seed uint64) {
	f := &fuzzer{Rand: rand.New(rand.NewPCG(seed, 0))}
	for range 20 { // a few calls meet each other more often than all would
		f.favourites = append(f.favourites, oneOf(f, templates))
	}
	m, events := newMachine(t, func(string) {})
	defer m.Close()
	defer func() {
		if r := recover(); r != nil {
			t.Errorf("panic: %v\nafter %s\n%s", r, f.last, debug.Stack())
		}
	}()
	// The first process only waits, because its end would be that of the machine.
	if _, err := m.Start(script(func(a *actor) {
		a.syscall(unix.SYS_RT_SIGPROCMASK, unix.SIG_BLOCK, words(math.MaxUint64))
		a.sleep(time.Hour)
	}), linux.Program{}, 0); err != nil {
		t.Fatal(err)
	}
	if _, err := m.Start(f, linux.Program{Path: "/app/program", Root: root}, 0); err != nil {
		t.Fatal(err)
	}
	events.Run(sim.Time(20 * time.Millisecond))
	m.End()
	if f.calls <= len(prologue) {
		t.Errorf("only %d calls were made, the last being %s", f.calls, f.last)
	}
}

// fuzzer is a driver whose programs make the calls of the prologue, and then random ones.
type fuzzer struct {
	*rand.Rand

	favourites []template
	calls      int
	last       template
}

const callsPerSeed = 600

func oneOf[T any](f *fuzzer, all []T) T { return all[f.IntN(len(all))] }

func (f *fuzzer) Start(*linux.Thread, linux.Program) (linux.Task, error) {
	return f.newTask(make([]byte, 8)), nil
}

func (f *fuzzer) number() uint64 {
	switch f.IntN(10) {
	case 0, 5:
		return 0
	case 1:
		return 1<<f.IntN(64) - f.Uint64N(2)
	case 2:
		return oneOf(f, []uint64{math.MaxInt32, 1 << 31, math.MaxInt64, 1 << 63, 1<<63 - 4096, 1<<64 - 4096, math.MaxUint64, 1<<64 - 100})
	case 3:
		return f.Uint64N(8)*4096 + f.Uint64N(2)*linux.FirstAddress
	case 4:
		return f.Uint64N(128)
	}
	return f.Uint64N(24) // mostly a descriptor
}

// argument returns a replacement for an argument, mostly of the same type.
func (f *fuzzer) argument(old any) any {
	if f.IntN(6) == 0 {
		old = oneOf(f, []any{0, "", make([]byte, 64)})
	}
	switch old := old.(type) {
	case string:
		return oneOf(f, paths)
	case []byte:
		changed := slices.Clone(old)
		if f.IntN(2) == 0 { // a length that is slightly wrong
			changed[f.IntN(min(len(old), 32))&^7] += byte(f.IntN(7) - 3)
			return changed
		}
		for range 1 + f.IntN(4) {
			width := 2 << f.IntN(3)
			copy(changed[f.IntN(len(old))&^(width-1):], words(f.number())[:width])
		}
		return changed
	}
	return int(f.number())
}

func (f *fuzzer) nextCall() template {
	f.calls++
	if f.calls <= len(prologue) {
		return prologue[f.calls-1]
	}
	switch f.IntN(10) {
	case 0:
		return newThread // others wait for ever
	case 1, 2, 3:
		return f.anyCall()
	}
	c := slices.Clone(oneOf(f, f.favourites))
	for range f.IntN(3) {
		i := 1 + f.IntN(len(c)-1)
		c[i] = f.argument(c[i])
	}
	return c
}

// anyCall also reaches the calls that have no template.
func (f *fuzzer) anyCall() template {
	number := f.IntN(linux.Numbers + 1)
	if number == unix.SYS_GETRANDOM && f.IntN(20) > 0 { // it would take a fifth of the time
		return f.anyCall()
	}
	c := template{number, 0, 0, 0, 0, 0, 0}
	for i, input := range linux.Inputs(uintptr(number)) {
		if input == linux.String {
			c[1+i] = ""
		} else if input != linux.None {
			c[1+i] = make([]byte, 64)
		}
	}
	for i := 1; i < len(c); i++ {
		c[i] = f.argument(c[i])
	}
	return c
}

// fuzzedTask is an actor with threads, whose arguments the kernel reads from its memory.
type fuzzedTask struct {
	actor

	f       *fuzzer
	waiting map[*linux.Thread]bool
}

var _ interface {
	linux.Mapper
	linux.Loader
} = (*fuzzedTask)(nil)

func (f *fuzzer) newTask(memory []byte) *fuzzedTask {
	return &fuzzedTask{actor: actor{memory: memory, stop: func() {}}, f: f, waiting: map[*linux.Thread]bool{}}
}

func (*fuzzedTask) Run(_ *linux.Thread, at linux.Clocks) linux.Turn {
	return linux.Turn{Now: at.Now + 10*time.Microsecond}
}

func (a *fuzzedTask) Deliver(t *linux.Thread) {
	if a.waiting[t] || a.f.calls == callsPerSeed {
		return
	}
	a.f.last = a.f.nextCall()
	c := &linux.Call{Number: uintptr(a.f.last[0].(int))}
	for i, arg := range a.f.last[1:] {
		c.Args[i] = a.store(arg)
	}
	a.memory = append(a.memory, make([]byte, 256)...) // the kernel reads strings in such pieces
	a.waiting[t] = true
	t.ReadAndHandle(c)
}

// store returns an argument as a number or an address.
func (a *fuzzedTask) store(arg any) uint64 {
	switch v := arg.(type) {
	case string:
		return a.store([]byte(v + "\x00"))
	case structure:
		var fields []uint64
		for _, field := range v {
			if a.f.IntN(10) == 0 {
				field = a.f.argument(field)
			}
			fields = append(fields, a.store(field))
		}
		return a.store(words(fields...))
	case []byte:
		a.memory = append(a.memory, v...)
		return uint64(len(a.memory) - len(v))
	}
	return uint64(arg.(int))
}

func (a *fuzzedTask) Finish(c *linux.Call, _ int64) { delete(a.waiting, c.Thread()) }

func (a *fuzzedTask) Clone(_ *linux.Call, _ *linux.Thread, how linux.Clone) (linux.Task, error) {
	if how.Flags&unix.CLONE_THREAD != 0 {
		return a, nil
	}
	return a.f.newTask(slices.Clone(a.memory)), nil
}

func (*fuzzedTask) Map(_, _ uint64, _, _ int, _ int64)          {}
func (*fuzzedTask) Unmap(_, _ uint64)                           {}
func (*fuzzedTask) Protect(_, _ uint64, _ int)                  {}
func (*fuzzedTask) MapReal(*linux.Call, linux.Executable) int64 { return failure(unix.ENOMEM) }
func (*fuzzedTask) Maps() string                                { return "" }
func (a *fuzzedTask) IsFree(address, bytes uint64) bool         { return a.Owns(address, bytes) }

func (*fuzzedTask) Owns(address, bytes uint64) bool {
	return address >= 4096 && address < linux.FirstAddress && bytes <= linux.FirstAddress-address
}
