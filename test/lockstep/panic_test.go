package lockstep_test

import (
	"bytes"
	"flag"
	"log/slog"
	"os"
	"os/exec"
	"runtime"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep"
	"github.com/lockstep-log/lockstep/adapter/livetest"
)

// faultyLog is a log's writer that calls the function when the node begins to stop.
type faultyLog func()

func (fault faultyLog) Write(line []byte) (int, error) {
	if bytes.Contains(line, []byte("node is stopping")) {
		fault()
	}
	return len(line), nil
}

// slowToPrint is the value of a panic. It gives the other goroutines time to go on before the runtime ends the process.
type slowToPrint struct{}

func (slowToPrint) Error() string {
	time.Sleep(time.Second) //nolint:forbidigo // the test checks that nothing happens meanwhile
	return "a bug in the log"
}

var faultAt = flag.String("fault-at", "", "the address of the node, in the child process of stopWithFault")

// stopWithFault runs the test again in a child process, which stops a node that has a faultyLog and then exits.
// The test must not be parallel: a new process has a copy of every socket for a moment, so a node that another test
// restarts could find its port in use.
func stopWithFault(t *testing.T, fault func()) (output []byte, err error) {
	t.Helper()
	if address := *faultAt; address != "" {
		cfg := local(t, 1)[0]
		cfg.Nodes = []string{address}
		cfg.Admin = ""
		cfg.Log = slog.New(slog.NewTextHandler(faultyLog(fault), nil))
		n, err := lockstep.Start(limited(t), cfg, newSum)
		noErrors(t, err)
		noErrors(t, n.Stop(limited(t)))
		os.Exit(0) //nolint:forbidigo // as a program does after Stop
	}
	cmd := exec.CommandContext(limited(t), os.Args[0], "-test.run=^"+t.Name()+"$", "-fault-at="+livetest.Address(t))
	cmd.Env = append(os.Environ(), "TMPDIR="+t.TempDir())
	return cmd.CombinedOutput()
}

// TestAPanicIsNoCleanStop checks that Stop does not return after a panic on the node's goroutine. A program would exit
// with code 0 before the panic is printed.
func TestAPanicIsNoCleanStop(t *testing.T) {
	output, err := stopWithFault(t, func() { panic(slowToPrint{}) })
	if err == nil || !bytes.Contains(output, []byte("a bug in the log")) {
		t.Errorf("%v, with the output %s", err, output)
	}
}

// TestStopReturnsAfterGoexit checks that a test whose logger calls t.Fatal does not hang.
func TestStopReturnsAfterGoexit(t *testing.T) {
	if output, err := stopWithFault(t, runtime.Goexit); err != nil {
		t.Errorf("%v, with the output %s", err, output)
	}
}
