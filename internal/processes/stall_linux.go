package processes

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

// scheduled returns for how long the threads of a process and of its descendants have run, and have waited for a processor.
// It skips files that cannot be read, because threads end at any time, and some kernels lack the files.
func scheduled(pid int) (ran, waited time.Duration) {
	threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*", pid))
	for _, thread := range threads {
		var r, w time.Duration
		stat, _ := os.ReadFile(thread + "/schedstat")
		if _, err := fmt.Sscan(string(stat), &r, &w); err == nil {
			ran += r
			waited += w
		}
		children, _ := os.ReadFile(thread + "/children")
		for word := range strings.FieldsSeq(string(children)) {
			if child, err := strconv.Atoi(word); err == nil {
				r, w = scheduled(child)
				ran += r
				waited += w
			}
		}
	}
	if ran == 0 {
		ran, _ = Of(pid)
	}
	return ran, waited
}
