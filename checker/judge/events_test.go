package judge

import (
	"testing"

	"github.com/lockstep-log/lockstep/engine/env"
)

// TestIncompleteEventsAreFound checks which events the oracle complete-events objects to. Only the last
// event of each list may be wrong.
func TestIncompleteEventsAreFound(t *testing.T) {
	fenced := env.Event{Kind: env.EventFenced, Group: 1, Replica: 101, Text: "rot"}
	damaged := env.Event{Kind: env.EventDamaged, Group: 1, File: "groups/1/checkpoint-1", Text: "rot"}
	repaired := env.Event{Kind: env.EventRepaired, Group: 1, File: damaged.File, Text: "checkpoint"}
	for name, test := range map[string]struct {
		events []env.Event
		wrong  bool
	}{
		"a fence":                       {[]env.Event{fenced}, false},
		"a fence without a reason":      {[]env.Event{{Kind: env.EventFenced, Group: 1, Replica: 101}}, true},
		"a fence without a group":       {[]env.Event{{Kind: env.EventFenced, Replica: 101, Text: "rot"}}, true},
		"a question for a successor":    {[]env.Event{fenced, {Kind: env.EventLostReported, Group: 1, Replica: 101}}, false},
		"a question for another one":    {[]env.Event{fenced, {Kind: env.EventLostReported, Group: 1, Replica: 102}}, true},
		"a question without a fence":    {[]env.Event{{Kind: env.EventLostReported, Group: 1, Replica: 101}}, true},
		"a repair":                      {[]env.Event{damaged, repaired}, false},
		"two repairs of one damage":     {[]env.Event{damaged, repaired, repaired}, true},
		"a repair without damage":       {[]env.Event{repaired}, true},
		"a new index":                   {[]env.Event{{Kind: env.EventRepaired, Group: 1, File: "groups/1/0.index", Text: "index"}}, false},
		"damage without a file":         {[]env.Event{{Kind: env.EventDamaged, Group: 1, Text: "rot"}}, true},
		"an event that others look at":  {[]env.Event{{Kind: env.EventCommit}}, false},
		"a damaged file of the journal": {[]env.Event{{Kind: env.EventDamaged, File: "journal/j-1", Text: "rot"}}, false},
	} {
		var r Reported
		found := ""
		for i := range test.events {
			if found != "" {
				t.Errorf("%s: event %d: %s", name, i-1, found)
			}
			found, _ = r.Judge(1, &test.events[i])
		}
		if wrong := found != ""; wrong != test.wrong {
			t.Errorf("%s: %q", name, found)
		}
	}
}
