package view

import (
	"cmp"
	"time"

	"github.com/lockstep-log/lockstep/engine/quiet"
	"github.com/lockstep-log/lockstep/sim/schedule"
)

// IdleConfig returns the configuration for idle groups. It is zero if groups never quiesce.
func IdleConfig(e *schedule.Engine) quiet.Config {
	if e.IdleNs == 0 {
		return quiet.Config{}
	}
	idle := quiet.DefaultConfig()
	idle.IdleAfter = time.Duration(e.IdleNs)
	idle.Crowd = cmp.Or(e.IdleCrowd, idle.Crowd)
	return idle
}
