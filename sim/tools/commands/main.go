package commands

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/lockstep-log/lockstep/internal/input/flags"
	"github.com/lockstep-log/lockstep/internal/input/waiting"
	"github.com/lockstep-log/lockstep/internal/shell"
	"github.com/lockstep-log/lockstep/internal/version"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

// bisectSkip is the exit code that makes git bisect skip a commit.
const bisectSkip = 125

// exit is an error that carries an exit code. If it has no cause, no error message is printed,
// because the command has already printed its result.
type exit struct {
	code  int
	cause error
}

func (e *exit) Error() string {
	if e.cause == nil {
		return fmt.Sprintf("exit code %d", e.code)
	}
	return e.cause.Error()
}

func (e *exit) Unwrap() error { return e.cause }

// ExitWith returns the error that ends a command with this exit code and without a
// message. It is nil for sweep.ExitPassed.
func ExitWith(code int) error {
	if code == sweep.ExitPassed {
		return nil
	}
	return &exit{code: code}
}

// BadInputf returns an error that ends the command with the exit code sweep.ExitBadInput.
func BadInputf(format string, args ...any) error {
	return &exit{sweep.ExitBadInput, fmt.Errorf(format, args...)}
}

// Interruptible cancels the command's context on the first SIGINT or SIGTERM, so that the command
// can save its results. The second signal ends the process at once.
func Interruptible(c *cobra.Command) (stop func()) {
	ctx, stop := signal.NotifyContext(c.Context(), os.Interrupt, syscall.SIGTERM)
	context.AfterFunc(ctx, stop)
	c.SetContext(ctx)
	return stop
}

// Run runs a command line and returns its exit code.
func Run(ctx context.Context, r sweep.Registry, args []string, in io.Reader, out, errs io.Writer) int {
	return (&Tool{Registry: &r, Version: version.Text()}).Run(ctx, args, in, out, errs)
}

// Tool is the command sim for one guest, with what this guest adds to the commands that all guests have.
type Tool struct {
	Registry *sweep.Registry
	Version  string           // what --version prints
	Commands []*cobra.Command // further commands
	// References has the reference workloads, for the command list.
	References []Listed
	// Clusters lets the commands take a cluster file, whose programs then run instead of Registry. It may be nil.
	Clusters *Clusters
}

// MoreCommands returns the commands that only this binary has. It lets cmd/sim add some whose dependencies the users of
// package sim/cli should not have to compile.
var MoreCommands = func() []*cobra.Command { return nil }

// Run runs a command line and returns its exit code.
func (t *Tool) Run(ctx context.Context, args []string, in io.Reader, out, errs io.Writer) int {
	root := t.newRoot()
	root.SetArgs(args)
	root.SetIn(in)
	root.SetOut(out)
	root.SetErr(errs)
	err := root.ExecuteContext(ctx)
	if err == nil {
		return sweep.ExitPassed
	}
	e, coded := errors.AsType[*exit](err)
	if !coded {
		// Cobra has returned the error because a flag or a command is unknown.
		e = &exit{sweep.ExitBadInput, err}
	}
	if e.cause != nil {
		fmt.Fprintf(errs, "sim: %v\n", e.cause)
	}
	return e.code
}

func (t *Tool) newRoot() *cobra.Command {
	const short = "Test programs in a deterministic simulator that injects faults"
	r := t.Registry
	root := &cobra.Command{
		Use:     "sim",
		Version: t.Version,
		Short:   short,
		Long: short + ".\n\n" +
			"The code that runs in production meets crashes, network partitions and damaged disks,\n" +
			"and a seed repeats each run exactly. The seed gives a schedule: the cluster, its load\n" +
			"and its faults. Checks, called oracles, judge what the clients were answered and what\n" +
			"the disks held.\n\n" + t.whatRuns() +
			"Exit codes: 0 passed, 1 an oracle failed or the run hangs, 2 bad usage or unreadable input,\n" +
			"3 not deterministic, 4 nothing was proven, 130 interrupted.",
		SilenceUsage:  true,
		SilenceErrors: true,
	}
	root.SetVersionTemplate("{{.Version}}")
	root.SetFlagErrorFunc(badFlag)
	root.AddCommand(t.withCluster(newSweep(r)), t.withClusterName(newMerge(r)), t.withClusterName(newReport(r)), t.withCluster(newShrink(r)), t.withCluster(newList(t)), newWorker(t))
	root.AddCommand(t.withCluster(newKeep(r)), t.withCluster(newVerify(r)))
	root.AddCommand(t.Commands...)
	root.AddCommand(MoreCommands()...)
	if t.Clusters != nil {
		root.AddCommand(t.withCluster(newInspect(r)))
	}
	if t.Clusters != nil && t.Clusters.Known != nil {
		root.AddCommand(t.withClusterName(newKnown(t)))
	}
	for _, c := range []*cobra.Command{newRun(r), newReplay(r), newExplain(r)} {
		root.AddCommand(t.withCluster(ShowingWork(c)))
	}
	groupCommands(root)
	flags.Spell(root)
	return root
}

// commandGroups has the groups in which --help lists the commands, in the order in which people need them.
var commandGroups = []struct {
	title    string
	commands []string
}{
	{"Find failures:", []string{"run", "sweep", "crashpoints", "init", "list"}},
	{"Understand a failure:", []string{"explain", "shrink", "replay", "inspect", "check"}},
	{"Keep it fixed:", []string{"keep", "verify", "known"}},
	{"Read the reports of sweeps:", []string{"merge", "report"}},
	{"Test the simulator itself:", []string{"mutants", "bench"}},
}

func groupCommands(root *cobra.Command) {
	for _, g := range commandGroups {
		for _, c := range root.Commands() {
			if !slices.Contains(g.commands, c.Name()) {
				continue
			}
			if c.GroupID = g.title; !root.ContainsGroup(g.title) {
				root.AddGroup(&cobra.Group{ID: g.title, Title: g.title})
			}
		}
	}
}

// ShowingWork makes a command print a status line while it works without any output.
func ShowingWork(c *cobra.Command) *cobra.Command {
	run := c.RunE
	c.RunE = func(c *cobra.Command, args []string) error {
		defer waiting.Show(c, sweep.Simulated)()
		return run(c, args)
	}
	return c
}

// Program is the beginning of the shell commands that the output shows, if it is not this binary. Package
// simtest sets it, because its users run a test.
var Program string

// program returns the shell command that starts this binary again.
func program() string {
	if Program != "" {
		return Program
	}
	return shell.Program()
}

// command returns the beginning of the shell command with this name that makes the runs of r.
func command(r *sweep.Registry, name string) string {
	return sweep.Command(program(), name, r.File)
}

// commandLine returns the shell command that runs c again with the same flags. It
// adds no positional arguments but the cluster file.
func commandLine(c *cobra.Command, r *sweep.Registry) string {
	words := []string{command(r, c.Name())}
	c.Flags().Visit(func(flag *pflag.Flag) {
		switch {
		case flag.Value.Type() != "bool":
			words = append(words, "--"+flag.Name, quote(flag.Value.String()))
		case flag.Value.String() == "true":
			words = append(words, "--"+flag.Name)
		default:
			words = append(words, "--"+flag.Name+"=false")
		}
	})
	return strings.Join(words, " ")
}

// quote returns s as a single word of a shell command line.
func quote(s string) string { return shell.Quote(s) }
