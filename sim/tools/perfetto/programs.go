package perfetto

import "github.com/lockstep-log/lockstep/sim/timeline"

// program draws what a program has done.
func (d *drawing) program(m *timeline.Mark, text string) {
	thread, rank := "process", rankProcess
	switch m.Kind {
	case timeline.MarkLogged:
		thread, rank = "log", rankGroup
	case timeline.MarkConnection:
		thread, rank = "connections", rankGroup
	case timeline.MarkFile, timeline.MarkRefused, timeline.MarkLost:
		thread, rank = "files", rankGroup
	default:
	}
	d.instant(d.thread(d.node(m.Node), thread, rank), text, thread, m.AtNs, nil)
}
