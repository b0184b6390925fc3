package bubble

import (
	"errors"
	"slices"
	"sync/atomic"
	"testing/synctest"
	"time"
	"unsafe"
)

// Skip is like time.Sleep in a plain bubble of testing/synctest, except that no goroutine sees a time in between.
// Timers that are due meanwhile fire together, and late, as after a pause of a real process. It returns when all other
// goroutines wait again. It does not need the overlay.
//
// The runtime sets the clock of a bubble to the time of its earliest timer, which it keeps in two variables. Skip writes a
// later time there. If it does not recognize these variables, it changes nothing, and returns an error.
func Skip(d time.Duration) error {
	if d <= 0 {
		return nil
	}
	synctest.Wait() // now nothing else uses the timers
	over, until := make(chan struct{}), time.Now().Add(d).UnixNano()
	own := time.AfterFunc(d, func() { close(over) })
	all := timersOf(own, until)
	if all == nil {
		own.Stop()
		return errors.New("this release of Go is not supported yet: the timers of its runtime have other fields")
	}
	all.earliest.Store(until)
	if changed := all.earliestChanged.Load(); changed != 0 {
		all.earliestChanged.Store(max(changed, until))
	}
	<-over
	synctest.Wait()
	return nil
}

// timersOf returns the timers of the bubble to which a timer belongs. It returns nil unless all fields that it can check
// have the expected values.
func timersOf(own *time.Timer, when int64) *timers {
	t := &(*timeTimer)(unsafe.Pointer(own)).timer
	if !t.isFake || t.isChan || t.when != when || t.period != 0 || t.seq != 0 || t.all == nil {
		return nil
	}
	all := t.all
	if len(all.heap) != int(all.length.Load()) || !slices.Contains(all.heap, timerWhen{t, when}) || all.earliest.Load() != all.heap[0].when {
		return nil
	}
	return all
}

// These types have the layout of those in the file time.go of Go's runtime.
type (
	timeTimer struct {
		_     unsafe.Pointer
		_     bool
		timer timer
	}
	timer struct {
		_              uintptr
		_, _           uint8
		isChan, isFake bool
		_, _           uint32
		when, period   int64
		_              func()
		_              any
		seq            uintptr
		all            *timers
	}
	timers struct {
		_                         uintptr
		heap                      []timerWhen
		length                    atomic.Uint32
		_                         int32
		_                         uintptr
		earliest, earliestChanged atomic.Int64
	}
	timerWhen struct {
		timer *timer
		when  int64
	}
)
