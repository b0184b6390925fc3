package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/internal/input"
)

const oneMachine = "cluster: 1\nnode: 1\ndata: node\nnodes: [{id: 1, address: '127.0.0.1:9101'}]\nfirstNodes: [1]\n"

func TestPerMachineMovesThePortsOfListeners(t *testing.T) {
	for second, want := range map[string]string{
		"127.0.0.2:9094": "127.0.0.2:9095",
		"127.0.0.2:9092": "127.0.0.2:9093", // the port of the first listener, at another address
		"127.0.0.1:9093": "two nodes would use port 9093",
		"127.0.0.1:9101": "two nodes would use port 9101",
	} {
		dir := t.TempDir()
		text := oneMachine + "kafka: 127.0.0.1:9092\nkafkaListeners: [{name: b, listen: '" + second + "', advertised: 'b:7000'}]\n"
		if err := os.WriteFile(filepath.Join(dir, "node.yaml"), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if code, _, errs := execute("", "config", "--per-machine", "2", "--config", filepath.Join(dir, "node.yaml")); code != 0 {
			if !strings.Contains(errs, want) {
				t.Errorf("%s: %s", second, errs)
			}
			continue
		}
		c, err := adapter.LoadConfig(filepath.Join(dir, "node2.yaml"))
		if err != nil || c.KafkaListeners[0].Listen != want || c.KafkaListeners[0].Advertised != "b:7001" {
			t.Errorf("%s: the second node has %+v, want %s: %v", second, c.KafkaListeners, want, err)
		}
	}
}

// TestListenersOfTheManualWorkOnSeveralMachines reads the first example. Each machine would advertise the same loopback address.
func TestListenersOfTheManualWorkOnSeveralMachines(t *testing.T) {
	page, err := os.ReadFile("../../docs/kafka/listeners.md")
	if err != nil {
		t.Fatal(err)
	}
	_, example, _ := strings.Cut(string(page), "```yaml\n")
	example, _, _ = strings.Cut(example, "```")
	c, err := adapter.ParseConfig([]byte(oneMachine + example))
	if err != nil || len(c.KafkaListeners) == 0 {
		t.Fatalf("%d listeners: %v", len(c.KafkaListeners), err)
	}
	for _, l := range c.KafkaListeners {
		if input.Loopback(l.Advertised) || l.Advertised == "" && input.Loopback(l.Listen) {
			t.Errorf("the clients of %s cannot reach the other nodes", l.Name)
		}
	}
}
