package adapter

import (
	"fmt"
	"time"

	"github.com/lockstep-log/lockstep/engine/readiness"
)

// diskRoom describes the file system with the data directory.
type diskRoom struct {
	freeBytes, sizeBytes uint64
	known                bool
}

// measureRoom updates Node.room. It waits for the disk, so probes, metrics and the status only read its result.
func (n *Node) measureRoom() {
	free, size, known := n.disk.Room()
	n.room.Store(&diskRoom{freeBytes: free, sizeBytes: size, known: known})
}

// repeat calls f at intervals, on a goroutine of its own, until the node stops.
func (n *Node) repeat(interval time.Duration, f func()) {
	n.serves.Go(func() {
		every := time.NewTicker(interval)
		defer every.Stop()
		for {
			select {
			case <-every.C:
				f()
			case <-n.ctx.Done():
				return
			}
		}
	})
}

// watchDisk starts to measure the free space, and to log when the disk hangs and when it works again.
func (n *Node) watchDisk() {
	n.repeat(watchEvery, n.measureRoom)
	var logged time.Time // zero while the disk works
	n.repeat(time.Second, func() {
		switch why := n.diskHangs(); {
		case why != "" && time.Since(logged) >= warnEvery:
			logged = time.Now()
			n.log.Error(why, "directory", n.cfg.Data)
		case why == "" && !logged.IsZero():
			logged = time.Time{}
			n.log.Warn("the disk works again", "directory", n.cfg.Data)
		}
	})
}

// diskHangs says that the disk hangs, whatever those of other nodes do. It returns "" if the disk works.
func (n *Node) diskHangs() string {
	stall := n.disk.Stalled()
	if stall < readiness.DiskHangsAfter {
		return ""
	}
	return fmt.Sprintf("the disk hangs: it has completed nothing for %v; check the disk and the kernel's log", stall.Truncate(time.Second))
}
