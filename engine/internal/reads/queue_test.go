package reads

import "testing"

// disk adds reads to a queue with room for 100 bytes, and notes which of them have begun.
type disk struct {
	*Queue
	t     *testing.T
	begun string
}

func newDisk(t *testing.T) *disk { return &disk{Queue: NewQueue(100), t: t} }

func (d *disk) add(name string, r Read) Read {
	d.Add(r, func() { d.begun += name })
	return r
}

func (d *disk) want(begun string, runningBytes int64) {
	d.t.Helper()
	if d.begun != begun || d.RunningBytes() != runningBytes {
		d.t.Fatalf("%q have begun and %d bytes run, want %q and %d", d.begun, d.RunningBytes(), begun, runningBytes)
	}
}

func TestReadsBeginInTheirOrder(t *testing.T) {
	d := newDisk(t)
	a := d.add("a", Read{Bytes: 60})
	d.add("b", Read{Bytes: 90})
	d.add("c", Read{Bytes: 10}) // it would fit, but small reads must not starve large ones
	d.want("a", 60)
	d.Done(a)
	d.want("abc", 100)
}

func TestAReadBeyondTheLimitRunsAlone(t *testing.T) {
	d := newDisk(t)
	a := d.add("a", Read{Bytes: 1})
	b := d.add("b", Read{Bytes: 500})
	d.add("c", Read{Bytes: 1})
	d.want("a", 1)
	d.Done(a)
	d.want("ab", 500)
	d.Done(b)
	d.want("abc", 1)
}

func TestAReadFromMemoryNeverWaits(t *testing.T) {
	d := newDisk(t)
	d.add("a", Read{Bytes: 500, Single: true})
	d.add("b", Read{Bytes: 1})
	if d.Refuses(d.add("c", Read{Single: true})) {
		t.Error("a read from memory is refused")
	}
	d.want("ac", 500)
}

func TestAReadThatCompletesAResponseGoesFirst(t *testing.T) {
	d := newDisk(t)
	a := d.add("a", Read{Bytes: 100})
	d.add("b", Read{Bytes: 100})
	d.add("c", Read{Bytes: 100, Completes: true})
	d.Done(a)
	d.want("ac", 100)
}

func TestOnlySingleReadsAreRefusedAndOnlyOnABusyDisk(t *testing.T) {
	d := newDisk(t)
	large := Read{Bytes: 90, Single: true}
	first := d.add("a", Read{Bytes: 30, Single: true})
	if d.Refuses(large) {
		t.Error("a read is refused although the disk is not busy")
	}
	d.add("b", Read{Bytes: 60})
	if !d.Refuses(large) {
		t.Error("the single reads may exceed the limit on a busy disk")
	}
	if d.Refuses(Read{Bytes: 90}) || d.Refuses(Read{Bytes: 70, Single: true}) {
		t.Error("a read is refused that is not single, or that fits")
	}
	d.Done(first)
	if d.Refuses(large) {
		t.Error("a single read still counts after its end")
	}
}

func TestHeldBytesHaveALimitOfTheirOwn(t *testing.T) {
	d := newDisk(t)
	if !d.TryHold(70) || d.TryHold(31) || !d.TryHold(30) {
		t.Fatal("fetches cannot hold exactly 100 bytes")
	}
	d.add("a", Read{Bytes: 50})
	d.add("b", Read{Bytes: 50})
	d.want("ab", 100)
	d.Unhold(70)
	if !d.TryHold(70) {
		t.Error("bytes still count after Unhold")
	}
}

func TestReadsThatEndAtOnceDoNotNest(t *testing.T) {
	d := newDisk(t)
	r := d.add("", Read{Bytes: 100})
	for range 3 {
		d.Add(r, func() {
			d.begun += "("
			d.Done(r)
			d.begun += ")"
		})
	}
	d.Done(r)
	d.want("()()()", 0)
}

func TestNoReadBeginsAfterStop(t *testing.T) {
	d := newDisk(t)
	a := d.add("a", Read{Bytes: 100})
	d.add("b", Read{Bytes: 100})
	d.Stop()
	d.Done(a)
	d.want("a", 0)
}
