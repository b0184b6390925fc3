package main

import (
	"fmt"
	"time"

	"github.com/lockstep-log/lockstep/internal/input"
)

// moment is the value of a flag that takes a point in time. It is zero if the flag is not set.
type moment struct{ time.Time }

// momentFormats are the accepted formats. A time without a zone is in the time zone of this machine.
var momentFormats = []string{time.RFC3339, time.DateTime, "2006-01-02T15:04:05", "2006-01-02 15:04", "2006-01-02T15:04", time.DateOnly}

// Set implements pflag.Value. It accepts a point in time, or a duration such as 90m, which means 90
// minutes ago.
func (m *moment) Set(text string) error {
	for _, format := range momentFormats {
		if t, err := time.ParseInLocation(format, text, time.Local); err == nil {
			m.Time = t
			return nil
		}
	}
	ago, err := input.Duration(text)
	if err != nil || ago < 0 {
		return fmt.Errorf("%q is no time; write it as 2026-12-31T23:59:00Z, as 2026-12-31 23:59 in local time, or as 90m for 90 minutes ago", text)
	}
	m.Time = time.Now().Add(-ago)
	return nil
}

// String implements pflag.Value.
func (m *moment) String() string {
	if m.IsZero() {
		return ""
	}
	return m.Format(time.RFC3339)
}

// Type implements pflag.Value.
func (m *moment) Type() string { return "time" }
