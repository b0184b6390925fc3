package kafka

import (
	"fmt"
	"testing"
	"time"
)

// closings lets clients with the same name ask ten times a second, and returns when the connections of the first were closed.
func closings(all *unhelped, name string, clients int, from, until time.Duration) (closed []time.Duration) {
	opened := make([]time.Duration, clients)
	for i := range opened {
		opened[i] = from
	}
	for now := from; now < until; now += 100 * time.Millisecond {
		for i := range opened {
			if all.note(&Request{Client: name}, now).closes(now-opened[i], now) {
				if i == 0 {
					closed = append(closed, now-from)
				}
				opened[i] = now
			}
		}
	}
	return closed
}

func TestConnectionsAreClosedWithAGrowingPause(t *testing.T) {
	const want = "[200ms 600ms 1.4s 3s 6.2s 12.6s 25.4s 51s 1m21s 1m51s]"
	var all unhelped
	for i, clients := range []int{1, 20} { // the second name must not inherit the pause of the first
		from := time.Duration(i) * 2 * time.Minute
		if got := fmt.Sprint(closings(&all, fmt.Sprint(clients), clients, from, from+2*time.Minute)); got != want {
			t.Errorf("%d clients: closed after %s, want %s", clients, got, want)
		}
	}
}

func TestPausesOfManyClientsTakeLimitedMemory(t *testing.T) {
	var all unhelped
	for i := range 2 * maxUnhelped {
		if noted := all.note(&Request{Client: fmt.Sprint(i)}, 0) != nil; noted != (i < maxUnhelped) {
			t.Fatalf("client %d: noted is %t", i, noted)
		}
	}
	if all.note(&Request{Client: "late"}, time.Hour) == nil || len(all) != 1 {
		t.Errorf("an hour later, %d clients are remembered", len(all))
	}
}

func TestOnlyAClientThatKeepsAskingInsists(t *testing.T) {
	var all unhelped
	for second := range 10 {
		now := time.Duration(second) * time.Second
		if insists := all.note(&Request{Client: "stuck"}, now).insists(); insists != (second >= 2) {
			t.Errorf("after %v, a client that asks each second insists: %t", now, insists)
		}
		if second%3 == 0 && all.note(&Request{Client: "monitor"}, now).insists() {
			t.Errorf("after %v, a client that asks every third second insists", now)
		}
	}
}
