package commands

import (
	"github.com/spf13/cobra"

	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

func newReport(r *sweep.Registry) *cobra.Command {
	var f sweepOutput
	c := &cobra.Command{
		Use:   "report REPORT",
		Short: "Show a report that sweep or merge saved",
		Long: "Show a report that sweep or merge saved. It may come from another build, if\n" +
			"that writes the same format. The output and the exit code are the same as at the end\n" +
			"of the sweep.",
		Example: "  sim report out/sweep.json --markdown out/sweep.md",
		Args:    OneArg("the report that sim sweep --report saved"),
		RunE: func(c *cobra.Command, args []string) error {
			if err := f.check(); err != nil {
				return err
			}
			report, err := loadJudged("report", args[0], r)
			if err != nil {
				return err
			}
			f.conclude(c, r, report)
			return f.end(c, r, report)
		},
	}
	f.flags(c)
	return c
}

// loadJudged reads a report, and applies the registry's known failures. A cluster file without a file of them has none.
func loadJudged(what, path string, r *sweep.Registry) (*sweep.Report, error) {
	report, err := loadReport(what, path)
	if err == nil && (r.Known != nil || r.File != "") {
		report.Judge(r.Known)
	}
	return report, err
}

// loadReport reads a report. The parameter `what` is the name of the command that got the path. It is
// only used in error messages.
func loadReport(what, path string) (*sweep.Report, error) {
	report, err := sweep.ReadReport(path)
	if err != nil {
		return nil, Unreadable(what, path, "sim sweep --report", err)
	}
	return report, nil
}
