package groups_test

import (
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine/groups"
)

// A tool may change the offsets of a group only while no member can read them, under this coordinator or the next.

func (w *world) commitAsTool() (code groups.Code) {
	r := groups.CommitRequest{Group: "g", Generation: -1, Offsets: []groups.Offset{{Topic: "t", Offset: 7}}}
	w.c.Commit(r, func(codes []groups.Code) { code = codes[0] })
	w.sleep(time.Millisecond)
	return code
}

func (w *world) forgetAsTool() (code groups.Code) {
	w.c.Forget("g", []groups.Offset{{Topic: "t"}}, func(codes []groups.Code, _ groups.Code) { code = codes[0] })
	w.sleep(time.Millisecond)
	return code
}

// joinOnce sends one request to join with the classic protocol. The result is set when the answer comes.
func (w *world) joinOnce(id, topic string) *groups.JoinResponse {
	subscription := append([]byte{0, 0, 0, 0, 0, 1, 0, byte(len(topic))}, topic...)
	request := groups.JoinRequest{
		Group: "g", Member: id, SessionMs: 60_000, RebalanceMs: 5000,
		ProtocolType: "consumer", Protocols: []groups.Protocol{{Name: "range", Metadata: subscription}},
	}
	answer := &groups.JoinResponse{Code: groups.RebalanceInProgress}
	w.c.Join(request, func(r groups.JoinResponse) { *answer = r })
	return answer
}

// syncOnce waits for the end of the first rebalance, and lets the members ask for their assignments.
func (w *world) syncOnce(members ...*groups.JoinResponse) {
	w.sleep(4 * time.Second)
	for _, m := range members {
		request := groups.SyncRequest{Group: "g", Member: m.Member, Generation: m.Generation}
		w.c.Sync(request, func(groups.SyncResponse) {})
	}
	w.sleep(time.Millisecond)
}

// subscribeOnce sends one request to join with the consumer protocol.
func (w *world) subscribeOnce(topic string) {
	w.topics.put(topic, 1)
	join := groups.ConsumerRequest{
		Group: "g", Member: "a", RebalanceMs: 1000, Names: []string{topic}, Owned: []groups.Partition{},
	}
	w.c.ConsumerHeartbeat(join, func(groups.ConsumerResponse) {})
	w.sleep(time.Second)
}

func TestAToolWaitsUntilTheLastMemberHasLeft(t *testing.T) {
	w := newWorld(t)
	w.syncOnce(w.joinOnce("", "t"))
	w.refuse = groups.CoordinatorNotAvailable
	w.sleep(time.Minute)
	w.refuse = groups.OK
	forgotten := w.forgetAsTool()
	first := w.commitAsTool()
	second := w.commitAsTool()
	if forgotten != groups.GroupSubscribedToTopic || first != groups.CoordinatorNotAvailable || second != groups.OK {
		t.Errorf("the deletion gets %v, and the commits %v and %v", forgotten, first, second)
	}
}

func TestAToolWaitsUntilARebalanceIsReplicated(t *testing.T) {
	w := newWorld(t)
	w.commitAsTool()
	stays := w.joinOnce("", "u")
	w.syncOnce(stays, w.joinOnce("", "t"))
	w.joinOnce(stays.Member, "u")
	w.sleep(6 * time.Second) // the reader of t does not join again in time
	if code := w.forgetAsTool(); code != groups.GroupSubscribedToTopic {
		t.Errorf("the deletion gets %v", code)
	}
}

func TestAToolWaitsUntilTheLastReaderHasLeft(t *testing.T) {
	w := newWorld(t)
	w.topics.put("t", 1)
	a := w.reader("a", "t").start()
	w.sleep(time.Second)
	w.slow = true
	a.leave(-1)
	w.sleep(time.Second)
	w.slow = false
	committed := w.commitAsTool()
	forgotten := w.forgetAsTool()
	if committed != groups.CoordinatorNotAvailable || forgotten != groups.GroupSubscribedToTopic {
		t.Errorf("the commit gets %v, and the deletion %v", committed, forgotten)
	}
}

func TestAToolDoesNotCommitBehindTheFirstReader(t *testing.T) {
	w := newWorld(t)
	w.slow = true
	w.subscribeOnce("t")
	w.slow = false
	if code := w.commitAsTool(); code != groups.CoordinatorNotAvailable {
		t.Errorf("the commit gets %v", code)
	}
}

func TestAMemberThatHasLeftCannotCommitAtTheNextCoordinator(t *testing.T) {
	w := newWorld(t)
	a := w.joinOnce("", "t")
	w.syncOnce(a)
	w.sleep(57 * time.Second)
	b := w.joinOnce("", "t")
	w.sleep(4 * time.Second) // the session of a ends, and that is replicated
	w.refuse = groups.CoordinatorNotAvailable
	w.c.Leave("g", b.Member, "", func(groups.Code) {})
	w.sleep(time.Millisecond)
	w.refuse = groups.OK
	tool := w.commitAsTool()
	w.elect()
	old := groups.CommitRequest{
		Group: "g", Member: a.Member, Generation: a.Generation, Offsets: []groups.Offset{{Topic: "t", Offset: 99}},
	}
	w.c.Commit(old, func([]groups.Code) {})
	w.sleep(time.Millisecond)
	if offset := w.state.Group("g").Offsets[0].Offset; tool != groups.OK || offset != 7 {
		t.Errorf("the tool gets %v, and the offset is %d", tool, offset)
	}
}

func TestAGenerationIsNotRepeatedWhileADeletionIsUnderWay(t *testing.T) {
	w := newWorld(t)
	w.commitAsTool()
	w.slow = true
	first := w.joinOnce("", "t")
	w.sleep(4 * time.Second)
	w.c.Leave("g", first.Member, "", func(groups.Code) {})
	w.c.Delete("g", func(groups.Code) {})
	second := w.joinOnce("", "t")
	if w.sleep(4 * time.Second); first.Code != groups.OK || second.Generation <= first.Generation {
		t.Errorf("the answers are %+v and then %+v", first, second)
	}
}
