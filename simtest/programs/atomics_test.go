package programs_test

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/internal/shorttest"
	"github.com/lockstep-log/lockstep/simtest/programs"
)

// atomicMethods returns a function that gives out the numbers from 1. The bug is to read and write in two steps.
func atomicMethods(bug bool) func() int64 {
	var count atomic.Int64
	return func() int64 {
		if !bug {
			return count.Add(1)
		}
		next := count.Load() + 1
		count.Store(next)
		return next
	}
}

// atomicFunctions is like atomicMethods.
func atomicFunctions(bug bool) func() int64 {
	count := new(int64)
	return func() int64 {
		if !bug {
			return atomic.AddInt64(count, 1)
		}
		next := atomic.LoadInt64(count) + 1
		atomic.StoreInt64(count, next)
		return next
	}
}

// counter returns a world in which two goroutines take numbers, each at its own times.
func counter(numbers func(bug bool) func() int64) func(*programs.World, bool) {
	return func(w *programs.World, bug bool) {
		visit(w, func() {})
		w.Client("counter", func(*programs.Machine) error {
			var wg sync.WaitGroup
			next := numbers(bug)
			for i := range 2 {
				wg.Go(func() {
					time.Sleep(time.Duration(i) * 100 * time.Microsecond)
					for range 50 {
						next()
						time.Sleep(10 * time.Millisecond)
					}
				})
			}
			if wg.Wait(); next() != 101 {
				return errors.New("an update is lost")
			}
			return nil
		})
	}
}

// polls returns pairs of functions. The first reports whether the second was called.
func polls() map[string][2]func() bool {
	var (
		flag, lock = new(uint32), new(int32)
		pointer    atomic.Pointer[int]
		value      atomic.Value
		m          sync.Map
		mu         sync.Mutex
		c, d, e    = make(chan int, 1), make(chan int), make(chan int)
	)
	ctx, cancel := context.WithCancel(context.Background())
	mu.Lock()
	return map[string][2]func() bool{
		"LoadUint32": {func() bool { return atomic.LoadUint32(flag) == 1 }, func() bool { return atomic.AddUint32(flag, 1) > 0 }},
		"SwapInt32":  {func() bool { return atomic.SwapInt32(lock, 0) == 1 }, func() bool { return atomic.OrInt32(lock, 1) > 0 }},
		"Pointer":    {func() bool { return pointer.Load() != nil }, func() bool { return pointer.CompareAndSwap(nil, new(int)) }},
		"Value":      {func() bool { return value.Load() != nil }, func() bool { return value.CompareAndSwap(nil, 1) }},
		"Map":        {func() bool { _, ok := m.Load(1); return ok }, func() bool { m.Store(1, 1); return true }},
		"TryLock":    {func() bool { return mu.TryLock() }, func() bool { mu.Unlock(); return true }},
		"len":        {func() bool { return len(c) > 0 }, func() bool { c <- 1; return true }},
		"Err":        {func() bool { return ctx.Err() != nil }, func() bool { cancel(); return true }},
		"select": {func() bool {
			select {
			case <-d:
			case <-e:
			default:
				return false
			}
			return true
		}, func() bool { close(d); return true }},
	}
}

func TestLoopsThatSpinComeToAnEnd(t *testing.T) {
	shorttest.Skip(t)
	programs.Run(t, func(w *programs.World) {
		visit(w, func() {})
		for name := range polls() {
			w.Client(name, func(*programs.Machine) error {
				pair := make(chan [2]func() bool)
				go func() { // polls leaves its goroutine with a locked mutex
					p := polls()[name]
					pair <- p
					time.Sleep(3 * time.Millisecond)
					p[1]()
				}()
				for happened := (<-pair)[0]; !happened(); {
					continue
				}
				return nil
			})
		}
		w.Client("holder", func(*programs.Machine) error {
			var mu sync.Mutex
			var over atomic.Bool
			time.AfterFunc(time.Millisecond, func() { over.Store(true) })
			mu.Lock()
			defer mu.Unlock()
			for !over.Load() {
				continue
			}
			return nil
		})
	})
}
