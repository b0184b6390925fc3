package main

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/internal/shell"
)

func recoverCommand() *cobra.Command {
	var file, dir string
	var accept recoverAccepts
	cmd := &cobra.Command{
		Use:   "recover --config FILE | --dir D [--accept-data-loss]",
		Short: "Continue with one node after a majority was permanently lost",
		Long: `Continue with one node after a majority of the nodes was permanently lost.

This is the last resort. Run it on the stopped node that has the most data. All
other nodes are given up, together with all data that exists only there. At
first, the command only reads and checks all records, and shows what this node
has; it changes nothing until you add --accept-data-loss.

Afterwards, start the node with "adapter serve" and let new nodes join with
"adapter node add". Never start the nodes again that were given up.
docs/kafka/recovery.md describes the situations that need this command.

A program that uses package lockstep has no configuration file. Name its
Config.Dir with --dir instead, and start the program afterwards. See
docs/replicate/recovery.md.`,
		Args: withUsage(cobra.NoArgs),
		RunE: onFiles(func(cmd *cobra.Command, _ []string) error {
			switch {
			case dir != "" && file != "":
				return usage{errors.New("use either --config or --dir")}
			case dir != "":
				return recoverStates(cmd, dir, accept)
			case file == "":
				return usage{errors.New("use --config FILE to name the node's configuration, or --dir D for the directory of a program that uses package lockstep")}
			}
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
	cmd.Flags().StringVar(&dir, "dir", "", "the node's `directory` (Config.Dir), if its program uses package lockstep")
	cmd.Flags().BoolVar(&accept.loss, "accept-data-loss", false, "give up all other nodes, and the records that exist only there")
	cmd.Flags().BoolVar(&accept.broken, "accept-broken-copies", false, "with --accept-data-loss: continue although copies on this node are damaged or incomplete")
	return cmd
}

// recoverAccepts holds the confirmations that the user has given.
type recoverAccepts struct{ loss, broken bool }

// check returns an error if the user has not given all necessary confirmations. It also says if this node works without
// the others, because then only a restored directory needs a recovery.
func (a recoverAccepts) check(r *engine.Remains) error {
	if r.Stands() && !a.loss {
		return usage{errors.New(`nothing was changed: this node works without the others; ` +
			`start it with "adapter serve", and remove lost nodes with "adapter node remove NODE --force". ` +
			`Only if its directory was restored from a copy, repeat the command with --accept-data-loss`)}
	}
	return a.checkLoss(r.Broken())
}

// checkLoss returns an error unless the user has accepted the loss, also that in the named copies.
func (a recoverAccepts) checkLoss(copies []string) error {
	switch broken := metadata.Enumerate(copies); {
	case broken != "" && (!a.loss || !a.broken):
		return usage{fmt.Errorf("nothing was changed: the copies of %s on this node are damaged or incomplete; look for better ones on other nodes. "+
			"If there are none, repeat the command with --accept-data-loss --accept-broken-copies", broken)}
	case !a.loss:
		return usage{errors.New("nothing was changed; if the other nodes are permanently lost, repeat the command with --accept-data-loss")}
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
	showGivenUp(out, r)
	fmt.Fprint(out, `
Everything that was acknowledged while this node was down or lagged behind is missing: records,
and changes of topics and nodes. UNSURE is the number of the newest records that may or may not
have been acknowledged. They are kept.
`)
	showClock(out)
}

// showClock lets the user check the clock, from which a recovery takes its terms.
func showClock(out io.Writer) {
	fmt.Fprintf(out, "\nThis machine's clock shows %s. If that is wrong, correct it first.\n",
		time.Now().UTC().Format("2006-01-02 15:04:05 MST"))
}

func showGivenUp(out io.Writer, r *engine.Remains) {
	var others []string
	for _, n := range r.Others {
		others = append(others, fmt.Sprintf("%d (%s)", n.ID, n.Address))
	}
	if len(others) > 0 {
		fmt.Fprintf(out, "\nThese nodes would be given up: %s.\n", strings.Join(others, ", "))
	}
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
