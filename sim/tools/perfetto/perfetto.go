package perfetto

import (
	"io"

	"github.com/lockstep-log/lockstep/sim/tools/story"
)

// Write writes the story as a trace file. The same story always gives the same bytes.
func Write(w io.Writer, s *story.Story) error {
	out := newOutput(w)
	d := newDrawing(out, s)
	d.cluster()
	clients := newClients(d)
	replicas := newReplicas(d)
	s.Walk(func(e *story.Event, text string, after *story.States) {
		switch e.Kind {
		case story.OfNode:
			replicas.event(&e.Engine, text, after)
		case story.Requested:
			clients.requested(e.Attempt, text)
		case story.Answered:
			clients.answered(e.Attempt, text)
		case story.OfProgram:
			d.program(e.Mark, text)
		case story.FaultBegan, story.FaultEnded: // drawn by drawing.cluster
		}
	})
	replicas.end()
	clients.end()
	d.messages(clients)
	d.disks()
	return out.end(s)
}
