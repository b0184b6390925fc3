package sweep

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/checker/excuse"
)

// LossText describes the data loss, and beside it the acknowledged records that were lost with an excuse.
func LossText(lost, excused int) string {
	return fmt.Sprintf("%d acknowledged records%s", lost, excusedLossText(excused))
}

func excusedLossText(excused int) string {
	if excused <= 0 {
		return ""
	}
	return fmt.Sprintf("; %s more with an excuse, such as that their only copy was destroyed", thousands(uint64(excused)))
}

// LimitsTitle is the title of the text that EngineLimits returns.
const LimitsTitle = "engine limits"

// EngineLimits names the excuses that have applied and are limits of the engine. It returns "" if there are none.
func (r *Report) EngineLimits() string { return limitsIn(r.Shares) }

func limitsIn(shares []Share) string {
	var names []string
	for _, e := range excuse.All() {
		applied := func(s Share) bool {
			return slices.ContainsFunc(s.Excuses, func(c ExcuseCost) bool { return c.Name == e.Name })
		}
		if e.EngineLimit && slices.ContainsFunc(shares, applied) {
			names = append(names, e.Name)
		}
	}
	if len(names) == 0 {
		return ""
	}
	return "checks were excused by " + strings.Join(names, ", ")
}
