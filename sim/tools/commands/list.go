package commands

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim/runs"
)

// Listed is an entry in the output of the command list.
type Listed struct {
	Name  string `json:"name"`
	About string `json:"about"`
	// Required is only used in the list of rare situations (runs.Probe), and Extra only in the
	// list of scenarios.
	Required bool `json:"required,omitempty"`
	Extra    bool `json:"extra,omitempty"`
}

func newList(t *Tool) *cobra.Command {
	r, references := t.Registry, t.References
	var asJSON bool
	c := &cobra.Command{
		Use:   "list",
		Short: "List scenarios, oracles, probes, protocol phases and reference workloads",
		Args:  NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			var scenarios, oracles, probes, phases []Listed
			for _, s := range r.Scenarios {
				scenarios = append(scenarios, Listed{Name: s.Name, About: s.About, Extra: s.Extra})
			}
			for _, o := range r.Oracles() {
				if !r.Partitions && o.Name == checker.Crash {
					o.Unless = "" // if the program contains the engine, these are the excuses of its nodes
				}
				oracles = append(oracles, Listed{Name: o.Name, About: o.Promise()})
			}
			for _, p := range r.Probes {
				probes = append(probes, Listed{Name: p.Name, About: p.About, Required: p.Required})
			}
			if len(r.Unlisted) == 0 { // the reference workloads are among these
				references = nil
			}
			if r.Partitions {
				for _, p := range runs.GroupPhases() {
					phases = append(phases, Listed{Name: p.Name, About: p.About})
				}
			}
			if asJSON {
				return PrintJSON(c.OutOrStdout(), map[string][]Listed{
					"scenarios": scenarios, "oracles": oracles, "probes": probes, "phases": phases, "references": references,
				})
			}
			printList(c, "Scenarios (for --scenario; the first is the default; sweep --scenario all leaves out those with +)", scenarios)
			printList(c, "Oracles (the checks after each run)", oracles)
			printList(c, "Probes (situations that a sweep should reach; a sweep over mixed must reach those with *)", probes)
			printList(c, "Protocol phases (what a group was doing when a fault was injected, in the report of a sweep)", phases)
			printList(c, "Reference workloads (for sim bench; sim run --scenario bench-r2 runs a seed of R2)", references)
			return nil
		},
	}
	c.Flags().BoolVar(&asJSON, "json", false, "print one JSON object")
	return c
}

func printList(c *cobra.Command, title string, items []Listed) {
	if len(items) == 0 {
		return
	}
	t := NewTable(c.OutOrStdout(), title)
	for _, i := range items {
		about, _, _ := strings.Cut(i.About, "\n")
		mark := ""
		switch {
		case i.Required:
			mark = "*"
		case i.Extra:
			mark = "+"
		}
		t.Row(i.Name+mark, about)
	}
	t.End()
}
