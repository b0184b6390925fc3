package probes

import (
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/checker"
)

// isCompacted reports whether a file is a compacted segment. The name of such a file ends in a
// hexadecimal number, its generation, which is at least 80000000.
func isCompacted(file string) bool {
	_, generation, found := strings.Cut(file, ".log.")
	return found && generation >= "8"
}

// Tombstones counts the acknowledged tombstones that compaction has removed together with all other
// records of their key.
func (p *Prober) Tombstones(ops []checker.Op, logs []checker.Log) {
	keys := map[string]string{} // the key of each value
	for i := range ops {
		for k, key := range ops[i].Keys {
			keys[ops[i].Values[k]] = key
		}
	}
	for i := range logs {
		l := &logs[i]
		if l.CompactedTo == 0 {
			continue
		}
		left := map[string]bool{}
		for _, r := range l.Records {
			left[keys[r.Value]] = true
		}
		for k := range ops {
			op := &ops[k]
			if op.Outcome != checker.OK || op.Topic != l.Topic || op.Partition != l.Partition {
				continue
			}
			gone := func(i int) bool { return op.Offset+int64(i) >= l.StartOffset && !left[op.Keys[i]] }
			p.ReachIf(slices.ContainsFunc(op.Tombstones, gone), TombstoneGone)
		}
	}
}
