package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"strings"
)

// readerVariable is the environment variable that makes this program only read a topic. It has the addresses, the topic
// and the number of records.
const readerVariable = "RIVALS_READ"

// consumeApart reads a topic in another process. In this one, its garbage and its goroutines would delay the clients
// that are measured.
func consumeApart(ctx context.Context, seeds []string, topic string, records int) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, self)
	cmd.Env = append(os.Environ(), fmt.Sprintf("%s=%s %s %d", readerVariable, strings.Join(seeds, ","), topic, records))
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%w: %s", err, out)
	}
	return nil
}

// runReader is the process that consumeApart starts.
func runReader(task string) error {
	var seeds, topic string
	var records int
	if _, err := fmt.Sscan(task, &seeds, &topic, &records); err != nil {
		return fmt.Errorf("%s: %w", readerVariable, err)
	}
	_, err := consumeGo(context.Background(), strings.Split(seeds, ","), topic, records)
	return err
}
