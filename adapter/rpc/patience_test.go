package rpc

import (
	"context"
	"net"
	"syscall"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// TestAStandstillMakesNoMachineSeemDown lets the first attempt to connect stand still until its time is over.
func TestAStandstillMakesNoMachineSeemDown(t *testing.T) {
	shorttest.Skip(t)
	t.Parallel()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	attempts := 0
	d := &net.Dialer{Timeout: 3 * time.Second, ControlContext: func(ctx context.Context, _, _ string, _ syscall.RawConn) error {
		if attempts++; attempts == 1 {
			<-ctx.Done()
		}
		return nil
	}}
	conn, err := dialTwice(t.Context(), d, l.Addr().String())
	if err != nil {
		t.Fatalf("after %d attempts: %v", attempts, err)
	}
	defer conn.Close()
	if attempts != 2 {
		t.Errorf("%d attempts", attempts)
	}
}
