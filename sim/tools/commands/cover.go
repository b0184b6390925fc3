package commands

import (
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

// cover is the option --cover of one command.
type cover struct {
	path    string
	profile func(io.Writer) error // nil until the programs are built
}

// open builds the programs of a cluster file as the option demands.
func (o *cover) open(c *cobra.Command, clusters *Clusters, file string) (r *sweep.Registry, release func(), err error) {
	if o.path == "" {
		return clusters.Open(c.Context(), file, c.ErrOrStderr())
	}
	if err := Distinct("the cluster file", file, "--cover", o.path); err != nil {
		return nil, nil, err
	}
	r, o.profile, release, err = clusters.OpenCovered(c.Context(), file, c.ErrOrStderr())
	return r, release, err
}

// declare adds the option to a command, which then writes the profile at its end. Each command that makes runs has it,
// because programs that note what they execute take other turns: a failure only repeats with the same builds.
func (o *cover) declare(c *cobra.Command, r *sweep.Registry) {
	c.Flags().StringVar(&o.path, "cover", "", "with a cluster file: write what the programs have executed to this `FILE`, for go tool cover")
	run := c.RunE
	c.RunE = func(c *cobra.Command, args []string) error {
		if o.path == "" {
			return run(c, args)
		}
		if o.profile == nil {
			return BadInputf("--cover needs a cluster file, as in: sim sweep cluster.yaml --seeds 1..100 --cover cover.out")
		}
		err := run(c, args)
		code := sweep.ExitPassed
		if e, coded := errors.AsType[*exit](err); coded {
			code = e.code
		}
		if code == sweep.ExitBadInput {
			return err
		}
		if err := sweep.WriteFile(o.path, o.profile); err != nil {
			return BadInputf("--cover: %w", err)
		}
		fmt.Fprintf(c.ErrOrStderr(), "sim: to see what was executed: go tool cover -html %s\n", quote(o.path))
		if slices.Contains([]int{sweep.ExitViolated, sweep.ExitNondeterministic}, code) {
			fmt.Fprintf(c.ErrOrStderr(), "sim: with --cover, %s has other runs; add --cover FILE to each command that repeats one\n", r.File)
		}
		return err
	}
}
