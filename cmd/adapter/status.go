package main

import (
	"cmp"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/spf13/cobra"

	"github.com/lockstep-log/lockstep/adapter"
)

func statusCommand() *cobra.Command {
	var servers []string
	var asJSON bool
	var timeout time.Duration
	cmd := &cobra.Command{
		Use:   "status",
		Short: "Show nodes, partitions, leaders, in-sync replicas and high watermarks",
		Long:  "Show nodes, partitions, leaders, in-sync replicas and high watermarks.\n\nThe exit code is 1 if the replicas of a partition differ, or if a node cannot serve the replicated state of its program.",
		Args:  withUsage(cobra.NoArgs),
		RunE: asking(func(cmd *cobra.Command, _ []string) error {
			ctx, cancel, err := limit(cmd.Context(), timeout)
			if err != nil {
				return err
			}
			defer cancel()
			s, err := adapter.AskStatus(ctx, servers)
			if err != nil {
				return err
			}
			return cmp.Or(printTo(cmd.OutOrStdout(), asJSON, s, func(w io.Writer) { printStatus(w, &s) }), differenceError(&s), servingError(&s))
		}),
	}
	serverFlag(cmd, &servers)
	cmd.Flags().BoolVar(&asJSON, "json", false, "print one JSON object")
	cmd.Flags().DurationVar(&timeout, "timeout", 20*time.Second, "give up after this `duration`")
	return cmd
}

// servingError returns an error if a node cannot serve its states.
func servingError(s *adapter.Status) error {
	failed := 0
	for i := range s.Nodes {
		if s.Nodes[i].CannotServe != "" {
			failed++
		}
	}
	if failed == 0 {
		return nil
	}
	return fmt.Errorf("%s cannot serve", plural(failed, "node"))
}

// printStatus prints the nodes and the partitions, followed by problems if there are any.
func printStatus(w io.Writer, s *adapter.Status) {
	fmt.Fprintf(w, "CLUSTER %d\n", s.Cluster)
	for _, section := range s.Sections() {
		fmt.Fprintln(w)
		if section.Header == nil {
			fmt.Fprintln(w, strings.ReplaceAll(section.Message, "\n", "\n  "))
			continue
		}
		for _, row := range append([][]string{section.Header}, section.Rows...) {
			for i := range row {
				row[i] = printable(row[i])
			}
			fmt.Fprintln(w, strings.Join(row, "\t"))
		}
	}
}

// printable quotes a text that would break a table or control the terminal. Clients choose the names of groups.
func printable(text string) string {
	if strings.ContainsFunc(text, func(r rune) bool { return !unicode.IsPrint(r) }) {
		return strconv.Quote(text)
	}
	return text
}

// list formats ids as 1,2,3.
func list(ids []uint64) string {
	words := make([]string, 0, len(ids))
	for _, id := range ids {
		words = append(words, strconv.FormatUint(id, 10))
	}
	return strings.Join(words, ",")
}
