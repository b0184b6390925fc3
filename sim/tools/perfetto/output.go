package perfetto

import (
	"bufio"
	"encoding/json"
	"io"
	"strconv"

	"github.com/lockstep-log/lockstep/sim/tools/story"
)

// event is an element of traceEvents. The phase decides which fields are used.
type event struct {
	Phase    phase  `json:"ph"`
	Name     string `json:"name"`
	Category string `json:"cat,omitempty"`
	At       int64  `json:"ts"`            // in microseconds
	Dur      *int64 `json:"dur,omitempty"` // in microseconds
	Pid      uint64 `json:"pid"`
	Tid      uint64 `json:"tid"`
	Scope    string `json:"s,omitempty"`     // how widely an event without a duration is drawn; "t" means on its own thread only
	ID       uint64 `json:"id,omitempty"`    // id of an arrow, the same at both ends
	Bind     string `json:"bp,omitempty"`    // "e": the arrow ends in the slice that encloses it, not in the next one
	Colour   string `json:"cname,omitempty"` // used only by chrome://tracing
	Args     any    `json:"args,omitempty"`
}

// phase is the kind of an event.
type phase string

const (
	complete   phase = "X" // a slice with its duration
	instant    phase = "i"
	counter    phase = "C"
	flowStart  phase = "s"
	flowFinish phase = "f"
	metadata   phase = "M"
)

// output writes events one by one, so that the events of a long run need not fit into memory.
type output struct {
	w     *bufio.Writer
	begun bool
	err   error // the first error; nothing is written after it
}

func newOutput(w io.Writer) *output {
	o := &output{w: bufio.NewWriterSize(w, 64<<10)}
	o.text(`{"displayTimeUnit":"ms","traceEvents":[` + "\n")
	return o
}

func (o *output) text(s string) {
	if o.err == nil {
		_, o.err = o.w.WriteString(s)
	}
}

func (o *output) put(e event) {
	if o.err != nil {
		return
	}
	b, err := json.Marshal(e)
	if err != nil {
		o.err = err
		return
	}
	if o.begun {
		o.text(",\n")
	}
	o.begun = true
	o.text(string(b))
}

// end completes the file. It returns the first error of all writes.
func (o *output) end(s *story.Story) error {
	about, err := json.Marshal(map[string]string{"scenario": s.Scenario, "seed": strconv.FormatUint(s.Seed, 10)})
	if o.err == nil {
		o.err = err
	}
	o.text("\n],\"otherData\":" + string(about) + "}\n")
	if o.err != nil {
		return o.err
	}
	return o.w.Flush()
}
