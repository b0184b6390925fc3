package rollback

import (
	"strings"
	"testing"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/lockstep-log/lockstep/diskmodel"
	"github.com/lockstep-log/lockstep/engine/announce"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/engine/wire"
)

var raftMessage = wire.Message{Raft: &raftpb.Message{}}

func (h *host) expectProof(want string) {
	h.w.t.Helper()
	if len(h.proofs) != 1 || !strings.Contains(h.proofs[0], want) || !h.Detected() {
		h.w.t.Errorf("node %d has the proofs %q, want one with %q", h.id, h.proofs, want)
	}
}

// snapshotSeenBy takes a snapshot of the host, and lets a witness see it write afterwards.
func (h *host) snapshotSeenBy(witness *host) fakeJournal {
	snapshot := h.journal
	h.write()
	h.talk(witness)
	return snapshot
}

func TestARestartAndALateFrameAreNoRollback(t *testing.T) {
	one, two, _ := threeHosts(t)
	late := one.frame(two)
	one.talk(two)
	one.restart()
	if !one.talk(two) {
		t.Error("the new process is refused")
	}
	if two.receive(late) || len(two.outbox[one.id]) != 1 {
		t.Error("the frame of the earlier process is not refused with a reminder")
	}
	if two.talk(one); one.Detected() {
		t.Errorf("the reminder counts as proof: %q", one.proofs)
	}
}

func TestTheHistoryIsSentUntilItIsAccepted(t *testing.T) {
	one, two, _ := threeHosts(t)
	hasHistory := func() bool { return one.frame(two).Stamp.History != nil }
	if !hasHistory() {
		t.Error("the first frame has no history")
	}
	if one.talk(two); hasHistory() {
		t.Error("the history is still sent")
	}
	if one.Connected(two.id); !hasHistory() {
		t.Error("a new connection gets no history")
	}
}

func TestASnapshotIsRefusedAndLearnsWhy(t *testing.T) {
	for name, meanwhile := range map[string]func(witness *host){
		"the witness runs": func(*host) {},
		"it crashes": func(h *host) {
			h.sleep(2 * writeEvery)
			h.restart()
		},
		"it loses its power": func(h *host) {
			h.sleep(2 * syncEvery)
			h.crash()
			h.disk.PowerLoss(diskmodel.LoseAll)
			h.start()
		},
	} {
		t.Run(name, func(t *testing.T) {
			one, two, _ := threeHosts(t)
			snapshot := one.snapshotSeenBy(two)
			meanwhile(two)
			for range 3 { // further starts do not make the snapshot look newer
				one.restore(snapshot)
				snapshot = one.journal
			}
			for range 2 {
				if one.talk(two) {
					t.Error("the snapshot is accepted")
				}
			}
			one.expectProof("has seen its journal further ahead")
		})
	}
}

func TestTwoSnapshotsThatRefuseEachOtherBothLearnIt(t *testing.T) {
	one, two, _ := threeHosts(t)
	first := one.snapshotSeenBy(two)
	second := two.snapshotSeenBy(one)
	one.sleep(2 * writeEvery)
	one.restore(first)
	two.restore(second)
	one.talk(two)
	one.talk(two)
	one.expectProof("further ahead")
	two.expectProof("further ahead")
}

func TestAProcessThatWasSetBackWithItsMemoryLearnsIt(t *testing.T) {
	one, two, _ := threeHosts(t)
	one.journal = one.snapshotSeenBy(two)
	if two.talk(one) {
		t.Error("it goes on receiving")
	}
	one.expectProof("further ahead")
}

func TestHearsayRevealsASnapshotUntilTheNodeIsForgotten(t *testing.T) {
	one, two, three := threeHosts(t)
	one.restore(one.snapshotSeenBy(two))
	three.Hear(two.Tell(three.id))
	if one.talk(three) {
		t.Error("the snapshot is accepted")
	}
	one.expectProof("further ahead")
	if three.Forget(one.id); len(three.Tell(two.id)) > 0 {
		t.Error("the sighting is still passed on")
	}
}

func TestHearsayIsLimitedToMembersAndAFewDisks(t *testing.T) {
	one, _, _ := threeHosts(t)
	for disk := range uint64(2 * maxHearsay) {
		for node := range uint64(9) {
			one.Hear([]announce.Progress{{Node: node, Disk: disk + 1, Incarnation: 1, Position: 1}})
		}
	}
	if told := one.Tell(2); len(told) != maxHearsay || told[0].Node != 3 {
		t.Errorf("node 2 is told %+v", told)
	}
}

func TestTheRegisteredIncarnationGoesBeforeMessagesOfRaft(t *testing.T) {
	one, two, _ := threeHosts(t)
	one.w.registered[one.id] = 5 << 32
	if f := two.frame(one, wire.Message{Control: &wire.Probe{}}); len(f.Messages) != 1 {
		t.Error("a frame that asks for no promise has a reminder")
	}
	f := two.frame(one, raftMessage)
	if one.receive(f); f.Messages[0].Control == nil || !one.mayReturn {
		t.Errorf("the messages are %v, and may the node return? %v", f.Messages, one.mayReturn)
	}
	one.expectProof("other nodes know incarnation 500000000")
}

func TestANewDiskIsSuspectedForAMomentButANodeThatWasGivenUpForGood(t *testing.T) {
	one, two, three := threeHosts(t)
	one.w.registered[one.id] = 5 << 32
	one.journal.disk = 7
	one.w.registered[three.id] = GivenUp
	if one.talk(two) || three.talk(two) {
		t.Error("a low incarnation is accepted at once")
	}
	two.sleep(suspectFor)
	if !one.talk(two) || one.Detected() {
		t.Error("the new disk is not accepted")
	}
	if three.talk(two) || three.mayReturn {
		t.Error("the node that was given up is accepted, or may return")
	}
	three.expectProof("other nodes know incarnation")
}

func TestACopyIsQuarantinedUntilEachMajorityHasANodeThatAcceptedIt(t *testing.T) {
	one, two, three := threeHosts(t)
	one.SaveStart()
	one.talk(two)
	one.run(func(task *env.Task) {
		if err := one.Close(task); err != nil {
			t.Error(err)
		}
	})
	one.copies++
	one.restart()
	one.talk(two)
	if !one.Withholds(raftMessage) || one.Withholds(wire.Message{Control: &wire.NodeStatus{}}) || one.Confirmed() {
		t.Error("with one node of three, the quarantine has ended, or it keeps announcements out")
	}
	one.SaveStart()
	one.sleep(2 * syncEvery)
	if one.restart(); !one.Quarantined() {
		t.Error("a restart ends the quarantine")
	}
	one.talk(two)
	one.talk(three)
	if one.Withholds(raftMessage) || !one.Confirmed() {
		t.Error("two nodes do not end the quarantine")
	}
	one.sleep(2 * writeEvery)
	if one.restart(); one.Quarantined() || string(one.SavedClock()) != "clock" {
		t.Errorf("the quarantine is back, or the saved clock is %q", one.SavedClock())
	}
}

func TestNewDisksAloneConfirmNothing(t *testing.T) {
	one, two, three := threeHosts(t)
	one.talk(two)
	one.sleep(2 * writeEvery)
	one.restart()
	two.restore(fakeJournal{disk: 7})
	one.talk(two)
	if one.talk(three); one.Confirmed() {
		t.Error("disks that the directory never knew have confirmed it")
	}
}
