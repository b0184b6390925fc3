package lockstep_test

import (
	"bytes"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep"
	"github.com/lockstep-log/lockstep/adapter/livetest"
)

// faultyLog is a log's writer that panics when the node begins to stop.
type faultyLog struct{}

func (faultyLog) Write(line []byte) (int, error) {
	if bytes.Contains(line, []byte("node is stopping")) {
		panic(slowToPrint{})
	}
	return len(line), nil
}

// slowToPrint is the value of a panic. It gives the other goroutines time to go on before the runtime ends the process.
type slowToPrint struct{}

func (slowToPrint) Error() string {
	time.Sleep(time.Second) //nolint:forbidigo // the test checks that nothing happens meanwhile
	return "a bug in the log"
}

// TestAPanicIsNoCleanStop checks that Stop does not return after a panic on the node's goroutine. A program would exit
// with code 0 before the panic is printed.
func TestAPanicIsNoCleanStop(t *testing.T) {
	t.Parallel()
	if address := os.Getenv("LOCKSTEP_PANIC_AT"); address != "" {
		cfg := local(t, 1)[0]
		cfg.Nodes = []string{address}
		cfg.Admin = ""
		cfg.Log = slog.New(slog.NewTextHandler(faultyLog{}, nil))
		n, err := lockstep.Start(limited(t), cfg, newSum)
		noErrors(t, err)
		noErrors(t, n.Stop(limited(t)))
		return
	}
	cmd := exec.CommandContext(limited(t), os.Args[0], "-test.run=^TestAPanicIsNoCleanStop$")
	cmd.Env = append(os.Environ(), fmt.Sprint("LOCKSTEP_PANIC_AT=127.0.0.1:", livetest.Port(t, 1)), "TMPDIR="+t.TempDir())
	out, err := cmd.CombinedOutput()
	if err == nil || !bytes.Contains(out, []byte("a bug in the log")) {
		t.Errorf("%v, with the output %s", err, out)
	}
}
