package controller

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine/announce"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/membership"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/eventloop"
)

const (
	tick       = 50 * time.Millisecond
	groupTopic = "groups"
	batchLimit = 2 << 20
)

// cluster is the surroundings of the Controller of node 1: real metadata, and a replica and peers that the test sets.
type cluster struct {
	*Controller
	t     *testing.T
	loop  *eventloop.Loop
	tasks env.Tasks
	state *metadata.State

	follows, behind bool
	members         membership.State
	silentSince     map[env.NodeID]time.Duration
	old             []env.NodeID // the nodes that have no features
	proposals       []proposal
}

type proposal struct {
	cmd  metadata.Command
	done func(ok bool)
}

func (c *cluster) Leading() bool                { return !c.follows }
func (c *cluster) UpToDate() bool               { return !c.behind }
func (c *cluster) Membership() membership.State { return c.members }

func (c *cluster) HeardAt(node env.NodeID) time.Duration {
	if since, silent := c.silentSince[node]; silent {
		return since
	}
	return c.loop.Monotonic()
}

func (c *cluster) FramesGoBothWays(node env.NodeID, now time.Duration) bool {
	return c.HeardAt(node) == now
}

func (c *cluster) JudgedSilentFor(node env.NodeID, limit time.Duration) bool {
	return c.loop.Monotonic()-c.HeardAt(node) > limit
}

func newCluster(t *testing.T, nodes int, tune func(*Config)) *cluster {
	state, err := metadata.New(metadata.Genesis{Cluster: 1})
	if err != nil {
		t.Fatal(err)
	}
	c := &cluster{t: t, loop: eventloop.New(sim.New(1)), state: state, silentSince: map[env.NodeID]time.Duration{}}
	cfg := Config{
		Self: 1, FirstNodes: []env.NodeID{1}, GroupTopic: groupTopic, MaxCommandBytes: 1000,
		Tick: tick, ElectionTicks: 10, VoterSilence: time.Minute, MovesAtOnce: 4,
	}
	if tune != nil {
		tune(&cfg)
	}
	c.Controller = New(cfg, Env{
		Clock: c.loop, Peers: c,
		Features: Features{
			AllKnow:     func(announce.Feature) bool { return len(c.old) == 0 },
			Without:     func(announce.Feature) []env.NodeID { return c.old },
			MaySoonKnow: func(announce.Feature) bool { return false },
			Has:         func(env.NodeID, announce.Feature) (bool, bool) { return len(c.old) == 0, true },
		},
		State:   func() *metadata.State { return c.state },
		Replica: func() Replica { return c },
		Propose: func(cmd metadata.Command, done func(bool)) {
			c.proposals = append(c.proposals, proposal{cmd, done})
		},
		BatchLimit: func() (int, env.NodeID) { return batchLimit, 2 },
		InSync:     func(*metadata.State, *metadata.Partition) []env.NodeID { return nil },
	})
	for i := range nodes {
		c.join(env.NodeID(i + 1))
	}
	return c
}

func (c *cluster) join(node env.NodeID) {
	address := fmt.Sprintf("node%d:1", node)
	c.apply(metadata.RegisterNode{Node: node, Address: address, Disk: uint64(node), Incarnation: 1})
}

// apply changes the metadata without asking the controller.
func (c *cluster) apply(cmd metadata.Command) {
	c.t.Helper()
	next, _, err := c.state.Do(c.state.Version()+1, cmd)
	if err != nil {
		c.t.Fatal(err)
	}
	c.StateChanged(c.state, next)
	c.state = next
}

// expect checks the verdict on a command. The code 0 means that it is admitted.
func (c *cluster) expect(cmd metadata.Command, code int16, text string) {
	c.t.Helper()
	var got metadata.Error
	cmd = c.Complete(cmd)
	if bad := c.Admit(cmd, len(metadata.AppendCommand(nil, cmd))); bad != nil {
		got = *bad
	}
	if got.Code != code || !strings.Contains(got.Text, text) {
		c.t.Errorf("%T gets the code %d and %q, want %d and %q", cmd, got.Code, got.Text, code, text)
	}
}

func (c *cluster) inTask(f func(*env.Task)) {
	done := false
	c.tasks.Go("test", func(t *env.Task) {
		f(t)
		done = true
	})
	c.loop.Until(func() bool { return done })
}

// run ticks for a while.
func (c *cluster) run(d time.Duration) {
	c.inTask(func(t *env.Task) {
		for range d / planEvery {
			t.Sleep(c.loop, planEvery)
			c.Tick(c.loop.Monotonic())
		}
	})
}

func placed(name string, nodes ...env.NodeID) metadata.CreateTopic {
	return metadata.CreateTopic{Name: name, Placement: [][]env.NodeID{nodes}}
}
