package cluster

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/wal"
	"github.com/lockstep-log/lockstep/sim/cluster/probes"
	"github.com/lockstep-log/lockstep/sim/cluster/view"
)

// This file has what docs/kafka/recovery.md warns of, an old copy of a directory in a working cluster, and the
// procedures that follow it.

// restoreIntoCluster copies the directory of a stopped node, and restores it once the others have seen the node run
// again. They must not rely on it, so it costs no more than a lost disk.
func (x *exercise) restoreIntoCluster() {
	s := oneOf(x.draw, x.members()...)
	if !s.Serves() || s.Damage.Any() || !x.registered(s) {
		return
	}
	x.stopNodes(oneOf(x.draw, Stop, Crash), s)
	files := s.machine.Device().Backup()
	whole := !s.Damage.Any()
	startNodes(s)
	known := func() bool {
		return s.Serves() && !slices.ContainsFunc(x.members(), func(o *site) bool { return !x.knowsProcess(o, s) })
	}
	if !whole || !x.await(time.Second, known) {
		return
	}
	x.sleep(x.draw.Duration(0, time.Second))
	for range 1 + x.draw.Pick(2) {
		if !x.await(time.Second, known) || !x.world.Rules.Atlas.Allows(s.machine, "") {
			return
		}
		x.world.LoseDisk(s.machine, nil, "old copy restored")
		x.restore(s, files)
		s.member = false
		startNodes(s)
		x.formatRestored(s)
	}
}

// knowsProcess reports whether a running node knows the present process of another.
func (x *exercise) knowsProcess(s, of *site) bool {
	if !s.Awake() {
		return false
	}
	if s.process.node.Cluster() == nil {
		return x.static() && (s == of || s.process.node.Guide().Hears(of.ID))
	}
	n, _ := s.process.node.Cluster().Node(of.ID)
	return n.Incarnation == of.process.Announced
}

// restore puts an old copy of its directory on the machine of a node.
func (x *exercise) restore(s *site, files *diskmodel.Backup) {
	x.tell("restores an old copy of node %d", s.ID)
	x.probes.Reach(probes.OldCopyRestored)
	x.erase(s)
	s.machine.Device().Restore(files)
	s.Blank = false
	s.GivenUp = true // it may stop itself
	s.stops = 0
}

// formatRestored waits for a restored node to exit, and then formats its disk.
func (x *exercise) formatRestored(s *site) {
	x.probes.ReachIf(x.await(2*time.Second, func() bool { return s.stops > 0 }), probes.OldCopyRefused)
	s.member = true
	s.GivenUp = false
	x.world.LoseDisk(s.machine, nil, "old copy given up")
	x.tendNodes()
}

// forkHistory makes the replicas of a partition differ. Two of its three nodes write while all others are away. Then
// one of the two goes back to a snapshot, and writes other records with the third.
func (x *exercise) forkHistory() {
	unfit := func(s *site) bool { return !s.Serves() || s.Damage.Any() || s.forced }
	if len(x.members()) < 3 || slices.ContainsFunc(x.members(), unfit) {
		return
	}
	g := oneOf(x.draw, x.logs()...).Group
	x.administer(metadata.Reassign{Moves: []metadata.Move{{Group: g, Nodes: x.activeNodes(3)}}})
	still := x.await(time.Second, func() bool { return x.state.MovingCount() == 0 })
	p := x.state.Partition(g)
	if !still || p == nil || len(p.Targets) != 3 || x.book(p) == nil || slices.ContainsFunc(x.members(), unfit) {
		return
	}
	three := some(x.draw, x.sitesOf(p), 3)
	ahead := three[0]
	restored := three[1]
	away := slices.DeleteFunc(x.members(), func(s *site) bool { return s == ahead || s == restored })
	x.offline = true
	x.stopNodes(Crash, away...)
	x.sleep(time.Second)
	x.writeSome(p)
	files := restored.machine.Device().Backup()
	takenNs := x.Now()
	promised := x.promisesOf(restored, ahead)
	x.writeSome(p)
	// A snapshot that forgets a vote or a change of members can give a group two leaders in one term. Its replicas may
	// then come to differ in their members alone, which no comparison finds. That is a known gap.
	if promised == nil || !slices.Equal(promised, x.promisesOf(restored, ahead)) {
		startNodes(away...)
		x.offline = false
		return
	}
	x.stopNodes(Crash, ahead, restored)
	x.ledger.Forks(takenNs, ahead.Host)
	x.restore(restored, files)
	startNodes(append(away, restored)...)
	x.writeSome(p)
	startNodes(ahead)
	x.formatRestored(restored)
	x.ledger.Rejoins()
	x.await(5*time.Second, func() bool { return len(x.stopped(p)) > 0 })
	if x.draw.Chance(1, 4) { // as if the cluster's own state differed, too
		x.recoverCluster([]*site{oneOf(x.draw, ahead, three[2])})
	} else {
		x.await(5*time.Second, func() bool {
			x.tendDifferences()
			return len(x.stopped(p)) == 0
		})
	}
	x.offline = false
}

// promisesOf returns the term and the index of the members of each replica on the nodes, or nil if one does not run.
func (x *exercise) promisesOf(sites ...*site) (promised []uint64) {
	for _, s := range sites {
		if !s.Awake() {
			return nil
		}
		for g := view.MetadataGroup; g < x.state.NextGroup(); g++ {
			if r := s.process.node.Replica(g); r != nil {
				promised = append(promised, r.Term(), r.Membership().Index)
			}
		}
	}
	return promised
}

// writeSome writes a few records to a partition, and lets its replicas learn that they are committed.
func (x *exercise) writeSome(p *metadata.Partition) {
	x.await(3*time.Second, func() bool { return x.leader(p.Group) != nil })
	for range 1 + x.draw.Pick(3) {
		x.probe(p, nil)
	}
	x.sleep(300 * time.Millisecond)
}

// stopped returns the nodes that have stopped their replicas of a partition because those differ.
func (x *exercise) stopped(p *metadata.Partition) []*site {
	return slices.DeleteFunc(x.members(), func(s *site) bool {
		return !s.Awake() || s.process.node.StoppedLog(p.Group) == nil
	})
}

// tendDifferences chooses a replica for each log whose replicas differ. If none is left, it formats a node whose copy
// of the cluster's own state differs.
func (x *exercise) tendDifferences() {
	var named *site
	for _, s := range x.members() {
		if !s.Awake() {
			continue
		}
		for _, d := range s.process.node.Differences() {
			if !x.ledger.Forked {
				x.found.Violate(checker.ReplicasEqual, fmt.Sprintf("node %d finds a difference: %s", s.ID, d.Text))
			}
			if leader := x.leader(d.Group); !d.Stopped && leader != nil && leader != s {
				named = s
			}
		}
	}
	inSync := true
	for _, p := range x.logs() {
		if stopped := x.stopped(p); len(stopped) > 0 {
			x.probes.Reach(probes.ReplicasDiffer)
			x.choose(p, stopped)
		}
		inSync = inSync && (named == nil || x.book(p) == nil || x.incomplete(p) == "")
	}
	if named != nil && inSync && x.othersServe(named) {
		x.world.LoseDisk(named.machine, nil, "differing state given up")
		x.tendNodes()
	}
}

// tendDroppedOut recovers the cluster if a partition of the consumer groups has lost its majority, because a replica
// that contradicted its leader has dropped out. The manual advises that if offsets cannot be committed.
func (x *exercise) tendDroppedOut() {
	leaderless := func(d engine.Difference) bool {
		return d.Topic == engine.GroupTopic && x.leader(d.Group) == nil
	}
	reports := func(s *site) bool { return slices.ContainsFunc(s.process.node.Differences(), leaderless) }
	mayGoOn := func() bool {
		away := slices.ContainsFunc(x.members(), func(s *site) bool { return !s.Awake() })
		return away || x.InForce(separates) || !slices.ContainsFunc(x.members(), reports)
	}
	if !x.await(leaderlessFor, mayGoOn) {
		x.recoverCluster(x.members())
	}
}

// choose takes any side of a partition whose replicas differ, and the longest log of that side. It waits while a node
// is silent, or has a replica that may still stop or go on.
func (x *exercise) choose(p *metadata.Partition, stopped []*site) {
	undecided := func(s *site) bool {
		status := s.Status(p.Group)
		votes := status.State == engine.StateServing && !status.Learner
		return !s.Awake() || status.State == engine.StateOpening || (votes && slices.Contains(p.Holders(), s.ID))
	}
	if slices.ContainsFunc(x.members(), undecided) {
		return
	}
	logOf := func(s *site) *wal.Log { return s.process.node.StoppedLog(p.Group) }
	chosen := oneOf(x.draw, stopped...)
	for _, s := range stopped {
		last := logOf(chosen).EndOffset() - 1
		if logOf(s).EndOffset() > last+1 && (last < 0 || logOf(s).EpochAt(last) == logOf(chosen).EpochAt(last)) {
			chosen = s
		}
	}
	for range oneOf(x.draw, 1, 1, 2) {
		undo := x.ledger.Chooses(x.book(p), chosen.Host)
		err, answered := ask(x, chosen, func(n *engine.Node, done func(error)) { n.ChooseReplica(p.Group, done) })
		x.tell("has chosen the replica of group %d on node %d: %v", p.Group, chosen.ID, err)
		x.probes.ReachIf(answered && err == nil, probes.ReplicaChosen)
		if err != nil {
			undo()
		}
	}
}
