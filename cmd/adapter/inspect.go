package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/engine/checkpoints"
)

func inspectCommand() *cobra.Command {
	var quiet bool
	cmd := &cobra.Command{
		Use:   "inspect FILE|DIRECTORY...",
		Short: "Print and verify files of a data directory, or a backup",
		Long: `Print and verify files of a data directory: journal files, the journal's witness
and its spare files, segments and their indexes, checkpoints, staged snapshots,
and the file with the durable end of an unreplicated partition. A directory stands
for the files in it. The command also verifies backups of package lockstep.

Each output line has an offset in the file, a length in bytes, and what is
stored there. If a file is damaged, the command says where and exits with code
1. It changes nothing, so the node may be running; in that case the end of a
file that is being written may look torn.`,
		Args: withUsage(cobra.MinimumNArgs(1)),
		RunE: onFiles(func(cmd *cobra.Command, paths []string) error {
			files, err := filesIn(paths)
			if err != nil {
				return err
			}
			var damaged []error
			for _, file := range files {
				items := 0
				fmt.Fprintf(cmd.OutOrStdout(), "%s\n", file)
				err := adapter.Inspect(file, func(i adapter.InspectedItem) {
					items++
					if !quiet || i.Err != nil {
						fmt.Fprintln(cmd.OutOrStdout(), i)
					}
				})
				switch {
				case errors.Is(err, adapter.ErrInput):
					return err
				case err != nil:
					damaged = append(damaged, fmt.Errorf("%s: %w", file, err))
				default:
					fmt.Fprintf(cmd.OutOrStdout(), "intact, items: %d\n", items)
				}
			}
			return errors.Join(damaged...)
		}),
	}
	cmd.Flags().BoolVarP(&quiet, "quiet", "q", false, "print only what is damaged")
	return cmd
}

// filesIn replaces each data directory by the files in it. The directory of a program that uses package lockstep
// stands for its data directory.
func filesIn(paths []string) (files []string, err error) {
	for _, path := range paths {
		if c, err := adapter.LoadDirectory(path); err == nil {
			path = c.Data
		}
		if _, err := os.Stat(filepath.Join(path, "journal")); err != nil {
			files = append(files, path)
			continue
		}
		err := filepath.WalkDir(path+string(filepath.Separator), func(name string, d fs.DirEntry, err error) error {
			if err == nil && d.Type().IsRegular() && filepath.Ext(name) != checkpoints.Temporary {
				files = append(files, name)
			}
			return err
		})
		if err != nil {
			return nil, usage{err}
		}
	}
	return files, nil
}
