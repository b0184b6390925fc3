package flags

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// Suggest adds the flags that the user may have meant to an error about an unknown flag of the command c. It
// returns all other errors unchanged.
func Suggest(c *cobra.Command, err error) error {
	unknown, ok := err.(*pflag.NotExistError) //nolint:errorlint // cobra does not wrap this error
	if !ok || unknown.GetSpecifiedShortnames() != "" {
		return err
	}
	// Cobra compares the names of commands only, so each flag becomes a command.
	var names cobra.Command
	c.Flags().VisitAll(func(f *pflag.Flag) {
		names.AddCommand(&cobra.Command{Use: "--" + f.Name, Hidden: f.Hidden, Run: func(*cobra.Command, []string) {}})
	})
	return fmt.Errorf("%w%s", err, similar(&names, "--"+unknown.GetSpecifiedName()))
}

// Subcommand is the check of arguments for a command that only contains other commands. An argument is
// then the name of a command that does not exist. The error names the commands that the user may have meant.
func Subcommand(c *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	return fmt.Errorf("unknown command %q for %q%s", args[0], c.CommandPath(), similar(c, args[0]))
}

// similar returns a question with the commands below c that have similar names, or "" if there are none.
func similar(c *cobra.Command, text string) string {
	c.SuggestionsMinimumDistance = 2
	names := c.SuggestionsFor(text)
	if len(names) == 0 {
		return ""
	}
	return " (did you mean " + strings.Join(names, " or ") + "?)"
}
