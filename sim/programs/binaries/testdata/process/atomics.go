package main

import (
	"context"
	"crypto/subtle"
	"fmt"
	"math"
	"sync"
	"sync/atomic"
	"time"
	"unsafe"
)

var (
	i32     int32
	i64     int64
	u32     uint32
	u64     uint64
	uptr    uintptr
	address unsafe.Pointer
)

// operations returns one function for each operation that does not wait. Each is on a line of its own.
func operations() []func() {
	var (
		b     atomic.Bool
		p     atomic.Pointer[int]
		v     atomic.Value
		m     sync.Map
		mu    sync.Mutex
		rw    sync.RWMutex
		c     = make(chan int, 1)
		never chan int
		add   = []func(*uint32, uint32) uint32{atomic.AddUint32}
	)
	all := []func(){
		func() { atomic.LoadUint32(&u32) },
		func() { atomic.StoreInt32(&i32, 1) },
		func() { atomic.SwapInt64(&i64, 1) },
		func() { atomic.CompareAndSwapUint64(&u64, 0, 1) },
		func() { atomic.AddUintptr(&uptr, 1) },
		func() { atomic.AndUint32(&u32, 1) },
		func() { atomic.OrInt64(&i64, 1) },
		func() { atomic.LoadPointer(&address) },
		func() { atomic.StorePointer(&address, nil) },
		func() { atomic.SwapPointer(&address, nil) },
		func() { atomic.CompareAndSwapPointer(&address, nil, nil) },
		func() { add[0](&u32, 1) },
		func() { b.Store(true) },
		func() { b.Swap(true) },
		func() { new(atomic.Int32).And(1) },
		func() { new(atomic.Uint64).Or(1) },
		func() { new(atomic.Int64).Add(1) },
		func() { new(atomic.Uintptr).Load() },
		func() { p.Store(nil) },
		func() { p.Load() },
		func() { v.Store(1) },
		func() { v.Swap(1) },
		func() { v.CompareAndSwap(1, 1) },
		func() { m.Load(1) },
		func() { m.LoadOrStore(1, 1) },
		func() { mu.TryLock() },
		func() { rw.TryLock() },
		func() { rw.TryRLock() },
		func() { i64 = int64(len(c)) },
		func() { i64 = int64(cap(c)) },
		func() { close(make(chan int)) },
		func() { receiveOrNot(never) },
	}
	return all
}

func receiveOrNot(c chan int) {
	select {
	case <-c:
	default:
	}
}

// atomics repeats all operations, so that each can be a slow place.
func atomics() {
	all := operations()
	fmt.Println(len(all))
	for _, operation := range all {
		go func() {
			for range time.Tick(10 * time.Millisecond) {
				operation()
			}
		}()
	}
	select {}
}

// poll checks that each operation takes time, and then waits in loops that do nothing else.
func poll() {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	for i, operation := range append(operations(), func() { _ = ctx.Err() }) {
		began := time.Now()
		for range 100 {
			operation()
		}
		if took := time.Since(began); took < 5*time.Microsecond {
			panic(fmt.Sprint("100 calls of operation ", i, " took only ", took))
		}
	}
	var flag uint32
	c := make(chan int, 1)
	time.AfterFunc(time.Millisecond, func() { atomic.StoreUint32(&flag, 1) })
	for atomic.LoadUint32(&flag) == 0 {
	}
	time.AfterFunc(time.Millisecond, func() { atomic.StoreUint32(&flag, 0) })
	for atomic.SwapUint32(&flag, 1) == 1 {
	}
	time.AfterFunc(time.Millisecond, func() { c <- 1 })
	for len(c) == 0 {
	}
	// The compiler has intrinsics for these functions, too.
	fmt.Println(subtle.ConstantTimeByteEq(uint8(flag), 1), math.Sqrt(float64(flag+8)), math.Floor(float64(flag)+0.5))
}
