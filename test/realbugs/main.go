// Realbugs measures how fast the simulator finds known bugs in releases of other people's programs. Each system has a
// folder beside this file. The pages beside it have the rules and the results, and
// "go run ./test/realbugs --help" the commands.
//
//	bugs.go      the files bugs.yaml and known.yaml of a system
//	release.go   a copy of a system with another release
//	install.go   the releases and settings of a system that is no Go module
//	search.go    sweeps a release until its bugs are found
//	judge.go     decides whether a run has failed for the reason of a bug
//	measure.go   the commands measure and confirm
//	compare.go   the command compare
//	replay.go    the command replay
//	results.go   the file results.json of a system, and what counts as found
//	page.go      the tables of the manual
package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/spf13/pflag"

	"github.com/lockstep-log/lockstep/sim/programs/clusterfile"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

const usage = `usage: go run ./test/realbugs [COMMAND] [SYSTEM | SYSTEM/BUG]... [FLAGS]

Run it in the root of the repository. Without a system, it takes all. All times are processor time, without builds.

  measure   the default: sweeps each bad release until its bugs are found, and then confirms them
  confirm   shrinks the saved schedule of each bug, and makes sure that the fixed release does not have the bug
  compare   only sweeps, with several ranges of seeds, and prints the median time to find; it saves nothing
  replay    checks that each saved schedule or a neighbour shows its bug, unless its release cannot be installed
  copy      makes the copies with the bad and fixed releases, and prints their cluster files for the commands of sim
  page      writes the saved results into the pages in ` + home + `

`

// bench has the options of a command.
type bench struct {
	out, log io.Writer // results and progress

	budget     time.Duration // 0 for that of the system's benchmark
	first      uint64
	shrinkRuns int
	control    time.Duration // negative if it depends on the time to find
	ranges     int
	update     bool

	skipsMissing bool // it is no error if a release cannot be installed
}

func (b *bench) budgetFor(s *system) time.Duration { return cmp.Or(b.budget, s.benchmark().budget) }

func main() {
	if len(os.Args) == 2 && (os.Args[1] == sweep.WorkerCommand || os.Args[1] == judgeCommand) {
		if err := serve(os.Args[1]); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(2)
		}
		return
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := run(ctx, os.Args[1:], os.Stdout, os.Stderr)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "realbugs:", err)
		os.Exit(1)
	}
}

// serve is the main function of a process that makes runs for its parent.
func serve(command string) error {
	signal.Ignore(os.Interrupt, syscall.SIGTERM) // otherwise an interrupted run would count as a crash
	r, err := clusterfile.Inherited()
	switch {
	case err != nil:
		return err
	case r == nil:
		return fmt.Errorf("%s is only for the processes that this command starts", command)
	case command == judgeCommand:
		return answer(r, os.Stdin, os.Stdout)
	default:
		return r.Worker(os.Stdin, os.Stdout)
	}
}

func run(ctx context.Context, args []string, out, log io.Writer) error {
	b := &bench{out: out, log: log}
	flags := pflag.NewFlagSet("realbugs", pflag.ContinueOnError)
	flags.DurationVar(&b.budget, "budget", 0, "time for the sweep of a bad release (default 30m, 15m for other languages, and 2m for one fault), or for the replay of a schedule (default 1m, but at least 20 neighbours)")
	flags.Uint64Var(&b.first, "first", 1, "the first seed")
	flags.IntVar(&b.shrinkRuns, "shrink", 300, "how many runs shrinking may make for a bug; 0 leaves it out, and keeps a saved schedule that shows the bug")
	flags.DurationVar(&b.control, "control", 0, "time for the sweep of a fixed release; 0 leaves it out (default five times the time to find, from 1m to the budget; for other languages, the time to find)")
	flags.IntVar(&b.ranges, "ranges", 5, "how many ranges of seeds compare sweeps; they begin a million apart")
	flags.BoolVar(&b.update, "update", false, "replay saves the run that shows the bug, and removes a schedule for which it finds none")
	flags.Usage = func() { fmt.Fprint(out, usage, flags.FlagUsages()) }
	if err := flags.Parse(args); errors.Is(err, pflag.ErrHelp) {
		return nil
	} else if err != nil {
		return err
	}
	if flags.Changed("budget") && b.budget <= 0 || b.ranges < 1 || b.shrinkRuns < 0 || b.control < 0 {
		return errors.New("--budget and --ranges must be more than 0, and --shrink and --control must not be negative")
	}
	if !flags.Changed("control") {
		b.control = -1
	}
	commands := map[string]func(context.Context, *system) error{
		"measure": b.measure, "confirm": b.confirm, "compare": b.compare, "replay": b.replay, "copy": b.copies,
	}
	command, names := b.measure, flags.Args()
	if flags.Arg(0) == "page" {
		return errors.Join(goPrograms.writePage(), otherLanguages.writePage(), oneFault.writePage())
	} else if named := commands[flags.Arg(0)]; named != nil {
		command, names = named, names[1:]
	}
	b.skipsMissing = flags.Arg(0) == "replay"
	systems, err := choose(names)
	if err != nil {
		return err
	}
	for _, s := range systems {
		if failed := command(ctx, s); ctx.Err() != nil {
			return errors.New("interrupted")
		} else if failed != nil {
			err = errors.Join(err, fmt.Errorf("%s: %w", s.name, failed))
		}
	}
	return err
}
