package commands

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/lockstep-log/lockstep/sim/known"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

// Clusters has the functions of package clusterfile. This package does not import it, because every simulated test
// would then have to compile it.
type Clusters struct {
	Open        func(ctx context.Context, path string, log io.Writer) (r *sweep.Registry, release func(), err error)
	OpenCovered func(ctx context.Context, path string, log io.Writer) (r *sweep.Registry, profile func(io.Writer) error, release func(), err error)
	Inherited   func() (*sweep.Registry, error)
	Known       *known.Files // may be nil

	Accepted func(path string) ([]string, error) // may be nil
}

// whatRuns returns the paragraph of the help that tells a cluster file from the engine, if the commands take one.
func (t *Tool) whatRuns() string {
	if t.Clusters == nil {
		return ""
	}
	return "With a cluster file, sim builds your programs and runs them on simulated machines:\n\n" +
		"  sim sweep cluster.yaml --seeds 1..100\n\n" +
		"Any argument that ends in .yaml or .yml is a cluster file. Without one, sim runs\n" +
		"Lockstep's own engine.\n\n"
}

// isClusterFile tells a cluster file from the other arguments: schedules, traces, reports and folders.
func isClusterFile(arg string) bool {
	return slices.Contains([]string{".yaml", ".yml"}, strings.ToLower(filepath.Ext(arg)))
}

// withCluster lets a command take a cluster file among its arguments. It builds the programs, and replaces the
// registry by theirs.
func (t *Tool) withCluster(c *cobra.Command) *cobra.Command {
	var covered cover
	if t.Clusters != nil && c.Name() != "list" { // which makes no runs
		covered.declare(c, t.Registry)
	}
	return t.takeCluster(c, func(c *cobra.Command, file string) (func(), error) {
		ctx := c.Context()
		stop := Interruptible(c) // so that the go command ends, too
		r, release, err := covered.open(c, t.Clusters, file)
		interrupted := c.Context().Err() != nil
		stop()
		c.SetContext(ctx)
		switch {
		case err != nil && interrupted:
			return nil, ExitWith(sweep.ExitInterrupted)
		case err != nil:
			code := sweep.ExitBadInput
			if bisect, _ := c.Flags().GetBool("bisect"); bisect { // false if the command lacks the flag
				code = bisectSkip
			}
			return nil, &exit{code, err}
		}
		*t.Registry = *r
		return release, nil
	})
}

// withClusterName is withCluster for a command that makes no runs. It needs the file only to print other commands,
// and for the remarks that it accepts.
func (t *Tool) withClusterName(c *cobra.Command) *cobra.Command {
	return t.takeCluster(c, func(_ *cobra.Command, file string) (release func(), err error) {
		if t.Clusters.Accepted != nil {
			if t.Registry.Accepted, err = t.Clusters.Accepted(file); err != nil {
				return nil, BadInputf("%w", err)
			}
		}
		return func() {}, nil
	})
}

// takeCluster hides a cluster file from the checks and the work of a command, and calls open for it in between.
func (t *Tool) takeCluster(c *cobra.Command, open func(c *cobra.Command, file string) (release func(), err error)) *cobra.Command {
	if t.Clusters == nil {
		return c
	}
	c.Use = strings.Replace(c.Use, c.Name(), c.Name()+" [CLUSTER.yaml]", 1)
	c.Flags().String(knownFlag, "", "take the known failures from this `FILE`, or have none with off (default CLUSTER.known.yaml, if it exists)")
	others := func(args []string) []string { return slices.DeleteFunc(slices.Clone(args), isClusterFile) }
	check, run := c.Args, c.RunE
	c.Args = func(c *cobra.Command, args []string) error {
		if n := len(args) - len(others(args)); n > 1 {
			return BadInputf("%s takes one cluster file; got %d", c.CommandPath(), n)
		}
		if check == nil {
			return nil
		}
		return check(c, others(args))
	}
	c.RunE = func(c *cobra.Command, args []string) error {
		if i := slices.IndexFunc(args, isClusterFile); i >= 0 {
			release, err := open(c, args[i])
			if err != nil {
				return err
			}
			defer release()
			t.Registry.File = args[i]
		}
		if err := t.chooseKnown(c, t.Registry.File); err != nil {
			return err
		}
		return run(c, others(args))
	}
	return c
}

// inherited returns what a worker runs: the cluster that its sweep has built, if there is one.
func (t *Tool) inherited() (*sweep.Registry, error) {
	if t.Clusters == nil {
		return t.Registry, nil
	}
	r, err := t.Clusters.Inherited()
	return cmp.Or(r, t.Registry), err
}

// adopt checks a saved schedule against what runs now, and warns if it was made with other programs. It then gives the
// schedule the present digests, so that they are in the files which the command writes.
func adopt(c *cobra.Command, r *sweep.Registry, path string, s *schedule.Schedule) error {
	if err := needsCluster(r, path, s); err != nil {
		return err
	}
	if other := r.OtherPrograms(s); other != "" {
		fmt.Fprintf(c.ErrOrStderr(), "warning: %s: %s\n", path, other)
	}
	moved, err := r.Renumbered(*s)
	if err != nil {
		return BadInputf("%s: %w", path, err)
	}
	*s = moved
	s.Digests = r.Digests
	return nil
}

// needsCluster returns an error for a schedule of whole programs if there are none. The engine could often run it, and
// would pass.
func needsCluster(r *sweep.Registry, path string, s *schedule.Schedule) error {
	if _, err := r.Lookup(s.Scenario); err != nil && sweep.BaseScenario(s.Scenario) == schedule.WholeScenario {
		return BadInputf("%s is from a run of whole programs; add their cluster file to the command, such as cluster.yaml", path)
	}
	return nil
}
