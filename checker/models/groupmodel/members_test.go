package groupmodel

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep-log/lockstep/engine/groups"
)

func TestOnlyAnAbsentMemberKeepsItsSubscription(t *testing.T) {
	for _, test := range []struct {
		joined bool
		stored string
		right  bool
	}{
		{joined: true, stored: "new", right: true},
		{joined: true, stored: "old"},
		{stored: "old", right: true},
		{stored: "other"},
		{stored: "for the last assignor"},
	} {
		c := &coordinator{talks: map[string]*talk{}}
		heard := c.talk("g")
		heard.member("m").joins = []*kmsg.JoinGroupRequest{{Protocols: []kmsg.JoinGroupRequestProtocol{{Metadata: []byte("new")}}}}
		heard.rounds[2] = &round{members: map[string]bool{"m": test.joined}, assignments: []map[string][]byte{nil}}
		sent := []groups.Protocol{{Name: "last", Metadata: []byte("for the last assignor")}, {Metadata: []byte("old")}}
		was := &groups.Group{Generation: 1, Protocol: "last", Members: []groups.Member{{ID: "m", Instance: "i", Protocols: sent, Metadata: sent[0].Metadata}}}
		now := &groups.Group{Generation: 2, Members: []groups.Member{{ID: "m", Instance: "i", Metadata: []byte(test.stored)}}}
		if problem := c.announced(heard, was, now); (problem == "") != test.right {
			t.Errorf("%+v: %q", test, problem)
		}
	}
}

func TestAToolMayCommitBetweenTwoMembers(t *testing.T) {
	with := func(member string) *groups.Group {
		return &groups.Group{Consumers: &groups.Consumers{Members: []*groups.Consumer{{ID: member}}}}
	}
	for after, right := range map[string]bool{"first": false, "second": true} {
		c := &coordinator{talks: map[string]*talk{}}
		r := &request{body: &kmsg.OffsetCommitRequest{Generation: -1}, before: with("first")}
		if problem := c.mayNot(c.talk("g"), r, with(after), "t", 0); (problem == "") != right {
			t.Errorf("if the member after the commit is the %s one: %q", after, problem)
		}
	}
}

func TestAFailedJoinReplacesOnlyAMemberThatHasJoinedBeforeIt(t *testing.T) {
	for joinedAt, mayGo := range map[time.Duration]bool{time.Second: true, 3 * time.Second: false} {
		w := newWorld()
		w.now = 2 * time.Second
		q := &kmsg.ConsumerGroupHeartbeatRequest{Group: "g", MemberID: "other", InstanceID: new("i")}
		w.ask(q, func(a kmsg.Response) {
			a.(*kmsg.ConsumerGroupHeartbeatResponse).ErrorCode = int16(groups.CoordinatorNotAvailable)
		})
		w.now = 4 * time.Second
		c := w.homeOf("g").at(1)
		s := &groups.Consumer{ID: "m", Subscription: groups.Subscription{Instance: "i"}}
		with := &groups.Group{ID: "g", Consumers: &groups.Consumers{Members: []*groups.Consumer{s}}}
		c.welcome(c.talk("g"), &groups.Group{ID: "g"}, with)
		c.accepted(c.talk("g"), &request{group: "g", at: joinedAt}, s.ID)
		if problem := c.consumerGoes(c.talk("g"), "g", s, nil); (problem == "") != mayGo {
			t.Errorf("the removal of a member that has joined at %v: %q", joinedAt, problem)
		}
	}
}

func TestAMemberThatIsNotStoredKeepsOffsetsOnlyDuringItsSession(t *testing.T) {
	w := newWorld()
	w.ask(joinOf("m"), func(a kmsg.Response) {
		j := a.(*kmsg.JoinGroupResponse)
		j.MemberID = "m"
		j.LeaderID = "m"
		j.Generation = 1
		j.Members = []kmsg.JoinGroupResponseMember{{MemberID: "m"}}
	})
	w.homeOf("g").calm.leader = 1
	for _, w.now = range []time.Duration{10 * time.Second, time.Minute} {
		if keeps := w.forms(&record{Group: &groups.Group{ID: "g"}}, 0); keeps != (w.now < time.Minute) {
			t.Errorf("at %v, the member keeps them: %t", w.now, keeps)
		}
	}
}
