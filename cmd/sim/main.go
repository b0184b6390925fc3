package main

import (
	"os"

	"github.com/spf13/cobra"

	"github.com/lockstep-log/lockstep/internal/sim/programs/compose"
	_ "github.com/lockstep-log/lockstep/internal/sim/programs/image/sources" // for the key image of cluster files
	core "github.com/lockstep-log/lockstep/internal/sim/tools/cli"
	"github.com/lockstep-log/lockstep/sim/cli"
	"github.com/lockstep-log/lockstep/sim/explore"
)

func main() {
	core.MoreCommands = func() []*cobra.Command { return []*cobra.Command{compose.Command()} }
	os.Exit(cli.Main(explore.Standard()))
}
