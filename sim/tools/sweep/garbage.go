package sweep

import (
	"runtime"
	"runtime/debug"
)

// WorkerHeapBytes is the heap size above which a worker collects garbage more often.
const WorkerHeapBytes = 160 << 20

// collectAbove is the heap size above which a process collects garbage before its next run.
const collectAbove = 32 << 20

// CollectRarely prepares this process for many runs, one after the other. A garbage collection
// during a run is expensive, because the nodes, their disks and the history are all in use. So
// collections are rare until the process needs about WorkerHeapBytes of memory.
func CollectRarely() {
	debug.SetGCPercent(1600)
	debug.SetMemoryLimit(WorkerHeapBytes)
}

// CollectBetweenRuns collects garbage if earlier runs have left much of it. Between two runs almost
// no memory is in use, so this takes little time. It reports whether the runs have leaked so much that the
// collections during further runs would slow these down.
func CollectBetweenRuns() (leaked bool) {
	var m runtime.MemStats
	if runtime.ReadMemStats(&m); m.HeapAlloc <= collectAbove {
		return false
	}
	runtime.GC()
	runtime.ReadMemStats(&m)
	return m.HeapAlloc > WorkerHeapBytes/2
}
