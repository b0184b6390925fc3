// Franz runs a producer and a consumer of franz-go for the conductor, whose package comment has the protocol.
//
// Usage: franz HOST:PORT,HOST:PORT,... default|short
package main

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"log"
	"net"
	"os"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

const (
	topic = "measured"
	pause = 200 * time.Millisecond
)

var shortTimeouts = []kgo.Opt{
	kgo.RequestTimeoutOverhead(time.Second),
	kgo.ProduceRequestTimeout(time.Second),
	kgo.FetchMaxWait(500 * time.Millisecond),
	kgo.DialTimeout(time.Second),
	kgo.MetadataMinAge(500 * time.Millisecond),
}

func main() {
	log.SetFlags(0)
	time.Sleep(time.Second) // the conductor starts at the same time
	conductor, err := net.Dial("tcp", "conductor:7000")
	if err != nil {
		log.Fatal(err)
	}
	fmt.Fprintln(conductor, "franz-go")
	orders := bufio.NewScanner(conductor)
	orders.Scan()
	go produce(conductor)
	go consume(conductor, orders.Text())
	orders.Scan()
}

func connect(role string, options ...kgo.Opt) *kgo.Client {
	logger := kgo.BasicLogger(os.Stderr, kgo.LogLevelInfo, func() string { return role + " " })
	options = append(options, kgo.SeedBrokers(strings.Split(os.Args[1], ",")...), kgo.WithLogger(logger))
	if os.Args[2] == "short" {
		options = append(options, shortTimeouts...)
	}
	client, err := kgo.NewClient(options...)
	if err != nil {
		log.Fatal(err)
	}
	return client
}

func produce(reports io.Writer) {
	client := connect("producer", kgo.RequiredAcks(kgo.AllISRAcks()))
	for range time.Tick(pause) {
		client.Produce(context.Background(), &kgo.Record{Topic: topic, Value: []byte("franz-go")}, func(r *kgo.Record, err error) {
			if err != nil {
				log.Print("producer ", err)
				return
			}
			fmt.Fprintln(reports, "producer", r.Offset)
		})
	}
}

func consume(reports io.Writer, group string) {
	client := connect("consumer", kgo.ConsumerGroup(group), kgo.ConsumeTopics(topic))
	for {
		fetches := client.PollFetches(context.Background())
		fetches.EachError(func(_ string, _ int32, err error) { log.Print("consumer ", err) })
		fetches.EachRecord(func(r *kgo.Record) { fmt.Fprintln(reports, "consumer", r.Offset) })
	}
}
