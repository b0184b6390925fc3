package memory

import "testing"

func TestBusyConnectionsLeaveRoomForOthers(t *testing.T) {
	b := NewBudget(256)
	var busy [20]Connection
	var first []*Claim
	for i := range busy {
		for range 64 {
			if c := b.ClaimFor(&busy[i], 1); c.TryFill() && i == 0 {
				first = append(first, c)
			}
		}
	}
	if len(first) != 64 {
		t.Errorf("a connection got %d bytes of an unused budget", len(first))
	}
	if !b.ClaimFor(new(Connection), 2).TryFill() {
		t.Errorf("no room for another connection: %+v", b.Use())
	}
	granted := make(chan bool)
	go func() { granted <- b.ClaimFor(&busy[0], 1).Grow(1, t.Context().Done()) }()
	for _, c := range first {
		c.Release()
	}
	if !<-granted {
		t.Error("the connection cannot go on after its requests were answered")
	}
}
