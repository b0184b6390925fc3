package commands

import (
	"os"
	"os/signal"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

// newWorker returns the hidden command with which a sweep starts its worker processes.
func newWorker(t *Tool) *cobra.Command {
	return &cobra.Command{
		Use:    sweep.WorkerCommand,
		Short:  "Serve runs to a sweep over stdin and stdout",
		Hidden: true,
		Args:   NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			// Ctrl-C reaches the whole process group, and a batch system such as Slurm sends SIGTERM to
			// every process of a job. A worker ignores both, because the sweep decides when its workers
			// end. Otherwise the run that was interrupted would count as a crash.
			signal.Ignore(os.Interrupt, syscall.SIGTERM)
			out := c.OutOrStdout()
			// The worker answers the sweep on stdout. The output of the code under test goes to
			// stderr, because on stdout it would garble the answers.
			os.Stdout = os.Stderr
			r, err := t.inherited()
			if err != nil {
				return err
			}
			return r.Worker(c.InOrStdin(), out)
		},
	}
}

func memoryFlag(c *cobra.Command, memoryMiB *int64) {
	c.Flags().Int64Var(memoryMiB, "worker-memory", sweep.DefaultBudget().MemoryBytes>>20, "memory limit of a worker process, in `MiB`")
}

func checkMemory(memoryMiB int64) error {
	if memoryMiB < 64 || memoryMiB > 1<<20 {
		return BadInputf("--worker-memory %d: it must be from 64 to %d MiB", memoryMiB, 1<<20)
	}
	return nil
}
