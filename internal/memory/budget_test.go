package memory_test

import (
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lockstep-log/lockstep/internal/memory"
)

func filled(t *testing.T, b *memory.Budget, bytes int) *memory.Claim {
	t.Helper()
	c := b.Claim(bytes)
	if !c.TryFill() {
		t.Fatalf("no room for %d bytes: %+v", bytes, b.Use())
	}
	return c
}

// growing lets a claim grow in the background. The result reports whether it has got its bytes.
func growing(c *memory.Claim, bytes int, end chan struct{}) (granted func() bool) {
	done := make(chan struct{}, 1)
	go func() {
		if c.Grow(bytes, end) {
			done <- struct{}{}
		}
	}()
	synctest.Wait()
	return func() bool {
		synctest.Wait()
		return len(done) > 0
	}
}

// TestWaitingCallsKeepTheirOrder checks that only a small claim passes a waiting one, and that a call which gives up
// lets those behind it continue.
func TestWaitingCallsKeepTheirOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, end := memory.NewBudget(160), make(chan struct{})
		first := filled(t, b, 100)
		large, medium := growing(b.Claim(90), 90, end), b.Claim(20)
		behind := growing(medium, 20, nil)
		small := filled(t, b, 10)
		if large() || behind() || b.Claim(1).TryFill() {
			t.Errorf("more than a sixteenth has passed a waiting claim: %+v", b.Use())
		}
		if close(end); !behind() || b.Use() != (memory.Use{Bytes: 130, Limit: 160}) {
			t.Errorf("after the large claim has given up: %+v", b.Use())
		}
		huge := growing(b.Claim(500), 500, nil)
		if first.Release(); huge() {
			t.Error("a claim above the limit was granted while others use more than a sixteenth")
		}
		if medium.Release(); !huge() || b.Use().Bytes != 160 {
			t.Errorf("in use: %+v", b.Use())
		}
		small.Release()
		if small.Release(); b.Use().Bytes != 150 {
			t.Errorf("in use after a second Release: %+v", b.Use())
		}
	})
}

// TestNobodyStarvesAWaitingCall checks that a call gets its bytes although others, which do not wait, would take
// all that becomes free.
func TestNobodyStarvesAWaitingCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := memory.NewBudget(160)
		var small []*memory.Claim
		for range 32 {
			small = append(small, filled(t, b, 5))
		}
		granted := growing(b.Claim(150), 150, nil)
		for i := range 32 {
			small[i].Release()
			b.Claim(5).TryFill()
		}
		if !granted() {
			t.Errorf("the waiting call got nothing: %+v", b.Use())
		}
	})
}

// TestGrowingClaimsAllFinish lets claims grow in random steps. Together they need many times the limit.
func TestGrowingClaimsAllFinish(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, late := memory.NewBudget(1000), make(chan struct{})
		defer time.AfterFunc(time.Hour, func() { close(late) }).Stop()
		var all sync.WaitGroup
		for i := range 300 {
			all.Go(func() {
				draw := rand.New(rand.NewPCG(1, uint64(i)))
				total := 1 + draw.IntN(1500)
				c := b.Claim(total)
				defer c.Release()
				for held := 0; held < total; {
					<-time.After(time.Duration(draw.IntN(10)) * time.Millisecond)
					if held += 1 + draw.IntN(100); !c.Grow(held, late) || b.Use().Bytes > 1000 {
						t.Errorf("a claim of %d bytes at %d: %+v", total, held, b.Use())
						return
					}
				}
			})
		}
		if all.Wait(); b.Use().Bytes != 0 {
			t.Errorf("at the end: %+v", b.Use())
		}
	})
}

// TestMemoryIsTakenBackFromIdleClients checks that this happens only if the memory is missed, only after Patience,
// and only to as many clients as necessary.
func TestMemoryIsTakenBackFromIdleClients(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, ended := memory.NewBudget(100), make(chan int, 4)
		var claims []*memory.Claim
		await := func(i int) { claims[i].AwaitClient(func() { ended <- i; claims[i].Release() }) }
		for i := range 4 {
			claims = append(claims, filled(t, b, 25))
			await(i)
		}
		if <-time.After(time.Hour); len(ended) > 0 {
			t.Fatal("memory was taken back that nobody needs")
		}
		for _, i := range []int{3, 1, 0, 2} {
			await(i)
		}
		granted := growing(b.Claim(40), 40, nil)
		if <-time.After(memory.Patience - time.Second); granted() {
			t.Fatal("memory was taken back too early")
		}
		await(3) // this client makes progress
		if <-time.After(2 * time.Second); !granted() || len(ended) != 2 {
			t.Fatalf("granted: %t; %d claims were ended", granted(), len(ended))
		}
		if got := []int{<-ended, <-ended}; !slices.Contains(got, 0) || !slices.Contains(got, 1) {
			t.Errorf("the claims %v were ended", got)
		}
	})
}
