package main

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep"
	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/internal/shorttest"
)

type quotient struct{}

func (*quotient) Apply(divisor int) (int, error) { return 1 / divisor, nil }

func TestStatusFailsAfterAPanicInApply(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	cfg := lockstep.Config{Dir: t.TempDir(), Node: 1, Nodes: []string{livetest.Address(t)}, Log: slog.New(slog.DiscardHandler)}
	n, err := lockstep.Start(t.Context(), cfg, func() *quotient { return new(quotient) })
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = n.Stop(context.Background()) }()
	if _, err := n.ProposeOnce(t.Context(), "", "a", 1); err != nil {
		t.Fatal(err)
	}
	if code, out, errs := execute("", "status", "--server", cfg.Nodes[0]); code != 0 {
		t.Fatalf("before the panic, the exit code is %d:\n%s%s", code, out, errs)
	}
	_, _ = n.Propose(t.Context(), "", 0)
	if err := n.Wait(); !errors.Is(err, lockstep.ErrCannotServe) {
		t.Fatalf("Wait returns %v", err)
	}
	code, out, errs := execute("", "status", "--server", cfg.Nodes[0])
	if code != 1 || !strings.Contains(errs, "1 node cannot serve") || !strings.Contains(out, "node 1 cannot serve: the copy of state/0 is out of service") {
		t.Errorf("the exit code is %d:\n%s%s", code, out, errs)
	}
}
