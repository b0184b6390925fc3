package perfetto_test

import (
	"testing"

	"github.com/lockstep-log/lockstep/netmodel"
	"github.com/lockstep-log/lockstep/sim/cluster"
	"github.com/lockstep-log/lockstep/sim/timeline"
	"github.com/lockstep-log/lockstep/sim/tools/story"
)

// TestPrograms checks that each machine of programs is a process with its name, also a client.
func TestPrograms(t *testing.T) {
	var r story.Recorder
	s := r.Story(&cluster.Result{
		VirtualNs: 9000,
		Names:     timeline.Names{Machines: []string{"web"}, Clients: []string{"customer"}},
		Timeline:  []timeline.Mark{{AtNs: 1000, Kind: timeline.MarkLogged, Node: 1, Text: "ready"}},
	})
	s.Messages = []story.Message{{SentNs: 2000, ArriveNs: 5000, From: netmodel.ClientBase, To: 1, Bytes: 100}}
	tr := parse(t, write(t, s))
	for _, want := range []struct{ process, thread, phase, name string }{
		{"web", "log", "i", "ready"},
		{"customer", "messages", "X", "to web: 100 bytes"},
		{"web", "messages", "X", "from customer: 100 bytes"},
	} {
		if got := tr.in(want.process, want.thread, want.phase); len(got) != 1 || got[0].Name != want.name {
			t.Errorf("%s, %s has %+v, want %q", want.process, want.thread, got, want.name)
		}
	}
}
