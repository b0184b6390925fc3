package cli

import (
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim/cluster/enginestory"
	"github.com/lockstep-log/lockstep/sim/tools/commands"
	"github.com/lockstep-log/lockstep/sim/tools/page"
	"github.com/lockstep-log/lockstep/sim/tools/story"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

// checked is the output of "sim check --json".
type checked struct {
	History string         `json:"history"`
	Source  string         `json:"source"`
	Ops     int            `json:"ops"`
	Passed  bool           `json:"passed"`
	Report  checker.Report `json:"report"`
}

func newCheck() *cobra.Command {
	var asJSON bool
	var html string
	c := &cobra.Command{
		Use:   "check HISTORY",
		Short: "Check a recorded history",
		Long: "Check a recorded history: one that sim run --history wrote, or one recorded from a\n" +
			"live cluster. The oracles are those of a run, except the ones that need more than a\n" +
			"history.",
		Example: "  sim run --seed 42 --history h.jsonl && sim check h.jsonl\n" +
			"  sim check live.jsonl --html live.html",
		Args: commands.OneArg("the history file"),
		RunE: func(c *cobra.Command, args []string) error {
			if err := commands.Distinct("the history", args[0], "--html", html); err != nil {
				return err
			}
			h, err := readHistory(args[0])
			if err != nil {
				return commands.Unreadable("check", args[0], "sim run --seed N --history FILE", err)
			}
			a := &checked{History: args[0], Source: h.Meta.Source, Ops: len(h.Ops), Report: checker.Check(h, checker.Options{Porcupine: true})}
			a.Passed = a.Report.Passed()
			code := checkCode(h, a)
			if code == sweep.ExitNothingProven {
				a.Passed = false
				a.Report.Violations = []checker.Violation{{Oracle: checker.NothingProven, Message: "no operation succeeded"}}
			}
			if a.Report.Violations == nil {
				// An empty list is written as [] in JSON, and nil as null.
				a.Report.Violations = []checker.Violation{}
			}
			if html != "" {
				if err := commands.WritePage(html, historyPage(h, a)); err != nil {
					return err
				}
			}
			if asJSON {
				err = commands.PrintJSON(c.OutOrStdout(), a)
			} else {
				printCheck(c.OutOrStdout(), h, a)
			}
			if err != nil {
				return err
			}
			return commands.ExitWith(code)
		},
	}
	c.Flags().BoolVar(&asJSON, "json", false, "print one JSON object")
	c.Flags().StringVar(&html, "html", "", "write a page that shows the history to this `FILE`")
	return c
}

// historyPage returns an HTML page about the history of the clients' operations. It begins with the
// explanation of the first violation, or with a summary if there is none.
func historyPage(h *checker.History, a *checked) *page.Page {
	s := enginestory.FromHistory(h, a.Report.Violations)
	var text strings.Builder
	if len(s.Violations) > 0 {
		x := story.Explanation{Story: s, Violation: s.Violations[0], Others: len(s.Violations) - 1, Lines: 20}
		_ = x.Write(&text) // writing to memory cannot fail
	} else {
		printCheck(&text, h, a)
	}
	title := a.Source
	if title == "" {
		title = a.History
	}
	return &page.Page{Title: title, Story: s, Text: text.String()}
}

func readHistory(path string) (*checker.History, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }()
	return checker.ReadHistory(f)
}

func checkCode(h *checker.History, a *checked) int {
	if !a.Passed {
		return Violated
	}
	for i := range h.Ops {
		if h.Ops[i].Outcome == checker.OK {
			return Passed
		}
	}
	return sweep.ExitNothingProven
}

func printCheck(w io.Writer, h *checker.History, a *checked) {
	records := 0
	for _, l := range h.Logs {
		records += len(l.Records)
	}
	t := commands.NewTable(w, "History")
	t.Row("source", a.Source)
	t.Row("operations", fmt.Sprint(a.Ops))
	t.Row("records", fmt.Sprintf("%d; partitions %d", records, len(h.Logs)))
	t.End()
	if len(a.Report.Violations) > 0 {
		t = commands.NewTable(w, "Violations")
		for _, v := range a.Report.Violations {
			t.Row(sweep.Brief(v.String()))
		}
		t.End()
	}
	t = commands.NewTable(w, "Oracles")
	for _, v := range a.Report.Verdicts {
		said := sweep.Verdict{Checked: v.Checked, InHistory: v.Checked, Violations: v.Violations}
		t.Row(v.Oracle, said.Text(), said.CheckedText())
	}
	t.End()
	if checkCode(h, a) == sweep.ExitNothingProven {
		fmt.Fprintf(w, "NOTHING PROVEN history=%s: no operation succeeded\n", a.History)
		return
	}
	if a.Passed {
		fmt.Fprintf(w, "PASS history=%s\n", a.History)
		return
	}
	oracle := "unknown"
	if len(a.Report.Violations) > 0 {
		oracle = a.Report.Violations[0].Oracle
	}
	fmt.Fprintf(w, "FAIL history=%s oracle=%s\n", a.History, oracle)
}
