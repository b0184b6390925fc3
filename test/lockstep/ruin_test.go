package lockstep_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/metadata"
)

// TestCommandsThatWouldRuinAState gives the states the commands that are meant for logs.
func TestCommandsThatWouldRuinAState(t *testing.T) {
	ctx, c := limited(t), newCluster(t, newBank, nil)
	if _, err := c.nodes[0].ProposeOnce(ctx, "", "first", transfer{To: "ada", Amount: 7}); err != nil {
		t.Fatal(err)
	}
	servers := []string{c.configs[0].Address}
	admin, err := adapter.NewAdmin(ctx, servers)
	if err != nil {
		t.Fatal(err)
	}
	s, err := admin.Cluster(ctx)
	if err != nil {
		t.Fatal(err)
	}
	for _, command := range []metadata.Command{
		metadata.AddPartitions{Name: "state", Total: 4},
		metadata.DeleteTopic{Name: "state"},
		metadata.DeleteTopic{Name: "state", ID: s.Topic("state").ID},
		metadata.CreateTopic{Name: "state", Partitions: 1, Factor: 1, Unreplicated: true},
	} {
		if _, err := admin.Do(ctx, command); !errors.Is(err, adapter.ErrInput) || !strings.Contains(err.Error(), "the states of a program") {
			t.Fatalf("%#v: %v", command, err)
		}
	}
	if _, err := admin.Do(ctx, metadata.DeleteTopic{ID: s.Topic("state").ID}); err == nil {
		t.Fatal("the topic was deleted by its id")
	}
	// Retention applies only to logs.
	short := []metadata.Setting{{Key: metadata.RetentionMs, Value: 1}, {Key: metadata.RetentionBytes, Value: 1}}
	if _, err := admin.Do(ctx, metadata.AlterTopic{Name: "state", Set: short}); err != nil {
		t.Fatal(err)
	}
	client, err := adapter.Connect(ctx, servers, adapter.ClientConfig())
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	if r, err := client.DeleteRecords(ctx, "state", 0, engine.AllRecords, time.Second); err == nil && r.Err == engine.None {
		t.Error("records of a state were deleted")
	}
	if got, err := c.nodes[1].ProposeOnce(ctx, "", "second", transfer{To: "ada", Amount: 1}); got != 8 || err != nil {
		t.Errorf("the balance is %d, %v", got, err)
	}
}
