package main

import (
	"os"

	"github.com/spf13/cobra"

	"github.com/lockstep-log/lockstep/sim/cli"
	"github.com/lockstep-log/lockstep/sim/explore"
	"github.com/lockstep-log/lockstep/sim/programs/compose"
	_ "github.com/lockstep-log/lockstep/sim/programs/image/sources" // for the key image of cluster files
	"github.com/lockstep-log/lockstep/sim/tools/commands"
)

func main() {
	commands.MoreCommands = func() []*cobra.Command { return []*cobra.Command{compose.Command()} }
	os.Exit(cli.Main(explore.Standard()))
}
