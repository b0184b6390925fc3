package main

import (
	_ "embed"
	"errors"
	"fmt"

	"github.com/spf13/cobra"
)

// exampleConfig is a configuration with all settings. It is generated from the comments at the
// fields of adapter.Config; to update it, run in the root of the module: go test ./test/repo -run Bounds -update
//
//go:embed example.yaml
var exampleConfig string

func configCommand() *cobra.Command {
	var example bool
	var file string
	var count int
	cmd := &cobra.Command{
		Use:   "config --example | --per-machine N --config FILE",
		Short: "Print or write configuration files",
		Long: `With --example, print a configuration file with all settings, their defaults and
explanations. It makes a cluster of one node as it is: "adapter format" and
"adapter serve" accept it.

With --per-machine, write the configurations of several nodes for this machine,
because one node uses only a few processors. FILE is the configuration for a new
cluster with one node on each machine. Run the command on each machine. The new
files are next to FILE. If it is node.yaml, they are node1.yaml and so on. The
nodes of a machine use consecutive ports, from those in FILE on, and share a
rack, so that no partition has two replicas on one machine.`,
		Args: withUsage(cobra.NoArgs),
		RunE: working(func(cmd *cobra.Command, _ []string) error {
			if cmd.Flags().Changed("per-machine") {
				return writePerMachine(cmd, file, count)
			}
			if !example {
				return usage{errors.New("config: use --example to print a configuration file")}
			}
			_, err := fmt.Fprint(cmd.OutOrStdout(), exampleConfig)
			return err
		}),
	}
	cmd.Flags().BoolVar(&example, "example", false, "print a configuration file that explains all settings")
	cmd.Flags().IntVar(&count, "per-machine", 0, "write the configurations of `N` nodes for this machine")
	configFlag(cmd, &file)
	return cmd
}
