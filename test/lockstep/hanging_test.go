package lockstep_test

import (
	"log/slog"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep"
	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// slow is a state whose commands wait for something. That is a mistake.
type slow struct{}

var release = make(chan struct{})

func (*slow) Apply(bool) (int, error) {
	<-release
	return 1, nil
}

// TestHangingCode checks that the log names the code for which a node waits.
func TestHangingCode(t *testing.T) {
	shorttest.Skip(t)
	ctx := limited(t)
	var log messages
	cfg := local(t, 1)[0]
	cfg.Admin, cfg.Nodes, cfg.Log = "", []string{livetest.Address(t)}, slog.New(slog.NewTextHandler(&log, nil))
	n, err := lockstep.Start(ctx, cfg, func() *slow { return new(slow) })
	if err != nil {
		t.Fatal(err)
	}
	// logged waits until the log names a function, and then lets the node go on.
	logged := func(function string, end func()) {
		t.Helper()
		if !livetest.Eventually(func() bool { return strings.Contains(log.String(), function) }) {
			t.Fatalf("the log does not name %s:\n%s", function, log.String())
		}
		end()
	}
	answered := make(chan error)
	go func() {
		_, err := n.Propose(ctx, "", true)
		answered <- err
	}()
	logged("(*slow).Apply", func() { close(release) })
	if err := <-answered; err != nil {
		t.Error(err)
	}
	go func() { answered <- n.Read(ctx, "", forgetful) }()
	<-forgetting
	go func() { _, _ = n.Propose(ctx, "", true) }() // it waits for the read
	logged("lockstep_test.forgetful", func() { close(remember) })
	if err := <-answered; err != nil {
		t.Error(err)
	}
	if err := n.Stop(ctx); err != nil {
		t.Error(err)
	}
}

var forgetting, remember = make(chan struct{}), make(chan struct{})

func forgetful(*slow) error {
	close(forgetting)
	<-remember
	return nil
}
