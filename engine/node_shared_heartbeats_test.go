package engine_test

import (
	"strings"
	"testing"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/quiet"
	"github.com/lockstep-log/lockstep/engine/wire"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

const awakeGroups = 60

// awake returns a cluster whose groups never quiesce. It is not started yet.
func awake(t *testing.T, shareFrom int) *world {
	return newWorld(t, 3, func(c *engine.Config) {
		partitions(c, awakeGroups)
		c.Idle = quiet.DefaultConfig()
		c.Idle.IdleAfter, c.Idle.ShareFrom = time.Hour, shareFrom
	})
}

// traffic counts the messages to node 3 while each partition gets a record, and for some seconds after that.
func (w *world) traffic() (heartbeats, lists int) {
	w.formatAndStart()
	w.sleep(5 * time.Second)
	roles := w.nodes[2].traced(env.EventRole)
	w.watch = func(_, to env.NodeID, _ env.Lane, b []byte) {
		frame, _ := wire.Decode(b)
		for _, m := range frame.Messages {
			switch {
			case to != 3:
			case m.Raft.GetType() == raftpb.MsgHeartbeat:
				heartbeats++
			case carries[*wire.Heartbeats](m):
				lists++
			}
		}
	}
	for i := range int32(awakeGroups) {
		w.produce("t", i, "x")
	}
	w.sleep(200 * time.Millisecond)
	for i := range int32(awakeGroups) {
		if s := w.nodes[2].statusOf("t", i); s.HighWatermark != 1 || len(s.ISR) != 3 {
			w.t.Errorf("partition %d on node 3: %+v", i, s)
		}
	}
	w.sleep(5 * time.Second)
	if changes := w.nodes[2].traced(env.EventRole) - roles; changes != 0 {
		w.t.Errorf("%d changes of a role", changes)
	}
	return heartbeats, lists
}

func TestManyAwakeGroupsShareTheirHeartbeats(t *testing.T) {
	shorttest.Skip(t)
	if heartbeats, lists := awake(t, awakeGroups).traffic(); heartbeats != 0 || lists == 0 {
		t.Errorf("%d heartbeats and %d lists", heartbeats, lists)
	}
	if heartbeats, lists := awake(t, awakeGroups+1).traffic(); heartbeats == 0 || lists != 0 {
		t.Errorf("with too few groups: %d heartbeats and %d lists", heartbeats, lists)
	}
}

func TestSharedHeartbeatsDoNotDelayAFailover(t *testing.T) {
	median := func(shareFrom int) time.Duration {
		w := awake(t, shareFrom)
		w.formatAndStart()
		w.sleep(5 * time.Second)
		paused, began := len(w.nodes[0].led()), w.k.Now()
		w.nodes[0].loop.Pause()
		w.until(func() bool { return len(w.nodes[1].led())+len(w.nodes[2].led()) >= awakeGroups-paused/2 }, "new leaders")
		return time.Duration(w.k.Now() - began)
	}
	if own, shared := median(0), median(1); own == 0 || shared > own+100*time.Millisecond {
		t.Errorf("half of the groups have a new leader after %v, and after %v without sharing", shared, own)
	}
}

func TestALeaderThatGetsNoSharedAnswersStepsDown(t *testing.T) {
	w := awake(t, 1)
	h := w.startWithOneLeader()
	w.loseIf(func(_, to env.NodeID, _ wire.Message) bool { return to == h.id })
	w.sleep(1150 * time.Millisecond) // two election timeouts, and a round of heartbeats
	if led := h.led(); len(led) != 0 {
		t.Errorf("it still leads %d groups", len(led))
	}
}

func TestANodeWhoseAnnouncementsAreLostCatchesUp(t *testing.T) {
	w := awake(t, 1)
	w.startWithOneLeader()
	w.loseIf(func(from, _ env.NodeID, m wire.Message) bool {
		return from == 3 && carries[*wire.NodeStatus](m)
	})
	w.nodes[2].crash()
	w.produce("t", 0, "x")
	w.nodes[2].start()
	w.sleep(5 * time.Second)
	if s := w.nodes[2].statusOf("t", 0); s.HighWatermark != 1 {
		t.Errorf("the node has not caught up: %+v", s)
	}
}

func TestAStuckFollowerDoesNotKeepTheTurnToCatchUp(t *testing.T) {
	w := awake(t, 1)
	w.startWithOneLeader()
	lostUpTo := env.GroupID(1)
	w.loseIf(func(_, to env.NodeID, m wire.Message) bool {
		return to == 3 && len(m.Raft.GetEntries()) > 0 && m.Group <= lostUpTo
	})
	for range 160 { // more than all turns together may have
		w.produce("t", 0, strings.Repeat("x", 60_000))
	}
	lostUpTo = 2
	w.produce("t", 1, "x")
	lostUpTo = 1
	w.sleep(4 * time.Second)
	if s := w.nodes[2].statusOf("t", 1); s.HighWatermark != 1 {
		t.Errorf("the other partition has not caught up: %+v", s)
	}
}

// The append of a turn is sent when the follower answers a heartbeat, so each lost answer moves it to a later round.
func TestALostAppendDoesNotWasteATurnToCatchUp(t *testing.T) {
	for lostAnswers := range 3 {
		w := awake(t, 1)
		w.startWithOneLeader()
		var sent []int64 // the first append, the one of the turn, and its repetition
		answers := 0
		w.loseIf(func(from, to env.NodeID, m wire.Message) bool {
			if from == 3 && m.Group == 1 && m.Raft.GetType() == raftpb.MsgHeartbeatResp {
				answers++
				return answers <= lostAnswers
			}
			if to != 3 || m.Group != 1 || len(m.Raft.GetEntries()) == 0 {
				return false
			}
			sent = append(sent, w.k.Now())
			return len(sent) < 3
		})
		w.produce("t", 0, "x")
		w.until(func() bool { return len(sent) >= 3 }, "third append")
		if waited := time.Duration(sent[2] - sent[1]); waited > 400*time.Millisecond {
			t.Errorf("%d lost answers: the append is repeated after %v", lostAnswers, waited)
		}
	}
}

func TestAFollowerThatFellSilentInItsTurnGetsANewOneAtOnce(t *testing.T) {
	w := awake(t, 1)
	w.startWithOneLeader()
	appends := 0
	back := false
	w.loseIf(func(from, to env.NodeID, m wire.Message) bool {
		entries := to == 3 && m.Group == 1 && len(m.Raft.GetEntries()) > 0
		if entries {
			appends++
		}
		return !back && (entries || (from == 3 && appends >= 2))
	})
	w.produce("t", 0, "x")
	w.until(func() bool { return appends >= 2 }, "append of the turn")
	w.sleep(1500 * time.Millisecond)
	back = true
	if took := w.took(func() bool { return w.nodes[2].statusOf("t", 0).HighWatermark == 1 }, "record on node 3"); took > 300*time.Millisecond {
		t.Errorf("node 3 has caught up after %v", took)
	}
}
