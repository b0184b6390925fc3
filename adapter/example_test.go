package adapter_test

import (
	"context"
	"fmt"
	"io"
	"os"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/adapter"
	"github.com/lockstep-log/lockstep/adapter/livetest"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/record"
)

// freePort returns the first of two free ports.
func freePort() int { return livetest.Port(&testing.T{}, 2) }

// A cluster of one node runs in this process. A client writes records to it and reads them.
func Example() {
	dir, err := os.MkdirTemp("", "lockstep-*")
	if err != nil {
		fmt.Println(err)
		return
	}
	defer func() { _ = os.RemoveAll(dir) }()
	ctx, stop := context.WithTimeout(context.Background(), 5*time.Minute)
	defer stop()
	cluster := adapter.DevConfig{Dir: dir, Nodes: 1, Port: freePort()}
	err = adapter.Dev(ctx, cluster, io.Discard, func(nodes []adapter.Config, topics []string) {
		if err := writeAndRead(ctx, nodes[0].Listen, topics[0]); err != nil {
			fmt.Println(err)
		}
		stop()
	})
	if err != nil {
		fmt.Println(err)
	}
	// Output:
	// 0: hello
	// 1: world
}

func writeAndRead(ctx context.Context, server, topic string) error {
	client, err := adapter.Connect(ctx, []string{server}, adapter.ClientConfig())
	if err != nil {
		return err
	}
	defer client.Close()
	producer, err := client.NewProducer(ctx, topic, adapter.ProducerConfig{})
	if err != nil {
		return err
	}
	for _, text := range []string{"hello", "world"} {
		if err := producer.Send(ctx, adapter.Record{Value: []byte(text)}, nil); err != nil {
			return err
		}
	}
	if err := producer.Flush(ctx); err != nil {
		return err
	}
	answer, err := client.Fetch(ctx, engine.FetchRequest{Topic: topic, MaxBytes: 1 << 20}, time.Minute)
	if err != nil {
		return err
	}
	for r, err := range record.RecordsFrom(0, answer.Batches) {
		if err != nil {
			return err
		}
		fmt.Printf("%d: %s\n", r.Offset, r.Value)
	}
	return nil
}
