package cli_test

import (
	"os"
	"time"

	"github.com/lockstep-log/lockstep/scenarios"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/explore"
)

// deadly maps a seed to a function that is called in the middle of the seed's run. The simulator
// can recover from a panic on its own goroutine, but not from what these functions do.
var deadly = map[uint64]func(){
	2: func() {
		go panic("somewhere else")
		select {}
	},
	4: func() {
		for {
			time.Sleep(time.Second) //nolint:forbidigo // never ends, like a busy loop, but leaves the processor to other tests
		}
	},
	6: func() {
		var hoard [][]byte
		for {
			hoard = append(hoard, make([]byte, 1<<20))
			for i := 0; i < 1<<20; i += 1 << 10 {
				hoard[len(hoard)-1][i] = 1
			}
		}
	},
	8: func() { os.Exit(0) }, //nolint:forbidigo // the worker ends without an answer
}

// load is a workload that ends or blocks its process, if the map `deadly` has a function for the
// seed.
type load struct {
	cluster.Workload
	w cluster.World
}

func (l *load) Start() {
	l.Workload.Start()
	if die := deadly[l.w.Scheduler().Seed()]; die != nil {
		l.w.Scheduler().After(500*time.Millisecond, die)
	}
}

// deadlyProgram returns a variant of the command sim in which some seeds end or block their worker
// process.
func deadlyProgram() explore.Registry {
	quiet := scenarios.Scenario{Name: "deadly", About: "some seeds end or block their process", Schedule: func(seed uint64) cluster.Schedule {
		s := cluster.Defaults(seed)
		s.Scenario, s.DurationNs = "deadly", int64(time.Second)
		return s
	}}
	return explore.Registry{
		Scenarios: []scenarios.Scenario{quiet},
		Options:   cluster.Options{NewWorkload: func(w cluster.World) cluster.Workload { return &load{cluster.NewLogLoad(w), w} }},
	}
}
