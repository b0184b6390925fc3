package waiting

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"
)

// TestASilentCommandShowsThatItWorks checks when the status line appears, and that the command's own
// output replaces it on a terminal.
func TestASilentCommandShowsThatItWorks(t *testing.T) {
	for _, terminal := range []bool{true, false} {
		var errs bytes.Buffer
		began := time.Now()
		s := &shown{errs: &errs, name: "adapter recover", detail: func() string { return "5 MiB read" }, terminal: terminal, began: began, last: began}
		s.tick(began.Add(firstLine - time.Second))
		if errs.Len() > 0 {
			t.Errorf("terminal %v: a line appears too early: %q", terminal, &errs)
		}
		s.tick(began.Add(everyLine))
		want := "adapter recover: still working after 30s, 5 MiB read"
		if !terminal {
			want += "\n"
		}
		if errs.String() != want {
			t.Errorf("terminal %v: got %q, want %q", terminal, &errs, want)
		}
		errs.Reset()
		if _, err := (watched{s, &errs}).Write([]byte("done\n")); err != nil {
			t.Fatal(err)
		}
		if removed := strings.HasPrefix(errs.String(), "\r\x1b[K"); removed != terminal || !strings.HasSuffix(errs.String(), "done\n") {
			t.Errorf("terminal %v: the output is %q", terminal, &errs)
		}
	}
}

// TestShowPassesTheOutputOn checks that a quick command has the same output as without Show.
func TestShowPassesTheOutputOn(t *testing.T) {
	var out, errs bytes.Buffer
	c := &cobra.Command{Use: "quick"}
	c.SetOut(&out)
	c.SetErr(&errs)
	stop := Show(c, Files)
	c.PrintErrln("problem")
	if _, err := c.OutOrStdout().Write([]byte("result\n")); err != nil {
		t.Fatal(err)
	}
	stop()
	if out.String() != "result\n" || errs.String() != "problem\n" {
		t.Errorf("the outputs are %q and %q", &out, &errs)
	}
}

func TestFilesReadsTheCounters(t *testing.T) {
	if got := transferred(strings.NewReader("rchar: 5242880\nwchar: 1048576\nsyscr: 9\n")); got != "5 MiB read, 1 MiB written" {
		t.Errorf("got %q", got)
	}
}
