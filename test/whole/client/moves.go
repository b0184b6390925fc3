package main

import (
	"context"
	"errors"
	"math/rand/v2"
	"time"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/simtest/expect"
	"github.com/twmb/franz-go/pkg/kadm"
)

var (
	moved       = expect.Sometimes("replicas are reassigned")
	transferred = expect.Sometimes("a leadership is transferred")
)

// moveReplicas reassigns the partitions of a topic, and transfers their leadership.
func moveReplicas(t *topic) {
	admin := kadm.NewClient(newFranz())
	defer admin.Close()
	reassign := func(ctx context.Context) error {
		var nodes []int32
		for _, i := range rand.Perm(len(hosts)) {
			nodes = append(nodes, int32(i+1))
		}
		if disksLast {
			nodes = nodes[:oneOf(2, 3)]
		}
		answers, err := admin.AlterPartitionAssignments(ctx, kadm.AlterPartitionAssignmentsReq{t.name: {randomPartition(): nodes}})
		err = errors.Join(err, answers.Error())
		moved(err == nil)
		return err
	}
	transfer := func(ctx context.Context) error {
		ctx = asAdmin(ctx)
		a, err := adapter.NewAdmin(ctx, addresses("9101"))
		if err == nil {
			err = a.TransferLeader(ctx, t.name, randomPartition(), env.NodeID(1+rand.N(len(hosts))))
		}
		transferred(err == nil)
		return err
	}
	for ; pause(); time.Sleep(time.Second) {
		attempt("move", oneOf(reassign, transfer))
	}
}
