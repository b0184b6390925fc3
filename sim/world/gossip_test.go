package world_test

import (
	"crypto/rand"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/runs"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/world"
)

const gossipers = 5

// gossip is a guest that uses all ports. Every 100 ms, each machine writes a random byte, syncs it, and sends it to
// all others. It gives up at the first error of its disk. It has settled when each has heard all others after the faults.
type gossip struct {
	*world.World
	heard [gossipers][gossipers]bool
}

func newGossip(w *world.World) world.Guest {
	g := &gossip{World: w}
	w.Load.Close = func() { clear(g.heard[:]) }
	w.Load.Unsettled = func() string {
		for to, heard := range g.heard {
			if from := slices.Index(heard[:], false); from >= 0 {
				return fmt.Sprintf("%d does not hear %d", to+1, from+1)
			}
		}
		return ""
	}
	return g
}

func (g *gossip) Stop(p *world.Process) { p.Loop.Do(func() { p.Exit(nil) }) }
func (g *gossip) Kill(*world.Process)   {}

func (g *gossip) Start(p *world.Process) {
	n := &gossiper{Process: p, ports: p.Env(), heard: &g.heard[p.Machine.ID-1]}
	n.ports.Network.Attach(n)
	n.ports.Disk.Open("said", env.OpenCreate, func(f env.File, err error) {
		if n.file = f; n.works(err) {
			p.Serve()
			n.say()
		}
	})
}

type gossiper struct {
	*world.Process
	ports env.Env
	file  env.File
	heard *[gossipers]bool
}

func (n *gossiper) Receive(from env.NodeID, _ env.Lane, _ []byte) { n.heard[from-1] = true }
func (n *gossiper) PeerUp(env.NodeID)                             {}
func (n *gossiper) PeerDown(env.NodeID)                           {}

func (n *gossiper) works(err error) bool {
	if err != nil {
		n.Fail(err)
	}
	return err == nil
}

func (n *gossiper) say() {
	word := []byte(rand.Text()[:1])
	n.file.WriteAt(word, 0, func(err error) {
		if !n.works(err) {
			return
		}
		n.file.Sync(func(err error) {
			if !n.works(err) {
				return
			}
			for to := env.NodeID(1); to <= gossipers; to++ {
				if to == n.Machine.ID {
					n.heard[to-1] = true
				} else {
					n.ports.Network.Send(to, 0, slices.Clone(word))
				}
			}
			n.ports.Clock.AfterFunc(100*time.Millisecond, n.say)
		})
	})
}

func gossipSchedule(seed uint64) schedule.Schedule {
	s := schedule.Defaults(seed)
	s.Nodes, s.DurationNs = gossipers, int64(4*time.Second)
	return s
}

// anyFaults returns a schedule with twelve faults of any kinds that guests can have, which often overlap.
func anyFaults(seed uint64) schedule.Schedule {
	s, draw := gossipSchedule(seed), sim.NewRand(seed, "faults", 0)
	kinds := slices.DeleteFunc(schedule.Kinds(), func(k schedule.Kind) bool { return !k.ForPrograms() })
	for len(s.Faults) < 12 {
		k, nodes := kinds[draw.Pick(len(kinds))], []uint64{1, 2, 3, 4, 5}
		draw.Shuffle(len(nodes), func(i, k int) { nodes[i], nodes[k] = nodes[k], nodes[i] })
		f := schedule.Fault{Kind: k.Name, AtNs: draw.Between(0, s.DurationNs), ForNs: draw.Between(0, s.DurationNs), Nodes: nodes[:1+draw.Pick(len(nodes))]}
		if k.Draw != nil {
			k.Draw(&f, draw)
		}
		if draw.Chance(1, 3) {
			f.On = schedule.TriggersOfPrograms[draw.Pick(len(schedule.TriggersOfPrograms))]
		}
		if s.Faults = append(s.Faults, f); s.Validate() != nil {
			s.Faults = s.Faults[:len(s.Faults)-1]
		}
	}
	return s
}

// TestAGuestRecoversFromFaultsOfAllKinds also checks that an observer does not change a run.
func TestAGuestRecoversFromFaultsOfAllKinds(t *testing.T) {
	struck, run := map[string]int{}, world.Func(newGossip)
	for seed := range uint64(100) {
		var o runs.Options
		if seed%4 == 0 {
			o.LiftNs = int64(2 * time.Second)
		}
		r, err := run(anyFaults(seed), o)
		if err != nil {
			t.Fatal(err)
		}
		if !r.Passed {
			t.Fatalf("seed %d: %v\n%s", seed, r.Violations, anyFaults(seed).JSON())
		}
		for _, f := range r.Strikes {
			struck[f.Kind]++
		}
		o.Observer = runs.Observer{Frame: func(_, _ env.NodeID, _ env.Lane, _ []byte) {}, Clock: func(int64, uint64, int64, int64) {}}
		if again, err := run(anyFaults(seed), o); err != nil || again.Hash != r.Hash || again.VirtualNs != r.VirtualNs {
			t.Fatalf("seed %d: the run with an observer differs (%v)", seed, err)
		}
	}
	for _, k := range schedule.Kinds() {
		if k.ForPrograms() && struck[k.Name] == 0 {
			t.Errorf("%s has never struck", k.Name)
		}
	}
}

// TestTheClocksOfAnyGuestAreObserved is for the page and the story, which show how wrong a clock is.
func TestTheClocksOfAnyGuestAreObserved(t *testing.T) {
	s := gossipSchedule(1)
	s.Clock = schedule.Clock{}
	s.Faults = []schedule.Fault{{Kind: schedule.Suspend, AtNs: int64(time.Second), ForNs: int64(2 * time.Second), Nodes: []uint64{2}}}
	var last string
	_, err := world.Func(newGossip)(s, runs.Options{Observer: runs.Observer{Clock: func(atNs int64, node uint64, _, wallNs int64) {
		last = fmt.Sprintf("at %v, %d is %v behind", time.Duration(atNs).Round(time.Second), node, time.Duration(-wallNs))
	}}})
	if want := "at 3s, 2 is 2s behind"; err != nil || last != want {
		t.Errorf("the observer has last seen %q (%v), want %q", last, err, want)
	}
}
