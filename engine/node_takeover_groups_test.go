package engine_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/engine"
)

// TestARecoveryOpensGroupsThatItsMetadataLacks uses a directory whose metadata is older than the topic of the consumer
// groups, so that only the files tell these replicas from logs.
func TestARecoveryOpensGroupsThatItsMetadataLacks(t *testing.T) {
	w, _ := placedOn(t, 3, nil, 1, 2, 3)
	last := w.nodes[2]
	w.writeSegments(1)
	w.awaitCoordinators()
	w.awaitGroupReplicas()
	w.sleep(time.Second)
	for _, h := range w.nodes {
		h.crash()
	}
	for _, name := range last.disk.Files() {
		if strings.HasPrefix(name, "journal/j-") {
			last.disk.Rot(name, 600, 1)
			last.disk.LoseEnd(name, 4096)
		}
	}
	remains, err := last.takeOver(nil)
	if err != nil {
		t.Fatal(err)
	}
	if remains.Cluster.Topic(engine.GroupTopic) != nil || len(remains.Copies) != 18 ||
		slices.ContainsFunc(remains.Copies, func(c engine.LastCopy) bool { return !c.Usable }) {
		t.Fatalf("there is %+v", remains)
	}
	last.start()
	w.awaitCoordinators()
}
