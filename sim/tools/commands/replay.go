package commands

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

// replayed is the output of "sim replay --json".
type replayed struct {
	Trace      string         `json:"trace"`
	Equal      bool           `json:"equal"`      // false if the replay differed, panicked or hung
	Events     uint64         `json:"events"`     // number of recorded events
	Build      string         `json:"build"`      // digest of the binary that recorded the trace
	OtherBuild bool           `json:"otherBuild"` // whether another binary recorded the trace
	Divergence *divergence    `json:"divergence,omitempty"`
	Outcome    *sweep.Outcome `json:"outcome,omitempty"`
}

type divergence struct {
	Seq    uint64   `json:"seq"`
	Before []string `json:"before"`
	// Recorded describes the first event that differs, as it was recorded. It is empty if the
	// recording had no more events.
	Recorded string `json:"recorded"`
	// Replayed describes the event of the replay that differs from the recorded one. It is empty if
	// the replay had no more events.
	Replayed string `json:"replayed"`
}

func newReplay(r *sweep.Registry) *cobra.Command {
	var asJSON bool
	c := &cobra.Command{
		Use:   "replay TRACE | FOLDER",
		Short: "Repeat a recorded run and compare every event",
		Long: "Repeat a recorded run and compare every event. If one differs, the first such event\n" +
			"is printed as recorded and as replayed, and the exit code is 3. If the replay panics\n" +
			"or hangs, it prints where, and the exit code is 1.\n\n" +
			"The recording is a trace that sim run --trace wrote, or the one in a folder that a\n" +
			"sweep left behind.",
		Example: "  sim run --seed 42 --trace t.bin && sim replay t.bin\n" +
			"  sim replay out/artefacts/mixed-3",
		Args: OneArg("the trace file that sim run --trace wrote, or the folder of a failed run"),
		RunE: func(c *cobra.Command, args []string) error {
			path, err := traceIn(r, args[0])
			if err != nil {
				return err
			}
			trace, err := sweep.OpenTrace(path)
			if err != nil {
				return Unreadable("replay", path, "sim run --seed N --trace FILE", err)
			}
			if err := adopt(c, r, path, &trace.Schedule); err != nil {
				return err
			}
			out, diverged, err := r.Replay(trace)
			if err != nil {
				return BadInputf("replay: %w", err)
			}
			if diverged == nil && out.Passed && r.Unaccepted(out) != "" {
				addViolation(out, checker.NothingProven, r.Unaccepted(out))
			}
			answer := replayOf(r, path, trace, out, diverged)
			if asJSON {
				err = PrintJSON(c.OutOrStdout(), answer)
			} else {
				if diverged != nil && r.Difference != nil {
					fmt.Fprintf(c.OutOrStdout(), "%s\n\n", r.Difference(diverged))
				}
				err = printReplay(c.OutOrStdout(), trace, answer)
			}
			if err != nil {
				return err
			}
			return ExitWith(replayCode(answer))
		},
	}
	c.Flags().BoolVar(&asJSON, "json", false, "print one JSON object")
	return c
}

// traceIn returns the path of the trace in the folder of a failed run. A path that is no folder is returned unchanged.
func traceIn(r *sweep.Registry, path string) (string, error) {
	if !isFolder(path) {
		return path, nil
	}
	trace := filepath.Join(path, sweep.TraceName)
	if _, err := os.Stat(trace); !errors.Is(err, fs.ErrNotExist) {
		return trace, nil
	}
	saved := filepath.Join(path, sweep.ScheduleName)
	if _, err := os.Stat(saved); err != nil {
		return "", BadInputf("replay: %s has no %s; name the folder of one failed run, such as out/artefacts/mixed-3",
			path, sweep.TraceName)
	}
	return "", BadInputf("replay: %s has no %s, because the run was not recorded; to repeat it: %s --schedule %s",
		path, sweep.TraceName, command(r, "run"), quote(saved))
}

func isFolder(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

func replayCode(a *replayed) int {
	switch {
	case a.Divergence != nil:
		return sweep.ExitNondeterministic
	case a.Outcome.Oracle() == checker.NothingProven:
		return sweep.ExitNothingProven
	case !a.Outcome.Passed:
		return sweep.ExitViolated
	default:
		return sweep.ExitPassed
	}
}

func replayOf(r *sweep.Registry, path string, trace *sweep.Recorded, out *sweep.Outcome, d *sweep.Divergence) *replayed {
	a := &replayed{Trace: path, Events: trace.Events, Build: trace.Build, Outcome: out, Equal: d == nil && out.Events > 0}
	if build, err := r.Build(); err == nil {
		a.OtherBuild = build != trace.Build
	}
	if d == nil {
		return a
	}
	a.Divergence = &divergence{Seq: d.Seq, Recorded: side(d.Recorded), Replayed: side(d.Replayed), Before: []string{}}
	for _, e := range d.Before {
		a.Divergence.Before = append(a.Divergence.Before, sweep.Describe(e))
	}
	return a
}

func side(e *sim.Event) string {
	if e == nil {
		return ""
	}
	return sweep.Describe(*e)
}

func printReplay(w io.Writer, trace *sweep.Recorded, a *replayed) error {
	s := &trace.Schedule
	if a.Equal {
		fmt.Fprintf(w, "%d events, all equal to the recording\n", a.Events)
		if a.Outcome.Oracle() == checker.NothingProven {
			fmt.Fprintln(w, a.Outcome.Violations[0].Message)
		}
		fmt.Fprintln(w, sweep.VerdictLine(a.Outcome))
		return nil
	}
	d := a.Divergence
	if d == nil {
		return sweep.Text(w, *s, a.Outcome, false)
	}
	fmt.Fprintln(w, "Equal up to here")
	for _, line := range d.Before {
		fmt.Fprintf(w, "  %s\n", line)
	}
	if len(d.Before) == 0 {
		fmt.Fprintln(w, "  (the first event differs)")
	}
	fmt.Fprintf(w, "\nrecorded  %s\nreplayed  %s\n\n", orEnded(d.Recorded), orEnded(d.Replayed))
	if a.OtherBuild {
		fmt.Fprintf(w, "The trace was recorded by another build, %s. Different code can make a different run.\n", a.Build)
	}
	fmt.Fprintf(w, "DIVERGED seed=%d scenario=%s event=%d of %d\n", s.Seed, s.Scenario, d.Seq, a.Events)
	return nil
}

func orEnded(side string) string {
	if side == "" {
		return "(no further event)"
	}
	return side
}
