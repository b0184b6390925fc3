package journal_test

import (
	"bytes"
	"testing"
)

// Open reads the entries that are not committed a second time, after it has written its head. Damage that it
// finds only then may be gone after a power loss, but the replica has asked to be replaced by that time.
func TestAFenceAtTheEndOfOpenBecomesDurable(t *testing.T) {
	n := filled(t)
	n.fault = func(op, _ string) error {
		if op != "rename" {
			return nil
		}
		for _, file := range n.disk.names {
			file.cache = bytes.ReplaceAll(file.cache, []byte("first2"), []byte("wrong2"))
		}
		return nil
	}
	n.open()
	n.fault = nil
	n.wantFenced(2)
	n.j.Fence(2, n.fences()[2])
	n.settle()
	n.powerLoss(loseAll)
	n.open()
	n.wantFenced(2)
}
