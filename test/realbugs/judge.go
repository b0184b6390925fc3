package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/internal/sim/known"
	"github.com/lockstep-log/lockstep/internal/sim/schedule"
	"github.com/lockstep-log/lockstep/internal/sim/tools/explore"
)

// judgeCommand makes this program judge one run. That needs a process of its own, because a run may hang.
const judgeCommand = "judge"

// question is the input of that command.
type question struct {
	Schedule json.RawMessage
	Known    known.List
}

// answer runs the schedule of a question, and writes its outcome.
func answer(r *explore.Registry, in io.Reader, out io.Writer) error {
	var q question
	if err := json.NewDecoder(in).Decode(&q); err != nil {
		return err
	}
	s, err := schedule.Parse(q.Schedule)
	if err != nil {
		return err
	}
	r.Known = q.Known
	outcome, err := r.Run(s, explore.Recording{})
	if err != nil {
		return err
	}
	return json.NewEncoder(out).Encode(outcome)
}

// shows runs a schedule, and returns the violation that is the bug. If there is none, it says why. Only this bug is
// known in the run, because a violation that matches two patterns counts for the first.
func (r *release) shows(ctx context.Context, s schedule.Schedule, b *bug) (shown *explore.Violation, why string, err error) {
	self, err := os.Executable()
	if err != nil {
		return nil, "", err
	}
	input, err := json.Marshal(question{s.JSON(), b.patterns})
	if err != nil {
		return nil, "", err
	}
	c := exec.CommandContext(ctx, self, judgeCommand)
	c.Env, c.Stdin = append(os.Environ(), r.WorkerEnv...), bytes.NewReader(input)
	text, err := output(c)
	var o explore.Outcome
	if err == nil {
		err = json.Unmarshal([]byte(text), &o)
	}
	switch {
	case err != nil:
		return nil, "", err
	case len(o.Known) > 0:
		return &o.Known[0], "", nil
	case len(o.Violations) > 0:
		return nil, "the run fails otherwise: " + summary(&o.Violations[0]), nil
	default:
		return nil, "the run passes", nil
	}
}

// showsSaved is shows for the schedule in a file.
func (r *release) showsSaved(ctx context.Context, path string, b *bug) (shown *explore.Violation, why string, err error) {
	s, err := readSchedule(path)
	if err != nil {
		return nil, "", err
	}
	if len(r.settings) > 0 && s.Settings == nil {
		s.Settings = map[string]string{}
	}
	maps.Copy(s.Settings, r.settings)
	return r.shows(ctx, r.Trimmed(s), b)
}

// patternsOf returns the patterns of some bugs.
func patternsOf(bugs []*bug) (all known.List) {
	for _, b := range bugs {
		all = slices.Concat(all, b.patterns)
	}
	return all
}

func summary(v *explore.Violation) string { return firstLine(v.Oracle + ": " + v.Message) }

func firstLine(text string) string {
	line, _, _ := strings.Cut(text, "\n")
	return fmt.Sprintf("%.200s", line)
}
