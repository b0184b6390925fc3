package osenv

import (
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
)

// testChore is a chore whose steps are a function.
type testChore struct {
	do    func() (more bool)
	hurry bool
}

func (c *testChore) step(closing bool) bool { return c.do() && !closing }
func (c *testChore) urgent() bool           { return c.hurry }

// holdPacer keeps a pacer from doing any step until the returned function is called.
func holdPacer(p *pacer) (release func()) {
	held := make(chan struct{})
	released := make(chan struct{})
	p.add(laneWrite, &testChore{do: func() bool {
		close(held)
		<-released
		return false
	}})
	<-held
	return sync.OnceFunc(func() { close(released) })
}

// awaitPacer waits until the disk's pacer has no work.
func awaitPacer(task *env.Task, d *Disk) {
	for running := true; running; task.Sleep(d.loop, time.Millisecond) {
		d.pacer.mu.Lock()
		running = d.pacer.running
		d.pacer.mu.Unlock()
	}
}

func TestLanesTakeTurnsAndKeepTheirOrder(t *testing.T) {
	var p pacer
	var steps []string
	twoSteps := func(name string) chore {
		left := 2
		return &testChore{do: func() bool {
			steps = append(steps, name)
			left--
			return left > 0
		}}
	}
	release := holdPacer(&p)
	p.add(laneWrite, twoSteps("a"))
	p.add(laneWrite, twoSteps("b"))
	p.add(laneFree, twoSteps("x"))
	release()
	p.ended.Wait()
	if want := []string{"a", "x", "a", "x", "b", "b"}; !slices.Equal(steps, want) {
		t.Errorf("the steps were %v, want %v", steps, want)
	}
}

func TestPausesLeaveTheDeviceToSyncs(t *testing.T) {
	const took = 3 * time.Millisecond
	for name, c := range map[string]struct {
		lastSync time.Duration
		took     time.Duration
		urgent   bool
		want     time.Duration
	}{
		"others sync":   {took: took, want: took},
		"nobody syncs":  {took: took, lastSync: 2 * syncingFor},
		"urgent":        {took: took, urgent: true},
		"after a stall": {took: time.Minute, want: longestPause},
	} {
		var p pacer
		now := time.Now()
		p.noteSync(now.Add(-c.lastSync))
		if got := p.pauseAfter(&testChore{hurry: c.urgent}, c.took, now); got != c.want {
			t.Errorf("%s: a pause of %v, want %v", name, got, c.want)
		}
	}
}
