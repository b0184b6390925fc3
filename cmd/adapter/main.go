package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/internal/buildinfo"
	"github.com/lockstep-log/lockstep/internal/input/flags"
	"github.com/lockstep-log/lockstep/internal/input/waiting"
)

func main() {
	// The first signal cancels ctx, which stops every command cleanly. After that, signals have
	// their default effect again, so a second one kills the process.
	ctx, restore := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	context.AfterFunc(ctx, restore)
	os.Exit(run(ctx, os.Args[1:], os.Stdin, os.Stdout, os.Stderr))
}

// run executes a command line and returns the exit code.
func run(ctx context.Context, args []string, in io.Reader, out, errs io.Writer) int {
	root := command()
	root.SetArgs(negativeOffset(args))
	root.SetIn(in)
	root.SetOut(out)
	root.SetErr(errs)
	err := root.ExecuteContext(ctx)
	if err == nil {
		return 0
	}
	if ctx.Err() != nil && errors.Is(err, context.Canceled) {
		err = failure{errors.New("interrupted")}
	}
	fmt.Fprintln(errs, "adapter:", strings.ReplaceAll(err.Error(), "\n", "; "))
	var failed failure
	if !errors.As(err, &failed) || errors.Is(err, adapter.ErrInput) {
		return 2
	}
	return 1
}

// failure marks an error that happened while a command did its work. Errors without this mark come
// from flags and arguments, and lead to exit code 2.
type failure struct{ error }

// Unwrap returns the cause.
func (f failure) Unwrap() error { return f.error }

// working returns a function that calls `work` and wraps its errors in the type `failure`.
func working(work func(cmd *cobra.Command, args []string) error) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) error {
		if err := work(cmd, args); err != nil {
			return failure{err}
		}
		return nil
	}
}

// asking returns a function that calls `work`, for commands that send requests to a cluster. If
// such a command prints nothing for a while, a status line says how long it has been working. An
// interrupt ends the command.
func asking(work func(cmd *cobra.Command, args []string) error) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) error {
		defer waiting.Show(cmd, nil)()
		return interruptible(work)(cmd, args)
	}
}

// onFiles returns a function that calls `work`, for commands that work on the files of a node. If such
// a command prints nothing for a while, a status line says how much it has read and written.
func onFiles(work func(cmd *cobra.Command, args []string) error) func(*cobra.Command, []string) error {
	return working(func(cmd *cobra.Command, args []string) error {
		defer waiting.Show(cmd, waiting.Files)()
		return work(cmd, args)
	})
}

// interruptGrace is how long a client command may still run after an interrupt.
const interruptGrace = 2 * time.Second

// interruptible returns a function that calls `work`, for commands that only send requests to a
// cluster. Such a command ends after an interrupt, even if it blocks because nobody reads its output.
func interruptible(work func(cmd *cobra.Command, args []string) error) func(*cobra.Command, []string) error {
	return working(func(cmd *cobra.Command, args []string) error {
		done := make(chan error, 1)
		go func() { done <- work(cmd, args) }()
		select {
		case err := <-done:
			return err
		case <-cmd.Context().Done():
		}
		select {
		case err := <-done:
			return err
		case <-time.After(interruptGrace):
			return cmd.Context().Err()
		}
	})
}

func command() *cobra.Command {
	root := &cobra.Command{
		Use:     "adapter",
		Version: buildinfo.Text(),
		Short:   "Lockstep nodes and clients on a real machine",
		Long: `Lockstep nodes and clients on a real machine.

To try it, run "adapter dev --dir D", which starts a cluster of three nodes. In
another shell, "adapter produce demo" appends the lines you type, and "adapter
consume demo --from-beginning" prints them.`,
		SilenceUsage:  true,
		SilenceErrors: true,
		Args:          flags.Subcommand, // an unknown command is an error; without a command, the help is printed
		RunE:          func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	root.SetVersionTemplate("{{.Version}}")
	root.SetFlagErrorFunc(flagError)
	root.PersistentPreRunE = func(cmd *cobra.Command, _ []string) error { return logIn(cmd) }
	root.AddCommand(configCommand(), formatCommand(), serveCommand(), recoverCommand(), devCommand(), produceCommand(), consumeCommand(), statusCommand(),
		topicCommand(), nodeCommand(), partitionCommand(), userCommand(), deleteRecordsCommand(), inspectCommand(), benchCommand())
	flags.Spell(root)
	return root
}
