package adapter_test

import (
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/livetest"
)

// startWithWarnings starts a node. The result returns the warnings that the node has logged so far.
func startWithWarnings(t *testing.T, c adapter.Config) func() string {
	t.Helper()
	file, err := os.Create(filepath.Join(t.TempDir(), "log"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = file.Close() })
	n, err := adapter.Start(c, slog.New(slog.NewTextHandler(file, &slog.HandlerOptions{Level: slog.LevelWarn})))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(n.Kill)
	return func() string {
		text, err := os.ReadFile(file.Name())
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
}

func TestANodeWarnsOfListenersThatOthersLackOrShare(t *testing.T) {
	t.Parallel()
	all := managed(t, 2)
	kafkaAddresses(t, all)
	for i := range all {
		addListener(t, &all[i], adapter.KafkaListenerConfig{Name: "both", Advertised: "127.0.0.1:1"})
	}
	addListener(t, &all[0], adapter.KafkaListenerConfig{Name: "alone"})
	formatAll(t, all)
	first, second := startWithWarnings(t, all[0]), startWithWarnings(t, all[1])
	for _, want := range []string{`with this name" listener=alone nodes=[2]`, "several nodes give Kafka clients the same address"} {
		if !livetest.Eventually(func() bool { return strings.Contains(first(), want) }) {
			t.Fatalf("no warning with %q:\n%s", want, first())
		}
	}
	both := first() + second()
	if strings.Count(both, "lack a listener") != strings.Count(both, "listener=alone") {
		t.Errorf("there is a warning about a listener that all nodes have:\n%s", both)
	}
}

func TestANodeWarnsOfAListenerThatNeedsOnlyAPassword(t *testing.T) {
	t.Parallel()
	all := secured(t, 1)
	certified(t, all)
	all[0].TLS.ClientCertAuth = true
	addListener(t, &all[0], adapter.KafkaListenerConfig{Name: "weaker", TLS: adapter.ListenerTLSConfig{ClientCertAuth: new(false)}})
	addListener(t, &all[0], adapter.KafkaListenerConfig{Name: "inherits"})
	formatAll(t, all)
	if log := startWithWarnings(t, all[0])(); !strings.Contains(log, "listener=weaker") || strings.Count(log, " listener=") != 1 {
		t.Errorf("want one warning, about the listener weaker:\n%s", log)
	}
}
