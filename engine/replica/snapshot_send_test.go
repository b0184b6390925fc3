package replica

import (
	"maps"
	"testing"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/lockstep-log/lockstep/engine/env"
)

// TestALostSnapshotMessageIsRepeated checks that a member gets its snapshot although a message was
// lost, before the leader gives up the snapshot. The lost message is either the leader's offer, or
// the member's report that it could not fetch the files.
func TestALostSnapshotMessageIsRepeated(t *testing.T) {
	for _, lost := range []string{"offer", "report"} {
		t.Run(lost, func(t *testing.T) {
			c := clusterBehindSnapshot(t)
			l, n := c.leader(), c.nodes[2]
			// loseNext loses all messages that a node is sending to another one at the moment.
			loseNext := func(sender, receiver *node) {
				losing := true
				c.drop = func(from, to env.NodeID) bool { return losing && from == sender.id && to == receiver.id }
				c.k.After(5*time.Millisecond, func() { losing = false })
			}
			l.onEvent = func(e env.Event) {
				if e.Kind != env.EventSnapshotSent {
					return
				}
				l.onEvent = nil
				if lost == "offer" {
					loseNext(l, n)
					return
				}
				offers := maps.Clone(l.offers)
				clear(l.offers) // so the member cannot fetch the files
				n.onEvent = func(e env.Event) {
					if e.Kind == env.EventSnapshotFailed {
						n.onEvent = nil
						maps.Copy(l.offers, offers)
						loseNext(n, l)
					}
				}
			}
			n.boot(false)
			c.waitSettled()
			if l.onEvent != nil || n.onEvent != nil {
				t.Fatal("no message was lost")
			}
			if failed, installed := l.events[env.EventSnapshotFailed], n.events[env.EventSnapshot]; failed != 0 || installed != 1 {
				t.Errorf("the leader gave up %d snapshots, and the member installed %d", failed, installed)
			}
		})
	}
}

// TestASnapshotThatIsNotSentIsWithdrawn checks that a leader forgets a snapshot if it ceases to lead after
// raft has asked for the snapshot, and before the message is sent.
func TestASnapshotThatIsNotSentIsWithdrawn(t *testing.T) {
	for name, end := range map[string]func(r *Replica){
		"deposed": func(r *Replica) {
			m := &raftpb.Message{Type: raftpb.MsgAppResp.Enum(), From: new(uint64(r.members.Members[2].ID)), Term: new(r.term + 1)}
			if err := r.rn.Step(m); err != nil {
				t.Error(err)
			}
		},
		"retired": (*Replica).Retire,
	} {
		t.Run(name, func(t *testing.T) {
			c := clusterBehindSnapshot(t)
			l := c.leader()
			l.beforeFlush = func() {
				if len(l.offers) > 0 {
					l.beforeFlush = nil
					end(l.r)
				}
			}
			c.nodes[2].boot(false)
			c.until(func() bool { return l.beforeFlush == nil }, "offer")
			c.run(time.Millisecond)
			if len(l.offers)+len(l.r.sendings) > 0 {
				t.Errorf("the former leader offers %d snapshots and sends %d", len(l.offers), len(l.r.sendings))
			}
		})
	}
}

func TestTheAcknowledgementOfASnapshotIsRepeatedUntilItArrives(t *testing.T) {
	c := clusterBehindSnapshot(t)
	l := c.leader()
	n := c.nodes[2]
	n.onEvent = func(e env.Event) {
		if e.Kind == env.EventSnapshot {
			c.drop = func(from, to env.NodeID) bool { return from == n.id && to == l.id }
		}
	}
	n.boot(false)
	c.until(func() bool { return n.events[env.EventSnapshot] > 0 }, "installation")
	if c.run(repeatOfferAfter + 100*time.Millisecond); len(l.r.sendings) == 0 {
		t.Fatal("no acknowledgement was lost")
	}
	c.drop = func(_, _ env.NodeID) bool { return false }
	if c.run(200 * time.Millisecond); len(l.r.sendings) > 0 || n.r.install.response != nil {
		t.Error("the leader still waits, or the member still repeats its acknowledgement")
	}
}
