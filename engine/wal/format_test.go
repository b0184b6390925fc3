package wal_test

import (
	"errors"
	"testing"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine/wal"
	"github.com/lockstep-log/lockstep/sim"
)

// TestAFormattedLogIsDurable ends a process at each operation of Format. If a later Format returns
// ErrFormatted, the log must survive a power loss.
func TestAFormattedLogIsDurable(t *testing.T) {
	found := 0
	for died, ended := 1, false; !ended; died++ {
		scheduler := sim.New(uint64(died))
		m := boot(t, scheduler, diskmodel.New(scheduler, 1, diskmodel.DefaultConfig()))
		ended = !m.interrupt(-1, died, func(done func()) { m.log.Format(nil, func(error) { done() }) })
		m.end(-1)
		m = boot(t, scheduler, m.disk)
		var err error
		m.await(func(done func()) { m.log.Format(nil, func(e error) { err = e; done() }) })
		if errors.Is(err, wal.ErrFormatted) {
			found++
		} else if err != nil {
			t.Fatalf("operation %d: %v", died, err)
		}
		m.end(int(diskmodel.LoseAll))
		m = boot(t, scheduler, m.disk)
		m.open()
		m.tasks.Stop()
	}
	if found < 2 {
		t.Errorf("%d logs were found formatted: the crash never came between the names and their sync", found)
	}
}
