package main

import (
	"strings"
	"testing"
	"time"
)

const passedRun = `
   90.000016s  .       .       .       conductor: gap feeder producer 9s ended
   90.000016s  .       .       .       conductor: gap librdkafka producer 1m11.073s open
   90.000016s  .       .       .       conductor: gap librdkafka consumer 2s open
   90.000016s  .       .       .       conductor: gap java producer 4.94s ended
   90.000016s  .       .       .       conductor: gap java consumer 1s ended
   90.000016s  .       .       .       conductor: gap franz-go producer 5s ended
   90.000016s  .       .       .       conductor: gap franz-go consumer 860ms ended

What happened
  faults   partition 1
  time     1m30.6s virtual, 22.3s real, 197024 events recorded

PASS seed=1 hash=1b2bc9558a47bf8c
`

func TestLongAndOpenGapsAreBeyondTheLimit(t *testing.T) {
	found, err := parse(passedRun)
	if err != nil {
		t.Fatal(err)
	}
	for r, want := range map[row]string{
		{fault: "cut-off"}:                     "librdkafka producer no end, franz-go producer 5.0, librdkafka consumer no end, feeder producer 9.0",
		{fault: "silent", shortTimeouts: true}: "librdkafka producer no end, librdkafka consumer no end, feeder producer 9.0",
		{fault: "silent"}:                      "feeder producer 9.0",
	} {
		if got := found.beyond(r).String(); got != want {
			t.Errorf("%+v: got %q, want %q", r, got, want)
		}
	}
}

func TestARunThatProvesNothingHasNoGaps(t *testing.T) {
	for old, changed := range map[string]string{"partition 1": "none", "PASS": "FAIL", "gap java consumer": "java consumer"} {
		if found, err := parse(strings.Replace(passedRun, old, changed, 1)); err == nil {
			t.Errorf("with %q, the gaps are %v", changed, found)
		}
	}
}

func TestMedianPutsOpenGapsLast(t *testing.T) {
	open := gap{length: 2 * time.Second, open: true}
	one := gap{length: time.Second}
	three := gap{length: 3 * time.Second}
	five := gap{length: 5 * time.Second}
	for want, all := range map[string][]gap{"3.0": {five, one, three}, "5.0": {open, five, one}, "no end": {open, five, open}} {
		if got := median(all).String(); got != want {
			t.Errorf("the median of %v is %s, want %s", all, got, want)
		}
	}
}
