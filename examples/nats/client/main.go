// Client checks what JetStream promises to a publisher: an acknowledged message stays in the stream, at the sequence
// number of its acknowledgement.
//
// Usage: client HOST:PORT,HOST:PORT,...
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"math/rand/v2"
	"os"
	"strings"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/lockstep-log/lockstep/simtest/expect"
)

const subject = "events"

var acknowledged = expect.Sometimes("a message is acknowledged during the faults")

type message struct {
	sequence uint64
	text     string
}

func main() {
	connection, err := nats.Connect(os.Args[1], nats.RetryOnFailedConnect(true), nats.MaxReconnects(-1),
		nats.ReconnectWait(100*time.Millisecond), nats.PingInterval(time.Second))
	if err != nil {
		log.Fatal(err)
	}
	js, err := jetstream.New(connection, jetstream.WithDefaultTimeout(time.Second))
	if err != nil {
		log.Fatal(err)
	}

	var stream jetstream.Stream
	config := jetstream.StreamConfig{Name: subject, Replicas: len(strings.Split(os.Args[1], ","))}
	retry("create the stream", func() (err error) {
		stream, err = js.CreateStream(context.Background(), config)
		return err
	})

	var messages []message
	publish := func(text string) error {
		ack, err := js.Publish(context.Background(), subject, []byte(text))
		if err == nil {
			messages = append(messages, message{ack.Sequence, text})
		}
		return err
	}
	for i := 0; expect.DuringFaults().Err() == nil; i++ {
		acknowledged(publish(fmt.Sprint("message-", i)) == nil)
		time.Sleep(rand.N(40 * time.Millisecond))
	}
	// Once this is acknowledged, the stream has a leader that has applied all earlier messages.
	retry("publish after the faults", func() error { return publish("last") })

	for _, m := range messages {
		retry("read a message", func() error { return check(stream, m) })
	}
	log.Printf("checked %d acknowledged messages", len(messages))
}

// check looks for the message in the stream. It returns an error if there was no answer.
func check(stream jetstream.Stream, m message) error {
	found := "nothing"
	stored, err := stream.GetMsg(context.Background(), m.sequence)
	if err == nil {
		found = string(stored.Data)
	} else if !errors.Is(err, jetstream.ErrMsgNotFound) {
		return err
	}
	expect.Always(found == m.text, "an acknowledged message stays in the stream",
		fmt.Sprintf("%s was acknowledged as number %d, which now holds %s", m.text, m.sequence, found))
	return nil
}

// retry calls try until it succeeds. If it never does, the run fails because this client does not end.
func retry(what string, try func() error) {
	for err := try(); err != nil; err = try() {
		log.Printf("%s: %v", what, err)
		time.Sleep(250 * time.Millisecond)
	}
}
