package main

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// recoverStates is "adapter recover" for the directory of a program that uses package lockstep.
func recoverStates(cmd *cobra.Command, dir string, accept recoverAccepts) error {
	c, err := adapter.LoadDirectory(dir)
	if err != nil {
		return err
	}
	out := cmd.OutOrStdout()
	err = adapter.Recover(cmd.Context(), c, func(r engine.Remains) error {
		showStates(out, &c, &r)
		if r.Stands() && len(r.Missing) == 0 {
			return usage{errors.New(`nothing was changed: this node works without the others; start its program, and remove lost nodes with "adapter node remove NODE --force"`)}
		}
		return accept.checkLoss(r.Lacks())
	})
	if err == nil {
		fmt.Fprintf(out, `
Node %d continues alone when its program starts it next. The program needs a version of package
lockstep that has the function Recover. Then start the other nodes, with empty directories.
`, c.Node)
	}
	return err
}

// showStates prints which states the node still has.
func showStates(out io.Writer, c *adapter.Config, r *engine.Remains) {
	fmt.Fprintf(out, "Node %d has in %s:\n\n", c.Node, c.Data)
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "STATE\tTERM\tLAST ENTRY\tNOTE")
	for _, one := range r.Copies {
		if one.Topic == c.StateTopic {
			fmt.Fprintf(w, "%d\t%d\t%d\t%s\n", one.Partition, one.Term, one.Index, one.Problem)
		}
	}
	_ = w.Flush() // if out fails, the next write to it fails, too
	if i := slices.IndexFunc(r.Copies, func(c engine.LastCopy) bool { return c.Topic == "" && c.Problem != "" }); i >= 0 {
		fmt.Fprintf(out, "\n%s: %s.\n", r.Copies[i].Name(), r.Copies[i].Problem)
	}
	if len(r.Missing) > 0 {
		fmt.Fprintf(out, "\nThis node has no usable copy of %s. These states would start empty.\n", metadata.Enumerate(r.Missing))
	} else if r.Stands() {
		return
	}
	showGivenUp(out, r)
	fmt.Fprint(out, `
Commands that were acknowledged while this node was down or lagged behind are missing. If several
nodes are left, choose the one with the highest TERM, and then with the highest LAST ENTRY.
`)
	showClock(out)
}
