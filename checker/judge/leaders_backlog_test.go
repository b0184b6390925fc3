package judge

import (
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
)

func TestABacklogCountsOnlyWhileItIsStored(t *testing.T) {
	type look struct {
		durable uint64
		needed  bool
	}
	for name, c := range map[string]struct {
		looks []look // one in each second
		want  time.Duration
	}{
		"steady":         {[]look{{1, true}, {2, true}, {3, false}, {3, false}}, 2 * time.Second},
		"with a pause":   {[]look{{1, true}, {1, true}, {1, true}, {2, true}}, 3 * time.Second},
		"stuck":          {[]look{{1, true}, {1, true}, {1, true}}, 0},
		"stuck later":    {[]look{{1, true}, {2, true}, {2, true}, {2, true}}, time.Second},
		"later entries":  {[]look{{8, true}, {9, true}, {10, true}, {11, true}}, time.Second},
		"not needed":     {[]look{{1, false}, {2, false}, {3, false}}, 0},
		"needed at last": {[]look{{1, true}, {1, false}, {1, true}, {2, true}}, time.Second},
	} {
		r := &view.Replica{Truth: view.Entries{End: 9}}
		other := &view.Replica{} // it has no backlog, and stores a new entry in each second
		var b backlog
		b.note([]*view.Replica{r, other})
		for i, l := range c.looks {
			r.Truth.Durable = l.durable
			r.Truth.End = max(r.Truth.End, l.durable+1)
			other.Truth.End++
			other.Truth.Durable++
			b.look(sim.Time(i+1)*sim.Time(time.Second), l.needed)
		}
		if b.total != c.want {
			t.Errorf("%s: the election gets %v more, want %v", name, b.total, c.want)
		}
	}
}
