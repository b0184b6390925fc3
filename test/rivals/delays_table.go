package main

import (
	"fmt"
	"os"
	"strings"
)

// shownLevels are the levels that are printed.
var shownLevels = []string{"p50", "p99", "p99.9", "max"}

// report prints the table, and draws the plot unless its file is empty.
func report(all []series, plotFile string) error {
	fmt.Fprint(os.Stdout, table(all))
	if plotFile == "" {
		return nil
	}
	return os.WriteFile(plotFile, []byte(plot(all)), 0o644)
}

// table returns a Markdown table with a line for each series. A cell is the median of the runs that have not failed.
func table(all []series) string {
	var t strings.Builder
	t.WriteString("| load | system | p50, ms | p99, ms | p99.9, ms | max, ms | bytes written for each byte | runs |\n")
	t.WriteString("|---|---|--:|--:|--:|--:|--:|---|\n")
	for i, s := range all {
		title := s[0].title()
		if i > 0 && title == all[i-1][0].title() {
			title = ""
		}
		passed := s.passed()
		runs := fmt.Sprintf("%d of %v s", len(passed), s[0].Seconds)
		if len(passed) < len(s) {
			runs += fmt.Sprintf(", and %d failed", len(s)-len(passed))
		}
		fmt.Fprintf(&t, "| %s | %s | %s | %s |\n", title, s[0].System, strings.Join(cells(passed), " | "), runs)
	}
	return t.String()
}

func cells(s series) (all []string) {
	if len(s) == 0 {
		return make([]string, len(shownLevels)+1)
	}
	for _, level := range shownLevels {
		all = append(all, rounded(s.delay(level)))
	}
	return append(all, fmt.Sprintf("%.1f", s.median(func(r runResult) float64 { return r.Written })))
}

func rounded(ms float64) string {
	if ms >= 10 {
		return fmt.Sprintf("%.0f", ms)
	}
	return fmt.Sprintf("%.1f", ms)
}
