package stack

import "testing"

// waiting has goroutines of three programs, in the bubbles 4 to 6.
const waiting = `goroutine 1 [chan receive]:
example.com/kv/store.TestStore(0x1)
	/home/me/kv/store_test.go:12 +0x5f

goroutine 7 [select (durable), synctest bubble 4]:
example.com/kv/store.(*Store).flush(0x1)
	/home/me/kv/store.go:12 +0x5f
created by example.com/kv/store.New in goroutine 3
	/home/me/kv/store.go:5 +0x5f

goroutine 8 [select (durable), synctest bubble 5]:
example.com/kv/store.(*Store).flush(0x2)
	/home/me/kv/store.go:12 +0x5f
created by example.com/kv/store.New in goroutine 4
	/home/me/kv/store.go:5 +0x5f

goroutine 9 [sync.Mutex.Lock, 2 minutes, synctest bubble 5]:
internal/sync.runtime_SemacquireMutex(0x7fb54e027408?, 0x0?, 0x27f818729ed8?)
	/usr/local/go/src/runtime/sema.go:95 +0x25
sync.(*Mutex).Lock(...)
	/usr/local/go/src/sync/mutex.go:46
example.com/kv/store.(*Store).Get(0x2)
	/home/me/kv/store.go:40 +0x5f

goroutine 10 [sync.Cond.Wait (durable), synctest bubble 5]:
sync.(*Cond).Wait(0x1)
	/usr/local/go/src/sync/cond.go:71 +0x25
github.com/lockstep-log/lockstep/simtest/programs.(*listener).Accept(0x1)
	/home/me/lockstep/simtest/programs/conn.go:190 +0x5f
example.com/kv/store.Serve(0x2)
	/home/me/kv/store.go:60 +0x5f

goroutine 11 [select (durable), synctest bubble 6]:
example.com/kv/store.(*Store).flush(0x3)
	/home/me/kv/store.go:12 +0x5f`

func TestBusy(t *testing.T) {
	const loop = `

goroutine 12 [runnable, synctest bubble 4]:
example.com/kv/store.(*Store).spin(0x3)
	/home/me/kv/store.go:70 +0x5f`
	if got, want := Busy(waiting+loop), "/home/me/kv/store.go:70  store.(*Store).spin"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestWaiting(t *testing.T) {
	// The program in bubble 6 has crashed.
	got := Waiting(waiting, map[uint64]string{4: "a", 5: "b"})
	want := `b: sync.Mutex.Lock in sync.(*Mutex).Lock
  store.(*Store).Get  store.go:40
a, b: 2 goroutines, select
  store.(*Store).flush  store.go:12`
	if got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}
