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

	"github.com/lockstep-log/lockstep/sim/known"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

// judgeCommand makes this program judge one run. That needs a process of its own, because a run may hang.
const judgeCommand = "judge"

// question is the input of that command.
type question struct {
	Schedule json.RawMessage
	Known    known.List
}

// answer runs the schedule of a question, and writes its outcome.
func answer(r *sweep.Registry, in io.Reader, out io.Writer) error {
	var q question
	if err := json.NewDecoder(in).Decode(&q); err != nil {
		return err
	}
	s, err := schedule.Parse(q.Schedule)
	if err != nil {
		return err
	}
	r.Known = q.Known
	outcome, err := r.Run(s, sweep.Recording{})
	if err != nil {
		return err
	}
	return json.NewEncoder(out).Encode(outcome)
}

// shows reports whether the run of a schedule has a bug. Only this bug is
// known in the run, because a violation that matches two patterns counts for the first.
func (r *release) shows(ctx context.Context, s schedule.Schedule, b *bug) (bool, error) {
	self, err := os.Executable()
	if err != nil {
		return false, err
	}
	input, err := json.Marshal(question{s.JSON(), b.patterns})
	if err != nil {
		return false, err
	}
	c := exec.CommandContext(ctx, self, judgeCommand)
	c.Env, c.Stdin = append(os.Environ(), r.WorkerEnv...), bytes.NewReader(input)
	text, err := output(c)
	var o sweep.Outcome
	if err == nil {
		err = json.Unmarshal([]byte(text), &o)
	}
	return len(o.Known) > 0, err
}

// showsSaved is shows for the schedule in a file.
func (r *release) showsSaved(ctx context.Context, path string, b *bug) (bool, error) {
	s, err := r.read(path)
	if err != nil {
		return false, err
	}
	return r.shows(ctx, s, b)
}

// read returns the schedule in a file, with the settings of this release.
func (r *release) read(path string) (schedule.Schedule, error) {
	s, err := readSchedule(path)
	if err != nil {
		return s, err
	}
	if len(r.settings) > 0 && s.Settings == nil {
		s.Settings = map[string]string{}
	}
	maps.Copy(s.Settings, r.settings)
	return r.Trimmed(s), nil
}

// isBug reports whether a violation is one of the bugs that the pool of its run knows.
func isBug(v sweep.Violation) bool { return v.Known != "" }

// patternsOf returns the patterns of some bugs.
func patternsOf(bugs []*bug) (all known.List) {
	for _, b := range bugs {
		all = slices.Concat(all, b.patterns)
	}
	return all
}

func summary(v *sweep.Violation) string { return firstLine(v.Oracle + ": " + v.Message) }

func firstLine(text string) string {
	line, _, _ := strings.Cut(text, "\n")
	return fmt.Sprintf("%.200s", line)
}
