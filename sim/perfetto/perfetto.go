// Package perfetto writes the story of a run in the Trace Event format. Perfetto (ui.perfetto.dev)
// and chrome://tracing open such files. The code is in internal/sim/tools/perfetto, whose documentation says what a file shows.
package perfetto

import (
	"io"

	core "github.com/lockstep-log/lockstep/internal/sim/tools/perfetto"
	"github.com/lockstep-log/lockstep/sim/story"
)

// Write writes the story as a trace file. The same story always gives the same bytes.
func Write(w io.Writer, s *story.Story) error { return core.Write(w, s) }
