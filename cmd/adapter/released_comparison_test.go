package main

import "time"

// noReplicasDiffer checks that an upgrade raises no false alarm. Upgraded nodes continue from digests that the
// release has stored, at checkpoints that differ from node to node.
func (k *kafkaUse) noReplicasDiffer(step int) {
	k.t.Helper()
	time.Sleep(2 * time.Second) //nolint:forbidigo // a comparison that finds nothing leaves no trace to wait for
	o := &operator{t: k.t, nodes: k.nodes}
	if err := o.command("status"); err != nil {
		k.t.Fatalf("step %d: %v", step, err)
	}
}
