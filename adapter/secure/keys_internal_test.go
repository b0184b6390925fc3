package secure

import "testing"

func TestAHandshakeDoesNotWaitForAHangingDisk(t *testing.T) {
	t.Parallel()
	k, err := Open(Files{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	k.mu.Lock() // as a reload does while it waits for the disk
	defer k.mu.Unlock()
	for range 3 {
		if k.current() != k.content {
			t.Error("the previous content is not used")
		}
	}
	if waits := k.overdue.Load(); waits != 1 {
		t.Errorf("%d handshakes have waited, want 1", waits)
	}
}
