package clients_test

import (
	"context"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/adapter"
)

// TestEachClientWritesToATopicThatDoesNotExist leaves the waiting for the topic to each client's defaults.
func TestEachClientWritesToATopicThatDoesNotExist(t *testing.T) {
	tested := chosen(t)
	c := startCluster(t, func(c *adapter.Config) { c.AutoCreateTopics = true })
	for _, one := range tested {
		t.Run(one.name, func(t *testing.T) {
			topic := "new-" + one.name
			command := append(slices.Clip(one.run), "produce", c.servers(), topic, "none")
			if one.name == "kcat" {
				command = []string{"kcat", "-b", c.servers(), "-P", "-t", topic}
			}
			ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
			defer cancel()
			producer := exec.CommandContext(ctx, command[0], command[1:]...)
			producer.Stdin = strings.NewReader("first\nsecond\n")
			out, err := producer.CombinedOutput()
			if err != nil {
				t.Fatalf("%v: %s", err, out)
			}
			if read := c.adapter("consume", topic, "--from-beginning", "--to-end"); read != "first\nsecond\n" {
				t.Errorf("the topic has %q; the producer has printed: %s", read, out)
			}
		})
	}
}
