package engine_test

import (
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/internal/transactions"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/engine/producer"
	"github.com/lockstep-log/lockstep/engine/wal"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// fullInTransaction fills all disks while a transaction with one record in the topic "t" is open.
func fullInTransaction(t *testing.T) (*world, *transactor) {
	w, x := withTransactor(t, func(c *engine.Config) {
		smallFiles(c)
		c.Journal.FileBytes, c.Journal.MaxBatchBytes = 256<<10, 128<<10
	})
	x.write("t", "in time")
	w.fillUp(w.nodes...)
	w.sleep(time.Second)
	return w, x
}

// TestTransactionsEndOnFullDisks ends a transaction in each way while all disks are full.
func TestTransactionsEndOnFullDisks(t *testing.T) {
	shorttest.Skip(t)
	for _, end := range []string{"commit", "timeout", "restart of all nodes and the producer"} {
		t.Run(end, func(t *testing.T) {
			w, x := fullInTransaction(t)
			aborted := []wal.Aborted{{ProducerID: x.id.ID, Marker: 1}}
			switch end {
			case "commit":
				x.end(true)
				aborted = nil
			case "timeout":
				w.sleep(30 * time.Second)
			default:
				w.restartAll()
				x.do(initX)
			}
			w.sleep(3 * time.Second)
			w.stable("t", 2, 2, aborted...)
		})
	}
}

// TestFullDisksAreNamed checks what producers, administrators and probes hear while all disks are full.
func TestFullDisksAreNamed(t *testing.T) {
	w, _ := fullInTransaction(t)
	const want = "the disks of nodes 1, 2, 3 are full: delete records or topics, or add disk space"
	create := metadata.CreateTopic{Name: "more", Partitions: 1}
	for _, h := range w.nodes {
		if got := h.node.FullDisks(); got != want {
			t.Errorf("node %d: %q", h.id, got)
		}
		if why := h.readiness(); why != "" {
			t.Errorf("node %d is not ready, although clients have no better one: %s", h.id, why)
		}
		if id := ask(t, h, func(done func(int64)) { h.node.NewProducerID(time.Second, func(id int64, _ engine.Code) { done(id) }) }); id < 0 {
			t.Errorf("node %d gives no producer id", h.id)
		}
		if r := ask(t, h, func(done func(engine.AdminResponse)) { h.node.AskController(create, time.Second, done) }); !strings.HasSuffix(r.Text, want) {
			t.Errorf("a new topic through node %d: %+v", h.id, r)
		}
	}
	w.nodes[0].disk.SetFull(false)
	w.sleep(3 * time.Second)
	if first, second := w.nodes[0].readiness(), w.nodes[1].readiness(); first != "" || second != "the disk is full" {
		t.Errorf("the node with room says %q, and another one %q", first, second)
	}
}

// TestTheReserveLeavesRoomToDeleteAndToStart uses up the reserve. After that, the nodes must still start, and
// delete a topic.
func TestTheReserveLeavesRoomToDeleteAndToStart(t *testing.T) {
	shorttest.Skip(t)
	w, _ := fullInTransaction(t)
	on, _ := w.coordinatorOfX()
	changes := 0
	for refused := 0; refused < 20 && changes < 10_000; w.sleep(100 * time.Millisecond) {
		if on.transact(initX).Code == transactions.OK {
			changes, refused = changes+1, 0
		} else {
			refused++
		}
	}
	if reserve := on.node.Storage().ReserveBytes; changes < 200 || changes == 10_000 || reserve > 1<<10 {
		t.Errorf("after %d changes, the reserve has %d bytes", changes, reserve)
	}
	w.restartAll()
	gone := w.leader().node.Cluster().Topic("u").Group(0)
	w.administer(metadata.DeleteTopic{Name: "u"})
	for _, h := range w.nodes {
		w.until(func() bool { return !h.hasDirectory(gone) }, "end of the topic's files")
	}
}

// TestMarkersLeaveRoomToDeleteAndToStart plays a coordinator on another node, whose disk has room. Its producer
// aborts one transaction after the other, because the partition takes no records.
func TestMarkersLeaveRoomToDeleteAndToStart(t *testing.T) {
	w, x := fullInTransaction(t)
	on := w.leaderOfTopic("u")
	mark := func(h *host, topic string, m producer.Marker) engine.Code {
		return ask(t, h, func(done func(engine.ProposeResponse)) {
			h.node.Propose(h.node.Cluster().Topic(topic).Group(0), wal.AppendMarkerCommand(nil, m), time.Second, done)
		}).Err
	}
	code, index := engine.None, uint64(0)
	for code == engine.None && index < 10_000 {
		index++
		code = mark(on, "u", producer.Marker{Coordinator: 999, Index: index, ProducerID: 77})
	}
	if code != engine.KafkaStorageError || index < 100 {
		t.Fatalf("marker %d gets %v, with a reserve of %d bytes", index, code, on.node.Storage().ReserveBytes)
	}
	if code := mark(w.leaderOfTopic("t"), "t", producer.Marker{ProducerID: x.id.ID, Epoch: x.id.Epoch}); code != engine.None {
		t.Errorf("the marker of an open transaction gets %v", code)
	}
	w.stable("t", 2, 2, wal.Aborted{ProducerID: x.id.ID, Marker: 1})
	w.restartAll()
	gone := w.leader().node.Cluster().Topic("u").Group(0)
	w.administer(metadata.DeleteTopic{Name: "u"})
	for _, h := range w.nodes {
		w.until(func() bool { return !h.hasDirectory(gone) }, "end of the topic's files")
	}
}
