package groupmodel

import (
	"testing"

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
	} {
		c := &coordinator{talks: map[string]*talk{}}
		heard := c.talk("g")
		heard.member("m").joins = []*kmsg.JoinGroupRequest{{Protocols: []kmsg.JoinGroupRequestProtocol{{Metadata: []byte("new")}}}}
		heard.rounds[2] = &round{members: map[string]bool{"m": test.joined}, assignments: []map[string][]byte{nil}}
		was := &groups.Group{Generation: 1, Members: []groups.Member{{ID: "m", Instance: "i", Metadata: []byte("old")}}}
		now := &groups.Group{Generation: 2, Members: []groups.Member{{ID: "m", Instance: "i", Metadata: []byte(test.stored)}}}
		if problem := c.announced(heard, was, now); (problem == "") != test.right {
			t.Errorf("%+v: %q", test, problem)
		}
	}
}
