package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"

	"github.com/lockstep-log/lockstep/internal/sim/schedule"
	"github.com/lockstep-log/lockstep/internal/sim/tools/explore"
	"github.com/lockstep-log/lockstep/internal/sim/tools/story"
)

// tellCommand makes this program explain one run. That needs a process of its own, because a run may hang.
const tellCommand = "tell"

// told is a failure of a run, with what "sim explain --all --pivot=false" says about it.
type told struct{ Oracle, Message, Story string }

func failureText(oracle, message string) string { return oracle + ": " + message }

// serveStories runs the schedule of its input, and writes a list of told.
func serveStories(r *explore.Registry, in io.Reader, out io.Writer) error {
	var s schedule.Schedule
	if err := json.NewDecoder(in).Decode(&s); err != nil {
		return err
	}
	whole, outcome, err := r.Watch(s, explore.Recording{})
	if err != nil {
		return err
	}
	var all []told
	if whole == nil { // the run has not ended
		for _, v := range outcome.Violations {
			all = append(all, told{v.Oracle, v.Message, v.Message + "\n" + v.Details})
		}
		return json.NewEncoder(out).Encode(all)
	}
	for _, v := range whole.Violations {
		var text strings.Builder
		_ = (&story.Explanation{Story: whole, Violation: v, Others: len(whole.Violations) - 1}).Write(&text) // writing to memory cannot fail
		all = append(all, told{v.Oracle, v.Message, text.String()})
	}
	return json.NewEncoder(out).Encode(all)
}

// tell runs a schedule, and returns its failures.
func (r *release) tell(ctx context.Context, s schedule.Schedule) (failures []told, err error) {
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	c := exec.CommandContext(ctx, self, tellCommand)
	c.Env, c.Stdin = append(os.Environ(), r.WorkerEnv...), bytes.NewReader(s.JSON())
	text, err := output(c)
	if err != nil {
		return nil, err
	}
	return failures, json.Unmarshal([]byte(text), &failures)
}

// among returns the failure of a run that shows the bug. If there is none, it says why.
func (b *bug) among(failures []told) (shown *told, why string) {
	if len(failures) == 0 {
		return nil, "the run passes"
	}
	why = "the run fails otherwise: " + firstLine(failureText(failures[0].Oracle, failures[0].Message))
next:
	for i, f := range failures {
		if !b.failure.MatchString(failureText(f.Oracle, f.Message)) {
			continue
		}
		for _, part := range b.story {
			if !part.MatchString(f.Story) {
				why = fmt.Sprintf("the failure matches, but its story lacks %#q", part)
				continue next
			}
		}
		return &failures[i], ""
	}
	return nil, why
}

func firstLine(text string) string {
	line, _, _ := strings.Cut(text, "\n")
	return fmt.Sprintf("%.200s", line)
}
