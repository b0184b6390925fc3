package clients

import (
	"testing"

	"github.com/lockstep-log/lockstep/engine/env"
)

func TestAProducerRecoversFromAnOldAnswerThatLacksItsLeader(t *testing.T) {
	for name, want := range map[string]env.NodeID{"librdkafka": 2, "Java": 1} {
		p := &stockProducer{}
		for i := range libraries {
			if libraries[i].name == name {
				p.library = &libraries[i]
			}
		}
		p.follow(1, 6)
		p.known.brokers = []env.NodeID{2, 3}
		if p.takeLeader(2, 5) {
			t.Errorf("%s is content with a leader whose address it does not know", name)
		}
		p.known.brokers = []env.NodeID{1, 2, 3}
		if !p.takeLeader(2, 5) || p.known.leader != want {
			t.Errorf("%s takes node %d for the leader, want %d", name, p.known.leader, want)
		}
	}
}
