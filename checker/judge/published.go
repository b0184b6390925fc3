package judge

import (
	"fmt"
	"hash/crc32"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
	"github.com/lockstep-log/lockstep/sim/runs"
)

// oraclePublished is the oracle for the promise of metadata.State. Each state shares memory with those before it, so a
// command that changes a list in place also changes states that others hold, even if the command is then refused.
var oraclePublished = runs.Declare(runs.Managed, checker.Oracle{
	Name: "published-state", About: "a state of the metadata never changes once a node has shown it",
	Meaning: "A node has changed its metadata outside of the log, so it may differ from that of the other nodes.",
})

// Published is the state of the oracle published-state.
type Published struct {
	*Judge
	shown perProcess[shownState]
	buf   []byte
}

// shownState is the newest state that a process has shown, with the checksum that it had then.
type shownState struct {
	state *metadata.State
	sum   uint32
}

// judgePublished checks the state that a process has shown last. Unless `always` is set, it does so only if the process has
// a newer one now.
func (c *Published) judgePublished(p *view.Process, always bool) {
	if p == nil || p.Node == nil {
		return
	}
	shown, now := c.shown.of(p), p.Node.Cluster()
	if now == nil || now == shown.state && !always {
		return
	}
	if shown.state != nil {
		problem := ""
		if sum := c.sumOf(shown.state); sum != shown.sum {
			problem, shown.sum = fmt.Sprintf("node %d has changed version %d of its metadata after it had shown it", p.Host.ID, shown.state.Version()), sum
		}
		c.found.Rule(oraclePublished, problem)
	}
	if now != shown.state {
		*shown = shownState{now, c.sumOf(now)}
	}
}

func (c *Published) sumOf(s *metadata.State) uint32 {
	c.buf = s.Append(c.buf[:0])
	return crc32.ChecksumIEEE(c.buf)
}
