//go:build linux && (amd64 || arm64)

package binaries

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/engine/env"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/timeline"
	"github.com/lockstep-log/lockstep/sim/world"
)

// date returns the time at which the run begins for its programs.
func (r *run) date() time.Time {
	if r.w.Schedule.Date == "" {
		return world.Epoch
	}
	date, _ := schedule.ParseDate(r.w.Schedule.Date) // the schedule is valid
	return date
}

// dated returns a clock of the world as the programs see it.
func (r *run) dated(c env.Clock) env.Clock {
	return datedClock{Clock: c, aheadNs: r.date().UnixNano() - world.EpochNs}
}

type datedClock struct {
	env.Clock

	aheadNs int64
}

func (c datedClock) Wall() int64 { return c.Clock.Wall() + c.aheadNs }

// dateComplaint matches what TLS libraries say about the dates of a certificate.
var dateComplaint = regexp.MustCompile(`(?i)cert.*(not.?yet.?valid|not.?valid.?yet|expired)`)

// explainDate returns further lines for the message of a failure if a program has read a certificate that is invalid, or "".
// Certificates in images and key stores are not read, so the complaint of a program counts, too.
func (r *run) explainDate(c *Cluster, marks []timeline.Mark) string {
	const mostNamed = 3
	begin := r.date()
	invalid := c.invalidCertificates(begin, begin.Add(time.Duration(r.w.Now())))
	invalid = slices.DeleteFunc(invalid, func(one certificate) bool { return !r.opened[strings.TrimPrefix(path.Clean(one.path), "/")] })
	complains := func(m timeline.Mark) bool {
		return m.Kind == timeline.MarkLogged && strings.Contains(strings.ToLower(m.Text), "cert") && dateComplaint.MatchString(m.Text)
	}
	if len(invalid) == 0 && !slices.ContainsFunc(marks, complains) {
		return ""
	}
	where := "cluster file"
	if r.w.Schedule.Date != c.Date {
		where = "schedule"
	}
	var text strings.Builder
	for _, one := range invalid[:min(len(invalid), mostNamed)] {
		fmt.Fprintf(&text, "\nThe certificate %q of %s is only valid from %s to %s.", one.path, one.machine, one.from.Format(time.RFC3339), one.to.Format(time.RFC3339))
	}
	fmt.Fprintf(&text, "\nThe run begins at %s. If a certificate needs another time, set date in the %s.", begin.Format(time.RFC3339), where)
	return text.String()
}
