package commands

import (
	"errors"
	"fmt"
	"io/fs"

	"github.com/spf13/cobra"

	"github.com/lockstep-log/lockstep/internal/input"
	"github.com/lockstep-log/lockstep/internal/input/flags"
)

// badFlag explains what is wrong with a flag and names the command that prints help.
func badFlag(c *cobra.Command, err error) error {
	return BadInputf("%w; see %s --help", flags.Suggest(c, flags.Explain(err)), c.CommandPath())
}

// Unreadable explains why an input file cannot be used. The parameter "remedy" is the command that
// writes such a file.
func Unreadable(what, path, remedy string, err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return BadInputf("%s: %s: no such file; %s writes one", what, path, remedy)
	}
	if refused, ok := errors.AsType[*input.RefusedError](err); ok {
		return BadInputf("%s: %w; %s writes a valid file", what, refused, remedy)
	}
	if failed, ok := errors.AsType[*fs.PathError](err); ok {
		return BadInputf("%s: %s: %w", what, path, fmt.Errorf("cannot read the file: %w", failed.Err))
	}
	return BadInputf("%s: %s: %w; %s writes a valid file", what, path, err, remedy)
}
