package main

import (
	"fmt"
	"log"
	"path"
	"runtime"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/test/realbugs/raft/api"
)

// LogGoroutines logs where the goroutines of the library wait, which helps to explain why a cluster is stuck.
func (*Service) LogGoroutines(_ bool, _ *api.Answer) error { //nolint:unparam // net/rpc demands this signature
	records := make([]runtime.StackRecord, 2*runtime.NumGoroutine())
	n, _ := runtime.GoroutineProfile(records) // if there is not enough room, the records stay empty
	var places []string
	for _, record := range records[:min(n, len(records))] {
		frames := runtime.CallersFrames(record.Stack())
		for frame, more := frames.Next(); more; frame, more = frames.Next() {
			if name, ok := strings.CutPrefix(frame.Function, "github.com/hashicorp/raft."); ok {
				places = append(places, fmt.Sprintf("%s at %s:%d", name, path.Base(frame.File), frame.Line))
				break
			}
		}
	}
	slices.Sort(places)
	for _, place := range slices.Compact(places) {
		log.Println("a goroutine waits in", place)
	}
	return nil
}
