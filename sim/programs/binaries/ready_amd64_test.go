//go:build linux

package binaries

import (
	"strings"
	"testing"
	"time"
)

func TestTheTimingOfReady(t *testing.T) {
	const (
		s         = time.Second
		up        = "test -e /tmp/up"
		hangsOnce = "test -e /tmp/tried || { : > /tmp/tried; (sleep 30.5; : > /tmp/left) & sleep 9999; }"
	)
	for name, c := range map[string]struct {
		ready  string
		timing Timing
		want   time.Duration
	}{
		"by default":             {ready: "true"},
		"the first try waits":    {ready: "true", timing: Timing{Interval: 10 * s}, want: 10 * s},
		"within start_period":    {ready: up, timing: Timing{Interval: 60 * s, StartPeriod: 20 * s, StartInterval: 3 * s}, want: 9 * s},
		"after start_period":     {ready: up, timing: Timing{Interval: 60 * s, StartPeriod: 5 * s, StartInterval: 3 * s}, want: 66 * s},
		"longer than settle":     {ready: up, timing: Timing{Interval: 900 * s}, want: 900 * s},
		"a try hangs":            {ready: hangsOnce + "; sleep 1; test ! -e /tmp/left", want: 31 * s},
		"with its own timeout":   {ready: hangsOnce, timing: Timing{Timeout: 2 * s}, want: 2 * s},
		"the command waits long": {ready: "sleep 590", want: (30 + 60 + 120 + 240 + 480 + 590) * s},
	} {
		cl := cluster(shell("sleep 7; : > /tmp/up; exec sleep 9999"))
		cl.Servers[0].Ready = shell(c.ready).Args
		cl.Servers[0].Timing = c.timing
		_, r := succeeds(t, cl, 1)
		if got := time.Duration(r.LoadedNs); (got - c.want).Abs() > s {
			t.Errorf("%s: the faults begin after %v, want %v", name, got, c.want)
		}
	}
}

func TestTheFaultsWaitForAPort(t *testing.T) {
	server := inC(t, "ports")
	for name, c := range map[string]struct {
		ports []uint16
		ready []string
		want  time.Duration
	}{
		"no key":         {},
		"any":            {ports: []uint16{}, want: 2 * time.Second},
		"one of several": {ports: []uint16{1, 5432}, want: 4 * time.Second},
		"beside ready":   {ports: []uint16{5432}, ready: []string{"true"}, want: 4 * time.Second},
		"never opened":   {ports: []uint16{1}, want: 10 * time.Minute},
	} {
		cl := cluster(server)
		cl.Servers[0].Ports = c.ports
		cl.Servers[0].Ready = c.ready
		_, r := succeeds(t, cl, 1)
		log := printed(r, "server")
		if got := time.Duration(r.LoadedNs).Round(time.Second); got != c.want || strings.Contains(log, "and goes on") != (name == "never opened") {
			t.Errorf("%s: the faults begin after %v, want %v\n%s", name, got, c.want, log)
		}
	}
}
