package engine_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// takeOver makes a stopped node continue alone. If `refuse` is not nil, the operator does not
// confirm, and the takeover fails with this error.
func (h *host) takeOver(refuse error) (engine.Remains, error) {
	h.w.t.Helper()
	e := h.env()
	var remains engine.Remains
	var err error
	done := false
	h.do(func() {
		engine.TakeOver(e, h.w.config(h.id), func(engine.Remains) error { return refuse }, func(r engine.Remains, failed error) {
			remains, err, done = r, failed, true
		})
	})
	h.w.until(func() bool { return done }, "end of a takeover")
	h.loop.End()
	return remains, err
}

// records reads a partition from its beginning, through its leader, and returns the records.
func (w *world) records(topic string, number int32) (found []string) {
	w.t.Helper()
	end := w.produce(topic, number, "end")
	for _, h := range w.nodes {
		for next := int64(0); h.loop.Alive() && h.node.Ready() && next < end; {
			var got *engine.FetchResponse
			h.do(func() {
				h.node.Fetch(engine.FetchRequest{Topic: topic, Partition: number, Offset: next, MaxBytes: 1 << 20, LeaderEpoch: -1}, func(r engine.FetchResponse) { got = &r })
			})
			w.until(func() bool { return got != nil }, "answer to a fetch")
			if got.Err != engine.None {
				break
			}
			some := values(w.t, got.Batches)
			found, next = append(found, some...), next+int64(len(some))
		}
		if len(found) > 0 {
			return found
		}
	}
	return nil
}

// TestTheLastCopyContinuesAlone checks that one of three nodes can continue alone after the two
// others are lost for good. When the lost nodes come back, they must end. The cluster then grows
// again with new nodes.
func TestTheLastCopyContinuesAlone(t *testing.T) {
	w := newManaged(t, 3, nil)
	w.formatAndStart()
	w.active(3)
	w.administer(metadata.CreateTopic{Name: "a", Partitions: 2, Factor: 3, Configs: []metadata.Setting{{Key: metadata.MinISR, Value: 2}}})
	w.administer(metadata.CreateTopic{Name: "elsewhere", Placement: [][]env.NodeID{{2}}})
	var want []string
	for i := range 20 {
		want = append(want, fmt.Sprint("a", i))
		w.produce("a", 0, want[i])
	}
	w.sleep(2 * time.Second)
	for _, h := range w.nodes {
		h.crash()
	}

	sure := errors.New("not sure")
	remains, err := w.nodes[0].takeOver(sure)
	if !errors.Is(err, sure) || len(remains.Others) != 2 || !slices.Equal(remains.Missing, []string{"elsewhere/0"}) || len(remains.Copies) != 3 || remains.Copies[1].End+remains.Copies[1].Unsure != 20 || len(remains.Broken()) != 0 {
		t.Fatalf("there is %+v, %v", remains, err)
	}
	if _, err := w.nodes[0].takeOver(nil); err != nil {
		t.Fatal(err)
	}
	if again, err := w.nodes[0].takeOver(nil); err != nil || len(again.Others) != 0 {
		t.Fatalf("a second time there is %+v, %v", again, err)
	}
	w.nodes[0].start()
	if got := w.records("a", 0); !slices.Equal(got[:20], want) {
		t.Errorf("what is left: %q", got)
	}
	w.administer(metadata.CreateTopic{Name: "new", Partitions: 1, Factor: 1})
	w.administer(metadata.DeleteTopic{Name: "elsewhere"}) // no copy of this topic is left

	for _, h := range w.nodes[1:] {
		h.start()
	}
	w.until(func() bool { return w.nodes[1].failed != nil && w.nodes[2].failed != nil }, "end of the nodes that were given up")
	for _, h := range w.nodes[1:] {
		if !errors.Is(h.failed, engine.ErrOutdated) {
			t.Errorf("node %d: %v", h.id, h.failed)
		}
		h.loop.End()
	}
	w.join()
	w.join()
	w.active(3)
	w.administer(metadata.Reassign{Moves: []metadata.Move{{Group: w.nodes[0].node.Cluster().Topic("a").Group(0), Nodes: []env.NodeID{1, 4, 5}}}})
	w.until(func() bool { return len(w.nodes[0].node.Metadata([]string{"a"}).Partitions[0].ISR) == 3 }, "copies on the new nodes")
	w.settled("a", 1, 4, 5)
	w.nodes[0].crash()
	if got := w.records("a", 0); len(got) < 20 || !slices.Equal(got[:20], want) {
		t.Errorf("on the new nodes: %q", got)
	}
}

// TestTheLastCopyOfAStaticCluster checks a static cluster in which node 1 has continued alone. When
// the other nodes come back, they have records that node 1 never had. They must replace their state
// by that of node 1, so that clients never read these records again.
func TestTheLastCopyOfAStaticCluster(t *testing.T) {
	w := newWorld(t, 3, func(c *engine.Config) { c.Topology.Partitions[0].MinISR = 1 })
	w.formatAndStart()
	w.produce("t", 0, "everywhere")
	w.sleep(2 * time.Second)
	w.nodes[0].crash()
	for range 30 {
		w.produce("t", 0, "lost")
	}
	w.nodes[1].crash()
	w.nodes[2].crash()
	if _, err := w.nodes[0].takeOver(nil); err != nil {
		t.Fatal(err)
	}
	w.nodes[0].start()
	for range 5 {
		w.produce("t", 0, "new")
	}
	w.nodes[1].start()
	w.nodes[2].start()
	w.until(func() bool {
		m := w.nodes[0].node.Metadata(nil).Partitions[0]
		return len(m.ISR) == 3
	}, "nodes that take part again")
	want := []string{"everywhere", "new", "new", "new", "new", "new"}
	w.nodes[0].crash()
	if got := w.records("t", 0); len(got) < 6 || !slices.Equal(got[:6], want) {
		t.Errorf("the others have %q", got)
	}
}

// TestTheLostMajorityElectsNoLeader restarts the four lost nodes of a cluster of five together,
// after the fifth has taken over. The four are a majority of the old group. They must learn of the
// takeover before they can elect a leader.
func TestTheLostMajorityElectsNoLeader(t *testing.T) {
	w := newWorld(t, 5, func(c *engine.Config) { c.Topology.Partitions[0].MinISR = 1 })
	w.formatAndStart()
	w.produce("t", 0, "everywhere")
	w.sleep(2 * time.Second)
	for _, h := range w.nodes {
		h.crash()
	}
	if _, err := w.nodes[0].takeOver(nil); err != nil {
		t.Fatal(err)
	}
	w.nodes[0].start()
	w.produce("t", 0, "new")
	for _, h := range w.nodes[1:] {
		h.events = nil
		h.start()
	}
	w.until(func() bool { return len(w.nodes[0].node.Metadata(nil).Partitions[0].ISR) == 5 }, "nodes that take part again")
	for _, h := range w.nodes[1:] {
		for _, e := range h.events {
			if e.Kind == env.EventRole && e.Role == env.Leader {
				t.Errorf("replica %d on node %d led in term %d", e.Replica, h.id, e.Term)
			}
		}
	}
}

// TestABrokenLastCopy damages the journal of the only node that is left. TakeOver must report that
// data is missing. If the operator confirms nevertheless, the rest of the data must be kept.
func TestABrokenLastCopy(t *testing.T) {
	w := newManaged(t, 3, nil)
	w.formatAndStart()
	w.active(3)
	w.administer(metadata.CreateTopic{Name: "a", Partitions: 1, Factor: 3})
	for i := range 20 {
		w.produce("a", 0, fmt.Sprint("a", i))
	}
	w.sleep(2 * time.Second)
	w.nodes[0].do(func() { w.nodes[0].node.Stop(func(error) {}) })
	w.sleep(5 * time.Second)
	for i := range 20 {
		w.produce("a", 0, fmt.Sprint("later", i))
	}
	w.nodes[0].crash()
	w.nodes[0].start()
	w.until(func() bool { return len(w.leaderOf(2).node.Metadata([]string{"a"}).Partitions[0].ISR) == 3 }, "a node that is back")
	for _, h := range w.nodes {
		h.crash()
	}
	last := w.nodes[0]
	var journals []string
	for _, name := range last.disk.Files() {
		if strings.HasPrefix(name, "journal/j-") {
			journals = append(journals, name)
		}
	}
	newest := slices.Max(journals)
	for at := int64(1024); at < 8<<10; at += 64 {
		last.disk.Rot(newest, at, 1)
	}
	sure := errors.New("not sure")
	remains, err := last.takeOver(sure)
	t.Logf("%+v, %v", remains, err)
	if !errors.Is(err, sure) || len(remains.Broken()) == 0 {
		t.Fatalf("there is %+v, %v", remains, err)
	}
	if _, err := last.takeOver(nil); err != nil {
		t.Fatal(err)
	}
	last.start()
	if got := w.records("a", 0); len(got) < 20 || got[0] != "a0" || got[19] != "a19" {
		t.Errorf("what is left: %q", got)
	}
}

// TestAnotherLastCopyIsChosen checks that an operator can correct a wrong choice. First, a node
// with fewer records continues alone. A node with more records is then started, and stops itself
// because the cluster has continued without it. It must still be possible to make this node
// continue alone instead, with all its records.
func TestAnotherLastCopyIsChosen(t *testing.T) {
	w := newManaged(t, 3, nil)
	w.formatAndStart()
	w.active(3)
	w.administer(metadata.CreateTopic{Name: "a", Partitions: 1, Factor: 3})
	for i := range 20 {
		w.produce("a", 0, fmt.Sprint("a", i))
	}
	w.sleep(2 * time.Second)
	for _, h := range w.nodes {
		h.crash()
	}
	wrong, right := w.nodes[0], w.nodes[1]
	if _, err := wrong.takeOver(nil); err != nil {
		t.Fatal(err)
	}
	wrong.start()
	right.start()
	w.until(func() bool { return errors.Is(right.failed, engine.ErrOutdated) }, "a node that finds itself outdated")
	wrong.crash()
	right.crash()
	remains, err := right.takeOver(nil)
	if err != nil || len(remains.Broken()) == 0 {
		t.Fatalf("there is %+v, %v", remains, err)
	}
	right.start()
	if got := w.records("a", 0); len(got) < 20 || got[0] != "a0" || got[19] != "a19" {
		t.Errorf("what is left: %q", got)
	}
}

// TestNamesOfLastCopies checks the names that LastCopy.Name returns. If the metadata is lost, the topic
// of a partition is not known. The partition must still not get the name of the metadata group.
func TestNamesOfLastCopies(t *testing.T) {
	for want, c := range map[string]engine.LastCopy{
		"the metadata (topics and nodes)": {Group: 1}, "group 3, whose topic is not known": {Group: 3}, "a/2": {Group: 3, Topic: "a", Partition: 2},
	} {
		if got := c.Name(); got != want {
			t.Errorf("%+v is %q, want %q", c, got, want)
		}
	}
}

// given is what a cluster has given out, and clients remember.
type given struct {
	producer int64
	topic    metadata.TopicID
	epochs   []int32
	replica  env.ReplicaID
}

// recoverAndUse lets a stopped node continue alone, writes to the topic, and stops the node again.
func (h *host) recoverAndUse(topic string) (g given) {
	w := h.w
	w.t.Helper()
	if _, err := h.takeOver(nil); err != nil {
		w.t.Fatal(err)
	}
	h.start()
	w.produce(topic, 0, "recovered")
	h.do(func() { h.node.NewProducerID(0, func(id int64, _ engine.Code) { g.producer = id }) })
	w.until(func() bool { return g.producer > 0 }, "producer id")
	if h.node.Cluster() != nil {
		g.topic = w.administer(metadata.CreateTopic{Name: "new", Partitions: 1, Factor: 1}).(metadata.TopicCreated).ID
	}
	for _, p := range h.node.Metadata([]string{topic}).Partitions {
		g.epochs = append(g.epochs, p.LeaderEpoch)
		g.replica = max(g.replica, p.Replica)
	}
	h.crash()
	return g
}

// TestNothingRepeatsAfterASecondRecovery recovers two nodes from the same state, one right after the other.
func TestNothingRepeatsAfterASecondRecovery(t *testing.T) {
	const year = 365 * 24 * time.Hour
	for _, clock := range []time.Duration{0, 57 * year, 200 * year} { // after 1970
		for _, managed := range []bool{false, true} {
			t.Run(fmt.Sprint(1970+int(clock/year), managed), func(t *testing.T) {
				w := newWorld(t, 3, func(c *engine.Config) { c.Topology.Partitions[0].MinISR = 1 })
				if managed {
					w = newManaged(t, 3, nil)
				}
				for _, h := range w.nodes {
					h.wallAhead = clock
				}
				w.formatAndStart()
				if managed {
					w.active(3)
					w.administer(metadata.CreateTopic{Name: "t", Partitions: 1, Factor: 3})
				}
				w.produce("t", 0, "before")
				w.sleep(2 * time.Second)
				w.eachOther(nil, (*host).crash)
				first := w.nodes[0].recoverAndUse("t")
				second := w.nodes[1].recoverAndUse("t")
				if first.producer == second.producer || (managed && first.topic == second.topic) ||
					first.epochs[0] <= 1 || first.epochs[0] >= second.epochs[0] || first.replica >= second.replica {
					t.Errorf("the first recovery has given out %+v, and the second %+v", first, second)
				}
			})
		}
	}
}

// TestARecoveryRaisesTheEpochOfASingleReplica checks a partition that needs no takeover. Its directory may be a backup,
// so clients may know later epochs.
func TestARecoveryRaisesTheEpochOfASingleReplica(t *testing.T) {
	w := newManaged(t, 3, nil)
	w.formatAndStart()
	w.active(3)
	w.administer(metadata.CreateTopic{Name: "a", Placement: [][]env.NodeID{{1}}})
	w.produce("a", 0, "before")
	w.eachOther(nil, (*host).crash)
	if got := w.nodes[0].recoverAndUse("a"); got.epochs[0] < 1<<16 {
		t.Errorf("after the recovery there is %+v", got)
	}
	w.nodes[0].start()
	if got := w.records("a", 0); !slices.Equal(got[:2], []string{"before", "recovered"}) {
		t.Errorf("the records are %q", got)
	}
}

// TestARecoveryRaisesTheEpochsOfASingleNode checks a directory that needs no other node at all. It may be a backup,
// too.
func TestARecoveryRaisesTheEpochsOfASingleNode(t *testing.T) {
	w := newManaged(t, 1, nil)
	w.formatAndStart()
	w.active(1)
	w.administer(metadata.CreateTopic{Name: "a", Partitions: 1})
	w.produce("a", 0, "before")
	w.nodes[0].crash()
	if got := w.nodes[0].recoverAndUse("a"); got.epochs[0] < 1<<16 {
		t.Errorf("after the recovery there is %+v", got)
	}
}

func TestMinISRIsInForceAgainAfterARecovery(t *testing.T) {
	w := newManaged(t, 3, nil)
	w.formatAndStart()
	w.active(3)
	two := []metadata.Setting{{Key: metadata.MinISR, Value: 2}}
	w.administer(metadata.CreateTopic{Name: "a", Partitions: 1, Factor: 3, Configs: two})
	w.produce("a", 0, "before")
	w.sleep(2 * time.Second)
	w.eachOther(nil, (*host).crash)
	last := w.nodes[0]
	last.recoverAndUse("a")
	last.start()
	w.join()
	w.join()
	w.active(3)
	w.move(groupOfA, 1, 4, 5)
	w.settled("a", 1, 4, 5)
	w.until(func() bool { return last.node.Metadata([]string{"a"}).Partitions[0].MinISR == 2 }, "min ISR of 2")
}

func TestARecoveryReadsEveryRecord(t *testing.T) {
	w := withRecords(t, 3, 1, 2, 3)
	w.eachOther(nil, (*host).crash)
	w.nodes[0].rot()
	sure := errors.New("not sure")
	for h, want := range map[*host][]string{w.nodes[0]: {"a/0"}, w.nodes[1]: nil} {
		if r, err := h.takeOver(sure); !errors.Is(err, sure) || !slices.Equal(r.Broken(), want) {
			t.Errorf("node %d has %+v, %v", h.id, r, err)
		}
	}
	if _, err := w.nodes[0].takeOver(nil); err != nil {
		t.Errorf("the damage was accepted, but: %v", err)
	}
}

// TestAPartitionThatIsAddedAgainGetsLaterEpochs loses a partition with a takeover, and adds it again. The topic keeps
// its id, so Kafka's clients would ignore a leader with an earlier epoch.
func TestAPartitionThatIsAddedAgainGetsLaterEpochs(t *testing.T) {
	w := newManaged(t, 3, nil)
	w.formatAndStart()
	w.active(3)
	w.administer(metadata.CreateTopic{Name: "t", Partitions: 1, Factor: 3})
	w.produce("t", 0, "before")
	w.sleep(2 * time.Second)
	w.eachOther(nil, (*host).crash)
	var lost int32
	for _, h := range w.nodes[:2] {
		if _, err := h.takeOver(nil); err != nil {
			t.Fatal(err)
		}
		h.start()
		w.administer(metadata.AddPartitions{Name: "t", Total: 2})
		w.produce("t", 1, "added")
		epoch := h.node.Metadata([]string{"t"}).Partitions[1].LeaderEpoch
		if epoch <= lost {
			t.Errorf("epoch %d follows epoch %d", epoch, lost)
		}
		lost = epoch
		h.crash()
	}
}
