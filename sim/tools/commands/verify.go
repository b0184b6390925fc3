package commands

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"runtime"
	"time"

	"github.com/spf13/cobra"

	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/timeline"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

type verifyFlags struct {
	exits      runFlags // for --bisect
	neighbours int
	workers    int
	memoryMiB  int64
	artefacts  string
	junit      string
	json       bool
}

func newVerify(r *sweep.Registry) *cobra.Command {
	var f verifyFlags
	c := &cobra.Command{
		Use:   "verify [FILE | FOLDER]...",
		Short: "Check that the bugs of saved failures are gone",
		Long: "Check that the bugs of saved failures are gone. Any change of a program shifts its runs,\n" +
			"so one run proves little. This command runs each schedule and then its neighbours, which\n" +
			"have other seeds, times and occurrences, or faults at nearby steps. The default is the\n" +
			"folder that sim keep writes. The same input gives the same answer:\n\n" +
			"  still fails      exit code 1: a run has the saved violation, even if it is a known\n" +
			"                   failure, or any violation that is not known\n" +
			"  passes           exit code 0: enough neighbours have reached the step, and none fails\n" +
			"  nothing proven   exit code 4: too few have reached it, or a folder is empty\n\n" +
			"The rate that sim keep has measured decides how many are enough: a bug that has become\n" +
			"half as frequent slips through once in 100 times.",
		Example: "  sim verify cluster.yaml --junit out/verify.xml\n" +
			"  git bisect run sim verify cluster.yaml /tmp/lost-note.json --bisect",
		RunE: func(c *cobra.Command, args []string) error { return f.exits.skip(f.run(c, r, args)) },
	}
	c.SetFlagErrorFunc(func(c *cobra.Command, err error) error { return f.exits.skip(badFlag(c, err)) })
	flags := c.Flags()
	flags.IntVar(&f.neighbours, "neighbours", 0, "run `N` neighbours of each schedule (default as many as a pass needs)")
	flags.IntVar(&f.workers, "workers", runtime.NumCPU(), "start `N` worker processes")
	memoryFlag(c, &f.memoryMiB)
	flags.StringVar(&f.artefacts, "artefacts", usualArtefacts, "save the schedules of failing runs in this `FOLDER`")
	flags.StringVar(&f.junit, "junit", "", "write JUnit XML to this `FILE`")
	flags.BoolVar(&f.json, "json", false, "print one JSON object")
	flags.BoolVar(&f.exits.bisect, "bisect", false, "for git bisect run: exit with 125 instead of 2 or 4, so that git skips the commit")
	return c
}

// newVerifier checks the flags that verify and keep share.
func newVerifier(r *sweep.Registry, workers, neighbours int, memoryMiB int64) (*sweep.Verify, error) {
	switch {
	case workers < 1 || workers > 1024:
		return nil, BadInputf("--workers %d: it must be from 1 to 1024", workers)
	case neighbours < 0 || neighbours > 1_000_000:
		return nil, BadInputf("--neighbours %d: it must be from 1 to 1000000", neighbours)
	}
	if err := checkMemory(memoryMiB); err != nil {
		return nil, err
	}
	pool := sweep.Pool{Command: r.SelfCommand, Workers: workers, Budget: sweep.Budget{MemoryBytes: memoryMiB << 20}}
	return &sweep.Verify{Registry: r, Pool: pool, Runs: neighbours}, nil
}

func (f *verifyFlags) run(c *cobra.Command, r *sweep.Registry, paths []string) error {
	verify, err := newVerifier(r, f.workers, f.neighbours, f.memoryMiB)
	if err != nil {
		return err
	}
	if len(paths) == 0 {
		paths = []string{r.FailuresFolder()}
	}
	all, err := f.read(r, paths)
	if err != nil {
		return err
	}
	defer Interruptible(c)()
	report := &sweep.VerifyReport{}
	for _, saved := range all {
		v, err := f.verify(c, verify, saved)
		if err != nil {
			return BadInputf("verify: %s: %w", saved.path, err)
		}
		report.Schedules = append(report.Schedules, v)
		if !f.json {
			printVerified(c.OutOrStdout(), r, v, c.Context().Err() != nil)
		}
	}
	report.Decide(c.Context().Err() != nil)
	if !f.json {
		fmt.Fprintf(c.OutOrStdout(), "%s passed=%d failed=%d unproven=%d\n",
			report.Verdict, report.Count(sweep.Passes), report.Count(sweep.StillFails), report.Count(sweep.Unproven))
	} else if err := PrintJSON(c.OutOrStdout(), report); err != nil {
		return err
	}
	if f.junit != "" {
		if err := sweep.WriteFile(f.junit, report.WriteJUnit); err != nil {
			return BadInputf("--junit: %w", err)
		}
	}
	return ExitWith(report.ExitCode)
}

// savedFailure is a file with its schedule, or an empty folder without one.
type savedFailure struct {
	path     string
	schedule *schedule.Schedule
}

// read reads all files first, so that a broken one is reported at once.
func (f *verifyFlags) read(r *sweep.Registry, paths []string) (all []savedFailure, err error) {
	for _, path := range paths {
		files, err := sweep.SavedFiles(path)
		if missing, ok := errors.AsType[*fs.PathError](err); ok && errors.Is(err, fs.ErrNotExist) {
			return nil, BadInputf("verify: %s: no such file or folder; sim keep saves failures in %s", missing.Path, r.FailuresFolder())
		} else if err != nil {
			return nil, BadInputf("verify: %w", err)
		}
		if len(files) == 0 {
			all = append(all, savedFailure{path: path})
		}
		for _, file := range files {
			s, err := readSaved(r, file)
			if err == nil {
				err = Distinct("verify", file, "--junit", f.junit)
			}
			if err != nil {
				return nil, err
			}
			all = append(all, savedFailure{path: file, schedule: &s})
		}
	}
	return all, nil
}

// readSaved is like readSchedule, but expects that the programs have changed.
func readSaved(r *sweep.Registry, path string) (s schedule.Schedule, err error) {
	if s, err = schedule.Read(path); err != nil {
		return s, Unreadable("verify", path, "sim keep", err)
	}
	if err := needsCluster(r, path, &s); err != nil {
		return s, err
	}
	if _, err := r.Lookup(s.Scenario); err != nil && s.Scenario != schedule.Defaults(0).Scenario {
		return s, BadInputf("verify: %s was saved for another simulation: %w", path, err)
	}
	return r.Trimmed(s), nil
}

func (f *verifyFlags) verify(c *cobra.Command, verify *sweep.Verify, saved savedFailure) (*sweep.Verified, error) {
	if saved.schedule == nil {
		return &sweep.Verified{File: saved.path, Answer: sweep.Unproven, Why: "the folder has no schedule (*.json); sim keep saves one"}, nil
	}
	shown := NewProgress(c.ErrOrStderr(), nil, 0)
	verify.Progress = shown.neighbours
	v, err := verify.Run(c.Context(), *saved.schedule)
	shown.End()
	if errors.Is(err, sweep.ErrWorker) {
		return nil, err
	}
	if err != nil { // the other files still get their answers
		v = &sweep.Verified{Answer: sweep.Unproven, Why: "it cannot be run: " + err.Error()}
	}
	v.File = saved.path
	if v.Fresh == nil {
		return v, nil
	}
	text := v.Fresh.JSON()
	digest := sha256.Sum256(text)
	path := filepath.Join(f.artefacts, fmt.Sprintf("verify-%x", digest[:4]), filepath.Base(saved.path))
	if err := sweep.WriteBytes(path, text); err != nil {
		fmt.Fprintf(c.ErrOrStderr(), "warning: the schedule that fails is not saved: %v\n", err)
	} else {
		v.FreshFile = path
	}
	return v, nil
}

func printVerified(w io.Writer, r *sweep.Registry, v *sweep.Verified, interrupted bool) {
	fmt.Fprintf(w, "%s: %v\n", timeline.Printable(v.File), v)
	switch {
	case v.FreshFile != "":
		fmt.Fprintf(w, "  %s %s\n", command(r, "explain"), quote(v.FreshFile))
	case interrupted: // the runs that are missing may have reached everything
	case v.Answer == sweep.Unproven && v.Unreached != "":
		fmt.Fprintf(w, "  If a step has another name now, write that into the file. If the fix has removed it, retire the test by\n"+
			"  deleting the file. To replace it, put the bug into the new code, sweep, and run: %s CAUSE\n", command(r, "keep"))
	case v.Neighbours > 0 && (v.Saved.Neighbours == 0 || v.Needed == 0):
		more := ""
		if v.Needed == 0 {
			more = fmt.Sprint(" --neighbours ", 5*v.Saved.Neighbours)
		}
		fmt.Fprintf(w, "  To measure the rate, run this on a version with the bug: %s %s%s\n", command(r, "keep"), quote(v.File), more)
	}
}

// neighbours shows how many neighbours have run.
func (p *Progress) neighbours(ran, failed int) {
	if time.Since(p.last) >= p.every {
		p.last = time.Now()
		p.show(fmt.Sprintf("%v  %d neighbours, %d failed", time.Since(p.began).Round(time.Second), ran, failed))
	}
}
