package peers

import (
	"slices"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine/announce"
	"github.com/lockstep-log/lockstep/engine/env"
)

const tick = 50 * time.Millisecond

// cluster is a set of tables that exchange announcements as nodes do. It checks all tables after each event.
type cluster struct {
	t       *testing.T
	now     time.Duration
	members Members
	tables  map[env.NodeID]*Table
	cuts    map[[2]env.NodeID]bool // the directions in which nothing arrives
	closed  env.NodeID             // the node whose Kafka port is closed
	judge   env.NodeID             // the controller
}

func newCluster(t *testing.T, nodes int) *cluster {
	c := &cluster{t: t, tables: map[env.NodeID]*Table{}, cuts: map[[2]env.NodeID]bool{}, judge: 1}
	for i := range nodes {
		node := env.NodeID(i + 1)
		c.members.Nodes = append(c.members.Nodes, node)
		c.tables[node] = New(Config{Self: node, Tick: tick, ServesKafka: true, Suspension: 30 * tick})
	}
	c.members.Voters = c.members.Nodes
	c.run(3 * time.Second)
	return c
}

// cut sets whether the frames from each of some nodes to each of the others are lost.
func (c *cluster) cut(from, to []env.NodeID, lost bool) {
	for _, a := range from {
		for _, b := range to {
			c.cuts[[2]env.NodeID{a, b}] = lost
		}
	}
}

func (c *cluster) split(some, others []env.NodeID, lost bool) {
	c.cut(some, others, lost)
	c.cut(others, some, lost)
}

func (c *cluster) run(d time.Duration) {
	for end := c.now + d; c.now < end; {
		c.now += tick
		for _, node := range c.members.Nodes {
			table := c.tables[node]
			table.TickSilence(node == c.judge, 1, c.members, c.now)
			table.Tick(c.members, c.now)
			c.check(table)
			if c.now%FrequentEvery == 0 {
				c.announce(node)
			}
		}
	}
}

func (c *cluster) announce(from env.NodeID) {
	sender := c.tables[from]
	for _, to := range c.members.Nodes {
		if to == from || c.cuts[[2]env.NodeID{from, to}] {
			continue
		}
		service := &announce.Service{Flags: announce.Frequent, Heard: sender.TellHeard(c.members, c.now)}
		if sender.CutOff() {
			service.Flags |= announce.CutOff
		}
		if from == c.closed {
			service.Flags |= announce.PortClosed
		}
		note := &announce.Note{
			Features: announce.Known, Kafka: "host:9092", Service: service, Relayed: sender.RelayTo(to, c.now),
		}
		if from == c.judge {
			sender.TellOffline(note, 1)
		}
		c.tables[to].Frame(from, 1, 1<<32, c.now)
		c.tables[to].Announced(from, Status{Note: note}, c.members, c.now)
		c.check(c.tables[to])
	}
}

func (c *cluster) check(table *Table) {
	if err := table.Check(); err != nil {
		c.t.Fatalf("at %v: %v", c.now, err)
	}
}

// want compares the nodes for which a condition holds with the expected ones.
func (c *cluster) want(what string, holds func(env.NodeID) bool, want ...env.NodeID) {
	c.t.Helper()
	got := slices.DeleteFunc(slices.Clone(c.members.Nodes), func(node env.NodeID) bool { return !holds(node) })
	if !slices.Equal(got, want) {
		c.t.Errorf("at %v: %s: nodes %v, want %v", c.now, what, got, want)
	}
}

// at turns a question to one table into a condition for want.
func (c *cluster) at(question func(env.NodeID, time.Duration) bool) func(env.NodeID) bool {
	return func(node env.NodeID) bool { return question(node, c.now) }
}

func (c *cluster) isCutOff(node env.NodeID) bool      { return c.tables[node].CutOff() }
func (c *cluster) hasBrokenLink(node env.NodeID) bool { return len(c.tables[node].Broken()) > 0 }
func (c *cluster) flapDamped(node env.NodeID) bool    { return c.tables[node].FlapDamped(c.now) }

func nodes(ids ...env.NodeID) []env.NodeID { return ids }

func TestASilentNodeIsCutOffAndBreaksNoLink(t *testing.T) {
	c := newCluster(t, 3)
	c.split(nodes(3), nodes(1, 2), true)
	c.run(5 * time.Second)
	c.want("cut off", c.isCutOff, 3)
	c.want("a broken link", c.hasBrokenLink)
	c.want("offline after 5 s", c.at(c.tables[2].JudgedOffline))
	c.want("may serve the clients of node 3", c.at(c.tables[3].MayServeUnheard), 1, 2)
	c.want("may serve the clients of node 2", c.at(c.tables[2].MayServeUnheard))
	c.run(6 * time.Second)
	c.want("offline after 11 s", c.at(c.tables[2].JudgedOffline), 3)
	c.split(nodes(3), nodes(1, 2), false)
	c.run(2 * time.Second)
	c.want("offline in the end", c.at(c.tables[2].JudgedOffline))
	c.want("cut off in the end", c.isCutOff)
}

func TestNodesBeyondABridgeHaveBrokenLinksAndMayCloseTheirPorts(t *testing.T) {
	c := newCluster(t, 5)
	c.split(nodes(1, 2), nodes(3, 4), true)
	c.run(5 * time.Second)
	c.want("a broken link", c.hasBrokenLink, 1, 2, 3, 4)
	c.want("a closed port before", c.at(c.tables[1].ClosedItsPortUnheard))
	c.closed = 3
	c.run(5 * time.Second)
	c.want("a closed port", c.at(c.tables[1].ClosedItsPortUnheard), 3)
}

func TestANodeThatHasJustStartedNoticesABrokenLinkAsSoonAsAnyOther(t *testing.T) {
	c := newCluster(t, 3)
	c.split(nodes(1), nodes(2), true)
	c.tables[1] = New(c.tables[1].cfg)
	c.run(4 * time.Second)
	c.want("a broken link", c.hasBrokenLink, 1, 2)
}

func TestANodeThatFailsBeforeItHasConnectedBreaksNoLink(t *testing.T) {
	c := newCluster(t, 3)
	c.split(nodes(1), nodes(2), true)
	c.tables[1] = New(c.tables[1].cfg)
	c.run(1500 * time.Millisecond)
	c.split(nodes(2), nodes(3), true)
	if c.run(8 * time.Second); c.flapDamped(1) {
		t.Error("node 1 has blamed its own link")
	}
}

func TestALostAnnouncementOfAThirdNodeDampsNoLink(t *testing.T) {
	c := newCluster(t, 3)
	c.members.Nodes = nodes(3, 2, 1) // in this order, what node 3 says about node 2 is oldest
	c.split(nodes(1), nodes(2), true)
	c.tables[1] = New(c.tables[1].cfg)
	c.run(5 * time.Second)
	for i := range 40 {
		c.cut(nodes(3), nodes(1), i/10 == 1)
		if c.run(tick); !c.hasBrokenLink(1) {
			t.Fatalf("at %v, node 1 has no broken link", c.now)
		}
	}
}

func TestBothEndsNoticeALinkThatFailsInOneDirection(t *testing.T) {
	c := newCluster(t, 3)
	c.cut(nodes(2), nodes(1), true)
	c.run(15 * time.Second)
	c.want("a broken link", c.hasBrokenLink, 1, 2)
	c.want("cut off", c.isCutOff)
	c.want("arrive at node 2", c.at(c.tables[2].FramesArrive), 1, 3)
	c.want("in contact with node 2", c.at(c.tables[2].FramesGoBothWays), 2, 3)
	c.want("heard only by others than node 1", c.at(c.tables[1].heardOnlyByOthers), 2)
	c.want("offline", c.at(c.tables[3].JudgedOffline))
	if relayed := c.tables[1].Relayed(2, c.now); relayed == nil || relayed.Kafka == "" {
		t.Errorf("node 3 has passed on %v as the address of node 2", relayed)
	}
}

func TestEachRelapseDoublesTheTimeWithoutLeadership(t *testing.T) {
	c := newCluster(t, 3)
	for _, pause := range []time.Duration{dampingTime, 2 * dampingTime, 4 * dampingTime} {
		c.split(nodes(1), nodes(2), true)
		c.run(5 * time.Second)
		c.split(nodes(1), nodes(2), false)
		c.run(pause - time.Second)
		c.want("are damped before the end of the pause", c.flapDamped, 1, 2)
		c.run(3 * time.Second)
		c.want("are damped after it", c.flapDamped)
	}
}

func TestASuspendedNodeBlamesNobody(t *testing.T) {
	c := newCluster(t, 3)
	c.now += time.Minute
	c.run(tick)
	c.want("cut off", c.isCutOff)
	c.want("offline", c.at(c.tables[1].JudgedOffline))
}

func TestARestartKeepsOnlyTheSettings(t *testing.T) {
	c := newCluster(t, 3)
	table := c.tables[1]
	note := &announce.Note{
		Features: announce.Known, Settings: []announce.Setting{{Key: announce.MaxBatchBytes, Value: 7}},
		Service: &announce.Service{Flags: announce.Leaving},
	}
	news := table.Announced(2, Status{Note: note, DiskFull: true}, c.members, c.now)
	if news != (News{Settings: true, Leaves: true}) || !table.IsFull(2, c.now) ||
		!table.FirstArrival(2, 9) || table.FirstArrival(2, 9) {
		t.Errorf("before the restart, the news are %+v", news)
	}
	if restarted, ok := table.Frame(2, 1, 2<<32, c.now); !restarted || !ok {
		t.Fatal("the next incarnation is no restart")
	}
	c.check(table)
	if table.Knows(2, announce.TimedIDs) || table.IsFull(2, c.now) || len(table.Leaving()) > 0 ||
		!table.FirstArrival(2, 9) {
		t.Error("something of the earlier process is left")
	}
	if news := table.Announced(2, Status{Note: note}, c.members, c.now); !news.First || news.Settings {
		t.Errorf("after the restart, the news are %+v", news)
	}
}

func TestFramesOfEarlierProcessesAreRefused(t *testing.T) {
	table := New(Config{Self: 1, Tick: tick})
	for i, step := range []struct {
		at                time.Duration
		disk, incarnation uint64
		restarted, ok     bool
	}{
		{disk: 7, incarnation: 2 << 32, restarted: true, ok: true},
		{disk: 7, incarnation: 2 << 32, ok: true},
		{disk: 7, incarnation: 1 << 32},
		{disk: 7, incarnation: 2<<32 + 1}, // a copy of the disk
		{disk: 8, incarnation: 1 << 32, restarted: true, ok: true},
		{disk: 7, incarnation: 2 << 32, at: retiredFor - 1},
		{disk: 7, incarnation: 2 << 32, at: retiredFor, restarted: true, ok: true},
	} {
		restarted, ok := table.Frame(2, step.disk, step.incarnation, step.at)
		if err := table.Check(); err != nil || restarted != step.restarted || ok != step.ok {
			t.Errorf("frame %d: restarted is %t, ok is %t, error %v", i, restarted, ok, err)
		}
	}
}

func TestARemovedNodeCanOnlyLeave(t *testing.T) {
	c := newCluster(t, 3)
	table := c.tables[1]
	table.Removed(3)
	members := Members{Nodes: nodes(1, 2), Voters: nodes(1, 2), Removed: nodes(3)}
	leaves := &announce.Note{Service: &announce.Service{Flags: announce.Leaving}}
	news := table.Announced(3, Status{Note: leaves}, members, c.now)
	if news != (News{Leaves: true}) || table.Note(3) != nil {
		t.Errorf("the news are %+v, and its note is %v", news, table.Note(3))
	}
	table.Forget(3)
	c.check(table)
	if len(table.Leaving()) > 0 {
		t.Error("it still leaves")
	}
}

func TestOnlySeveralSilentNodesMayBeSplitOff(t *testing.T) {
	c := newCluster(t, 5)
	splitOff := c.at(c.tables[2].MayBeSplitOff)
	c.split(nodes(5), nodes(1, 2, 3), true)
	c.split(nodes(5), nodes(4), true)
	c.run(5 * time.Second)
	c.want("one is silent", splitOff)
	c.split(nodes(4), nodes(1, 2, 3), true)
	c.run(15 * time.Second)
	c.tables[2].Disconnected(4, c.now) // its connection has timed out
	c.want("two are silent", splitOff, 4, 5)
	c.want("as the smaller side sees it", c.at(c.tables[4].MayBeSplitOff))

	c.split(nodes(4), nodes(1, 2, 3), false)
	c.tables[2].Connected(4)
	c.run(time.Second)
	c.split(nodes(4), nodes(1, 2, 3), true)
	c.tables[2].Disconnected(4, c.now)
	c.run(15 * time.Second)
	c.want("one is silent, and one has crashed", splitOff)
}

// Node 2 reaches node 3, and dies before node 1 has ever heard it. At its next start, it needs half a second longer to
// connect to node 1 than to node 3.
func TestADoubtAboutALinkEndsWithTheOtherNode(t *testing.T) {
	for _, down := range []time.Duration{2 * time.Second, 4 * time.Second, 8 * time.Second} {
		c := newCluster(t, 3)
		c.split(nodes(2), nodes(1, 3), true)
		c.tables[1] = New(c.tables[1].cfg)
		c.run(20 * time.Second)
		c.split(nodes(2), nodes(3), false)
		c.run(500 * time.Millisecond)
		c.split(nodes(2), nodes(3), true)
		c.run(down)
		c.split(nodes(2), nodes(3), false)
		c.run(500 * time.Millisecond)
		c.split(nodes(2), nodes(1), false)
		if c.run(2 * time.Second); c.flapDamped(1) {
			t.Errorf("node 2 was down for %v, and node 1 has blamed its own link", down)
		}
	}
}
