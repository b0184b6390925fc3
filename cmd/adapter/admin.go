package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/internal/input/flags"
)

// administration holds the flags, the connection and the outputs of a command that changes a
// cluster.
type administration struct {
	servers []string
	json    bool
	timeout time.Duration
	given   func(flag string) bool

	*adapter.Admin
	out, errs io.Writer
}

// group returns a command that only contains other commands.
func group(use, short string, commands ...*cobra.Command) *cobra.Command {
	cmd := &cobra.Command{
		Use: use, Short: short, Args: withUsage(flags.Subcommand),
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.AddCommand(commands...)
	return cmd
}

// administer returns a command that connects to the cluster and then calls the function `work`.
func administer(use, short, long string, args cobra.PositionalArgs, work func(ctx context.Context, a *administration, args []string) error) *cobra.Command {
	a := &administration{}
	cmd := &cobra.Command{
		Use: use, Short: short, Long: long, Args: withUsage(args),
		RunE: asking(func(cmd *cobra.Command, args []string) error {
			ctx, cancel, err := limit(cmd.Context(), a.timeout)
			if err != nil {
				return err
			}
			defer cancel()
			a.out, a.errs, a.given = cmd.OutOrStdout(), cmd.ErrOrStderr(), cmd.Flags().Changed
			if a.Admin, err = adapter.NewAdmin(ctx, a.servers); err != nil {
				return err
			}
			return work(ctx, a, args)
		}),
	}
	serverFlag(cmd, &a.servers)
	cmd.Flags().BoolVar(&a.json, "json", false, "print JSON")
	cmd.Flags().DurationVar(&a.timeout, "timeout", 30*time.Second, "give up after this `duration`")
	return cmd
}

func printTo(out io.Writer, asJSON bool, value any, table func(w io.Writer)) error {
	if asJSON {
		e := json.NewEncoder(out)
		e.SetIndent("", "  ")
		return e.Encode(value)
	}
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	table(w)
	return w.Flush()
}

func (a *administration) print(value any, table func(w io.Writer)) error {
	return printTo(a.out, a.json, value, table)
}

// report prints the resulting value if --json is set, and otherwise a message that says what was
// done.
func (a *administration) report(value any, format string, args ...any) error {
	return a.print(value, func(w io.Writer) { fmt.Fprintf(w, format+"\n", args...) })
}

// topic returns the cluster's state and the topic with this name.
func (a *administration) topic(ctx context.Context, name string) (*metadata.State, *metadata.Topic, error) {
	s, err := a.Cluster(ctx)
	if err != nil {
		return nil, nil, err
	}
	t := s.Topic(name)
	if t == nil {
		return nil, nil, usage{fmt.Errorf(`there is no topic %q; "adapter topic list" shows the existing ones`, name)}
	}
	return s, t, nil
}

func parseNode(text string) (env.NodeID, error) {
	n, err := strconv.ParseUint(text, 10, 64)
	if err != nil || n == 0 || n > metadata.MaxNodeID {
		return 0, usage{fmt.Errorf(`%q is not a node id; "adapter node list" shows the ids`, text)}
	}
	return env.NodeID(n), nil
}

// parseNodes parses a list of node ids such as 1,2,3.
func parseNodes(text string) ([]env.NodeID, error) {
	return parseEach(strings.Split(text, ","), func(one string) (env.NodeID, error) { return parseNode(strings.TrimSpace(one)) })
}

// parsePlacement parses one list of node ids for each partition.
func parsePlacement(texts []string) ([][]env.NodeID, error) { return parseEach(texts, parseNodes) }

// parseEach parses all texts, and returns the first error.
func parseEach[T any](texts []string, parse func(string) (T, error)) (all []T, err error) {
	for _, text := range texts {
		value, err := parse(text)
		if err != nil {
			return nil, err
		}
		all = append(all, value)
	}
	return all, nil
}
