package main

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/internal/shell"
)

func recoverCommand() *cobra.Command {
	var file string
	var accept recoverAccepts
	cmd := &cobra.Command{
		Use:   "recover --config FILE [--accept-data-loss]",
		Short: "Continue with one node after a majority was permanently lost",
		Long: `Continue with one node after a majority of the nodes was permanently lost.

This is the last resort. Run it on the stopped node that has the most data. All
other nodes are given up, together with all data that exists only there. At
first, the command only shows what this node has; it changes nothing until you
add --accept-data-loss.

Afterwards, start the node with "adapter serve" and let new nodes join with
"adapter node add". Never start the nodes again that were given up.
docs/kafka/recovery.md describes the situations that need this command.`,
		Args: withUsage(cobra.NoArgs),
		RunE: onFiles(func(cmd *cobra.Command, _ []string) error {
			c, err := loadConfig(file)
			if err != nil {
				return err
			}
			out := cmd.OutOrStdout()
			err = adapter.Recover(cmd.Context(), c, func(r engine.Remains) error {
				showRemains(out, &c, &r)
				return accept.check(&r)
			})
			if err == nil {
				fmt.Fprintf(out, "\nNode %d continues alone. Start it with: %s serve --config %s\n", c.Node, shell.Program(), shell.Quote(file))
			}
			return err
		}),
	}
	configFlag(cmd, &file)
	cmd.Flags().BoolVar(&accept.loss, "accept-data-loss", false, "give up all other nodes, and the records that exist only there")
	cmd.Flags().BoolVar(&accept.broken, "accept-broken-copies", false, "with --accept-data-loss: continue although copies on this node are damaged or incomplete")
	return cmd
}

// recoverAccepts holds the confirmations that the user has given.
type recoverAccepts struct{ loss, broken bool }

// check returns an error if this node works without the others, because then no recovery is needed.
// It also returns an error if the user has not given all necessary confirmations.
func (a recoverAccepts) check(r *engine.Remains) error {
	broken := metadata.Enumerate(r.Broken())
	switch {
	case r.Stands():
		return usage{errors.New(`nothing was changed: this node works without the others; start it with "adapter serve", and remove lost nodes with "adapter node remove NODE --force"`)}
	case broken != "" && (!a.loss || !a.broken):
		return usage{fmt.Errorf("nothing was changed: the copies of %s on this node are damaged or incomplete; look for better ones on other nodes. "+
			"If there are none, repeat the command with --accept-data-loss --accept-broken-copies", broken)}
	case !a.loss:
		return usage{errors.New("nothing was changed; if the other nodes are lost for good, repeat the command with --accept-data-loss")}
	}
	return nil
}

// showRemains prints which records the node still has, and what may be missing.
func showRemains(out io.Writer, c *adapter.Config, r *engine.Remains) {
	fmt.Fprintf(out, "Node %d has in %s:\n\n", c.Node, c.Data)
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "TOPIC\tPARTITION\tOFFSETS\tUNSURE\tNOTE")
	for i := range r.Copies {
		if one := &r.Copies[i]; one.Topic != "" {
			fmt.Fprintf(w, "%s\t%d\t%s\t%d\t%s\n", one.Topic, one.Partition, offsetsOf(one), one.Unsure, one.Problem)
		}
	}
	_ = w.Flush() // if out fails, the next write to it fails, too
	for i := range r.Copies {
		if one := &r.Copies[i]; one.Topic == "" && one.Problem != "" {
			fmt.Fprintf(out, "\n%s: %s.\n", one.Name(), one.Problem)
		}
	}
	if len(r.Unreplicated) > 0 {
		fmt.Fprintf(out, "\nUnreplicated partitions are not affected: %s.\n", metadata.Enumerate(r.Unreplicated))
	}
	if len(r.Missing) > 0 {
		fmt.Fprintf(out, "\nThis node has no usable copy of %s.\n", metadata.Enumerate(r.Missing))
	}
	if r.Stands() {
		return
	}
	if len(r.Others) > 0 {
		var others []string
		for _, n := range r.Others {
			others = append(others, fmt.Sprintf("%d (%s)", n.ID, n.Address))
		}
		fmt.Fprintf(out, "\nThese nodes would be given up: %s.\n", strings.Join(others, ", "))
	}
	fmt.Fprint(out, `
Everything that was acknowledged while this node was down or lagged behind is missing: records,
and changes of topics and nodes. UNSURE is the number of the newest records that may or may not
have been acknowledged. They are kept.
`)
}

func offsetsOf(c *engine.LastCopy) string {
	switch {
	case !c.Usable:
		return "none"
	case c.End < 0:
		return "no log"
	case c.End+c.Unsure == c.Start:
		return "empty"
	default:
		return fmt.Sprintf("%d to %d", c.Start, c.End+c.Unsure-1)
	}
}
