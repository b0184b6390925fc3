// Client checks two guarantees of etcd (https://etcd.io/docs/v3.5/learning/api_guarantees/). Durability: each member
// has every key whose write was acknowledged. Linearizability: it records reads and writes of a few shared keys, which
// the simulator judges.
//
// Usage: client HOST:PORT,HOST:PORT,...
package main

import (
	"context"
	"fmt"
	"log"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	etcd "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"

	"github.com/lockstep-log/lockstep/simtest/expect"
)

const writers, sharedKeys = 6, 4

var (
	acknowledged = expect.Sometimes("a write is acknowledged")
	readShared   = expect.Sometimes("a shared key is read with a value")
)

func main() {
	var members []*etcd.Client
	for address := range strings.SplitSeq(os.Args[1], ",") {
		members = append(members, connect(address))
	}

	var group sync.WaitGroup
	written := make([][]string, writers)
	for writer := range writers {
		group.Go(func() { written[writer] = write(members[writer%len(members)], writer) })
	}
	for _, member := range members {
		group.Go(func() { share(member) })
	}
	group.Wait()

	for _, member := range members {
		check(member, slices.Concat(written...))
	}
}

// connect returns a client of one member, which need not be up yet. It reconnects sooner than gRPC usually does, or it
// would miss most of the time between two faults.
func connect(address string) *etcd.Client {
	soon := backoff.Config{BaseDelay: 100 * time.Millisecond, MaxDelay: 100 * time.Millisecond}
	member, err := etcd.New(etcd.Config{
		Endpoints:   []string{address},
		DialOptions: []grpc.DialOption{grpc.WithConnectParams(grpc.ConnectParams{Backoff: soon, MinConnectTimeout: time.Second})},
		Logger:      zap.NewNop(),

		DialKeepAliveTime:    10 * time.Second, // without these, a connection that has gone silent is used for ever
		DialKeepAliveTimeout: time.Second,
	})
	if err != nil {
		log.Fatal(err)
	}
	return member
}

// write writes new keys while faults strike, and returns those that were acknowledged.
func write(member *etcd.Client, writer int) (keys []string) {
	for i := 0; expect.DuringFaults().Err() == nil; i++ {
		key := fmt.Sprintf("own/%d/%d", writer, i)
		err := put(member, key, "value")
		if acknowledged(err == nil); err == nil {
			keys = append(keys, key)
		}
		time.Sleep(rand.N(50 * time.Millisecond))
	}
	return keys
}

// share records reads and writes of the shared keys while faults strike. It only writes after a read has succeeded,
// because each write with an unknown outcome makes the history harder to judge.
func share(member *etcd.Client) {
	pick := func() string { return fmt.Sprint("shared/", rand.N(sharedKeys)) }
	for i := 0; expect.DuringFaults().Err() == nil; i++ {
		key := pick()
		read := expect.Get(key)
		values, err := get(member, key, time.Second)
		read.Done(err, values[key])
		readShared(values[key] != "")
		if err == nil {
			key, value := pick(), fmt.Sprint(member.Endpoints()[0], "/", i)
			op := expect.Put(key, value)
			op.Done(put(member, key, value))
		}
		time.Sleep(rand.N(200 * time.Millisecond))
	}
}

// check waits until the member answers, and looks for the keys there. If it never answers, the run fails because this
// client does not end.
func check(member *etcd.Client, keys []string) {
	for ; ; time.Sleep(time.Second) {
		stored, err := get(member, "own/", 5*time.Second, etcd.WithPrefix())
		if err != nil {
			log.Printf("%s: %v", member.Endpoints()[0], err)
			continue
		}
		for _, key := range keys {
			expect.Always(stored[key] != "", "each member has every acknowledged key", member.Endpoints()[0], "lacks", key)
		}
		log.Printf("%s has %d keys; %d were acknowledged", member.Endpoints()[0], len(stored), len(keys))
		return
	}
}

func put(member *etcd.Client, key, value string) error {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	_, err := member.Put(ctx, key, value)
	return err
}

func get(member *etcd.Client, key string, timeout time.Duration, options ...etcd.OpOption) (map[string]string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	response, err := member.Get(ctx, key, options...)
	if err != nil {
		return nil, err
	}
	values := map[string]string{}
	for _, pair := range response.Kvs {
		values[string(pair.Key)] = string(pair.Value)
	}
	return values, nil
}
