package clients_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

// program is the running program of a client.
type program struct {
	t      *testing.T
	name   string // client and task
	cmd    *exec.Cmd
	in     io.WriteCloser
	log    *os.File // standard error
	ended  chan struct{}
	events atomic.Int64 // how many records were acknowledged, or consumed
}

// event is a line that a program prints.
type event struct {
	Event     string
	Partition int32
	Offset    int64
	Value     string
}

// logFile creates a file for the errors of a process. The file is kept after the test.
func logFile(t *testing.T, name string) *os.File {
	t.Helper()
	dir, err := filepath.Abs(built + "logs")
	if err != nil {
		t.Fatal(err)
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	f, err := os.Create(filepath.Join(dir, strings.ReplaceAll(name, " ", "-")+".log"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = f.Close() })
	return f
}

// start starts the program of a client. It calls the function `handle` for each event. If the function
// returns an error, the test fails.
func start(t *testing.T, c *client, handle func(event) error, args ...string) *program {
	t.Helper()
	name := strings.Join(append([]string{c.name, args[0]}, args[3:]...), " ")
	p := &program{t: t, name: name, log: logFile(t, name), ended: make(chan struct{})}
	p.cmd = exec.Command(c.run[0], append(c.run[1:len(c.run):len(c.run)], args...)...)
	p.cmd.Stderr = p.log
	out, err := p.cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if p.in, err = p.cmd.StdinPipe(); err != nil {
		t.Fatal(err)
	}
	if err := p.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	go func() {
		defer close(p.ended)
		if err := p.read(json.NewDecoder(out), handle); err != nil {
			t.Errorf("%s: %v", p.name, err)
		}
		_ = p.cmd.Wait() // the caller looks at the state of the process
	}()
	t.Cleanup(p.kill)
	return p
}

// read handles the events until the program ends.
func (p *program) read(events *json.Decoder, handle func(event) error) error {
	for {
		var e event
		if err := events.Decode(&e); errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
			return nil
		} else if err != nil {
			return fmt.Errorf("output that is no event: %w", err)
		}
		if err := handle(e); err != nil {
			return err
		}
		p.events.Add(1)
	}
}

// fail fails the test because of this program. It quotes the end of the program's log, which CI does not keep.
func (p *program) fail(why string) {
	p.t.Helper()
	logged, err := os.ReadFile(p.log.Name())
	if err != nil {
		p.t.Error(err)
	}
	p.t.Errorf("%s %s; its last output is %q; see %s", p.name, why, logged[max(0, len(logged)-300):], p.log.Name())
}

func (p *program) running() bool {
	select {
	case <-p.ended:
		return false
	default:
		return true
	}
}

func (p *program) kill() {
	_ = p.cmd.Process.Kill() // fails only if the process has ended
	<-p.ended
}

// finish waits until the program ends by itself. The program must end without an error.
func (p *program) finish() {
	p.t.Helper()
	select {
	case <-p.ended:
	case <-time.After(2 * time.Minute):
		p.fail("does not end")
		p.kill()
	}
	if !p.cmd.ProcessState.Success() {
		p.fail("has ended with " + p.cmd.ProcessState.String())
	}
}
