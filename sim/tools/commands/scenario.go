package commands

import (
	"github.com/spf13/cobra"

	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

// Each of these scenarios can also be chosen with an option of its own: --beyond or --damage.
const (
	beyondScenario = "beyond"
	damageScenario = "damaged"
)

type scenarioChoice struct {
	scenario string // empty for the default scenario
	beyond   bool
	damage   bool
}

// flags declares --scenario, --beyond and --damage. The shell completes --scenario with the
// registry's scenarios and the names in `more`.
func (s *scenarioChoice) flags(c *cobra.Command, r *sweep.Registry, usage string, more ...string) {
	flags := c.Flags()
	flags.StringVar(&s.scenario, "scenario", "", usage)
	flags.BoolVar(&s.beyond, "beyond", false, "damage disks more than the protocol promises to survive; the same as --scenario "+beyondScenario)
	flags.BoolVar(&s.damage, "damage", false, "damage disks as far as the protocol promises to survive; the same as --scenario "+damageScenario)
	err := c.RegisterFlagCompletionFunc("scenario", func(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
		return append(r.Names(), more...), cobra.ShellCompDirectiveNoFileComp
	})
	if err != nil {
		panic(err) // impossible, because the flag was declared above
	}
}

// choose sets the scenario that --beyond or --damage stands for.
func (s *scenarioChoice) choose(r *sweep.Registry) error {
	for _, short := range []struct {
		asked bool
		name  string
		flag  string
	}{{s.beyond, beyondScenario, "--beyond"}, {s.damage, damageScenario, "--damage"}} {
		if !short.asked {
			continue
		}
		if s.scenario != "" && s.scenario != short.name {
			return BadInputf("%s is --scenario %s, and --scenario %s contradicts it; leave one of the two out", short.flag, short.name, s.scenario)
		}
		if _, err := r.Lookup(short.name); err != nil {
			return BadInputf("%s: %w", short.flag, err)
		}
		s.scenario = short.name
	}
	return nil
}
