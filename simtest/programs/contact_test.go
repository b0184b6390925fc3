package programs_test

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/lockstep-log/lockstep/simtest/programs"
)

// TestLonelyClient only runs for TestAClientMustReachAServer. The client talks to itself and dials the server, which
// takes only the network that the environment names.
func TestLonelyClient(t *testing.T) {
	taken := os.Getenv(flaw)
	if taken == "" {
		t.Skip("this test has a mistake on purpose")
	}
	talk := func(m *programs.Machine, takes string, hosts ...string) error {
		p := must(m.ListenPacket("udp", ":80"))
		if takes == "tcp" {
			l := must(m.Listen("tcp", ":80"))
			go func() { _, _ = l.Accept() }()
		}
		if takes == "udp" {
			go func() { _, _, _ = p.ReadFrom(nil) }()
		}
		time.Sleep(time.Second)
		for _, host := range hosts {
			_, _ = m.Dial("tcp", host+":80")
			must(must(m.Dial("udp", host+":80")).Write([]byte{1}))
		}
		<-m.Context().Done()
		return nil
	}
	programs.Run(t, func(w *programs.World) {
		w.Faults("slow-disk")
		w.Machine("server", func(m *programs.Machine) error { return talk(m, taken) })
		w.Client("client", func(m *programs.Machine) error { return talk(m, "tcp", "localhost", "server") })
	})
}

func TestAClientMustReachAServer(t *testing.T) {
	if !programs.Simulated(t) {
		return
	}
	for taken, passes := range map[string]bool{"tcp": true, "udp": true, "neither": false} {
		out, err := rerun(t, []string{flaw + "=" + taken}, "-test.run=^TestLonelyClient$", "-test.short")
		if (err == nil) != passes || strings.Contains(out, "no client reached a server") == passes {
			t.Errorf("the server takes %s: %v\n%s", taken, err, out)
		}
	}
}
