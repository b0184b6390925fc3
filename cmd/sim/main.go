package main

import (
	"os"

	_ "github.com/lockstep-log/lockstep/internal/sim/programs/image/sources" // for the key image of cluster files
	"github.com/lockstep-log/lockstep/sim/cli"
	"github.com/lockstep-log/lockstep/sim/explore"
)

func main() { os.Exit(cli.Main(explore.Standard())) }
