package stack

import (
	"strings"
	"testing"
)

// These are goroutines as runtime.Stack prints them.
const (
	checking = `goroutine 7 [runnable]:
github.com/anishathalye/porcupine.checkSingle(0x1)
	/home/me/go/porcupine/checker.go:12 +0x5f
github.com/lockstep-log/lockstep/sim/tools/sweep.simulate({0x1, 0x2})
	/home/me/lockstep/sim/tools/sweep/run.go:80 +0x10
created by github.com/lockstep-log/lockstep/sim/tools/sweep.(*Registry).guarded in goroutine 1
	/home/me/lockstep/sim/tools/sweep/run.go:60 +0x10`

	applying = `goroutine 7 [sync.Mutex.Lock]:
internal/sync.runtime_SemacquireMutex(0x7fb54e027408?, 0x0?, 0x27f818729ed8?)
	/usr/local/go/src/runtime/sema.go:95 +0x25
example.com/kv/store.(*Store).lock(...)
	/home/me/kv/store.go:40
example.com/kv/store.(*Store).Apply(0xc0001, {0x5, 0x1, {0x1, 0x2, 0x3}})
	/home/me/kv/store.go:44 +0x5f
github.com/lockstep-log/lockstep/engine/replica.(*Replica).applyEntry(0x1)
	/home/me/lockstep/engine/replica/apply.go:75 +0x5f
github.com/lockstep-log/lockstep/sim.(*Scheduler).Step(0x1)
	/home/me/lockstep/sim/scheduler.go:75 +0x5f
github.com/lockstep-log/lockstep/sim/tools/sweep.simulate({0x1, 0x2})
	/home/me/lockstep/sim/tools/sweep/run.go:80 +0x10`

	other = `goroutine 9 [coroutine]:
iter.Pull[...].func2()
	/usr/local/go/src/iter/iter.go:317 +0x5f
example.com/kv/store.wrong()
	/home/me/kv/store.go:1 +0x45
created by iter.Pull[...] in goroutine 7
	/usr/local/go/src/iter/iter.go:271 +0x90`

	task = `goroutine 8 [runnable]:
example.com/kv/store.(*Store).Apply(0xc0001)
	/home/me/kv/store.go:50 +0x5f
github.com/lockstep-log/lockstep/engine/replica.(*Replica).applyEntry(0x1)
	/home/me/lockstep/engine/replica/apply.go:75 +0x5f
iter.Pull[...].func1()
	/usr/local/go/src/iter/iter.go:301 +0xe5
created by iter.Pull[...] in goroutine 7
	/usr/local/go/src/iter/iter.go:271 +0x90`
)

func TestInEvent(t *testing.T) {
	const root = module + "sim/tools/sweep.simulate"
	resuming := strings.Replace(applying, "sync.Mutex.Lock", "coroutine", 1)
	for name, c := range map[string]struct{ dump, want string }{
		"an event":           {other + "\n\n" + applying, "/home/me/kv/store.go:40  store.(*Store).lock\n/home/me/kv/store.go:44  store.(*Store).Apply"},
		"a task of an event": {resuming + "\n\n" + other + "\n\n" + task, "/home/me/kv/store.go:50  store.(*Store).Apply"},
		"no event":           {checking + "\n\n" + other, ""},
		"no simulation":      {task, ""},
	} {
		if got := InEvent(c.dump, root); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
