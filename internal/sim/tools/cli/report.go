package cli

import (
	"os"

	"github.com/spf13/cobra"

	"github.com/lockstep-log/lockstep/internal/sim/tools/explore"
)

func newReport(r *explore.Registry) *cobra.Command {
	var f sweepOutput
	c := &cobra.Command{
		Use:   "report REPORT",
		Short: "Show a report that sweep or merge saved",
		Long: "Show a report that sweep or merge saved. It may come from another build. The output\n" +
			"and the exit code are the same as at the end of the sweep.",
		Example: "  sim report out/sweep.json --markdown out/sweep.md",
		Args:    OneArg("the report that sim sweep --report saved"),
		RunE: func(c *cobra.Command, args []string) error {
			if err := f.check(); err != nil {
				return err
			}
			report, err := loadReport("report", args[0])
			if err != nil {
				return err
			}
			return f.end(c, r, report)
		},
	}
	f.flags(c)
	return c
}

// loadReport reads a report. The parameter `what` is the name of the command that got the path. It is
// only used in error messages.
func loadReport(what, path string) (*explore.Report, error) {
	b, err := os.ReadFile(path)
	if err != nil {
		return nil, Unreadable(what, path, "sim sweep --report", err)
	}
	report, err := explore.ParseReport(b)
	if err != nil {
		return nil, Unreadable(what, path, "sim sweep --report", err)
	}
	return report, nil
}
