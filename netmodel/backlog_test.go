package netmodel

import (
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/sim"
)

func TestConnectionsBeyondTheBacklogArriveLaterWithTheirData(t *testing.T) {
	k := sim.New(1)
	n := New(k, Config{Default: DefaultLink()})
	l, err := n.Listen(Endpoint{1, 80}, func() {})
	if err != nil {
		t.Fatal(err)
	}
	l.SetBacklog(2)
	for range 5 {
		var c *Conn
		c = n.Dial(ClientBase, l.Endpoint(), func(error) {
			if _, err := c.Write([]byte("hello")); err != nil {
				t.Error(err)
			}
		})
	}
	for round, want := range []int{2, 2, 1, 0} {
		k.Run(int64(time.Second) << (2 * round))
		if l.Waiting() != want {
			t.Fatalf("round %d: %d connections wait, want %d", round, l.Waiting(), want)
		}
		for c := l.Accept(); c != nil; c = l.Accept() {
			if c.Available() != len("hello") {
				t.Errorf("round %d: %d bytes have arrived", round, c.Available())
			}
		}
	}
}
