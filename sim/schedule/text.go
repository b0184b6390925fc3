package schedule

import (
	"fmt"
	"strings"
	"time"
)

// Title names a fault and its targets, as in "clean stop of node 1".
func Title(f *Fault, targets string) string {
	if f.OnConnection() {
		return connectionTitle(f)
	}
	k := KindOf(f.Kind)
	title := k.Title
	if title == "" {
		title = k.Name + " of"
	}
	return strings.TrimSpace(title + " " + targets)
}

// Text describes what a fault does to its targets, as in "slow disk of node 1, 20ms more for each
// operation, for 3s".
func Text(f *Fault, targets string) string {
	k, text := KindOf(f.Kind), Title(f, targets)
	if f.Role == RoleLeader && len(f.Nodes) == 0 && f.Count <= 1 {
		text += " (leader)"
	}
	if k.Details != nil {
		text += k.Details(f)
	}
	text += triggerText(f)
	switch {
	case k.Span == Momentary, k.Span == Waits && f.Area == AreaJournal: // there, the fault strikes a write that was made before
		return text
	case k.Span == Waits:
		return text + fmt.Sprintf(", if there is one within %v", Rounded(f.ForNs))
	default:
		return text + fmt.Sprintf(", for %v", Rounded(f.ForNs))
	}
}

// triggerText describes the event that a fault waited for. It returns "" if the fault had a fixed
// time.
func triggerText(f *Fault) string {
	if f.On == OnTime || f.OnConnection() {
		return "" // the timeline shows when the fault has begun
	}
	what := map[string]string{
		OnWrite: "a write", OnStart: "its start", OnSync: "a sync", OnIO: "an operation of the disk",
		OnRecoveryIO: "an operation of the disk in recovery",
		OnStageIO:    "an operation on a fetched file",
		OnInstallIO:  "an operation of the disk before a fetched snapshot was installed",
		OnRare:       "a rare event",
		OnJoint:      "the beginning of a joint configuration",
		OnCall:       "a system call", OnLog: "a line of the log",
	}[f.On]
	switch {
	case f.AtStep() && f.DelayNs == 0:
		return ", at " + stepText(f)
	case f.AtStep():
		what = stepText(f)
	case f.Where != "" && f.On == OnCall:
		what = "the call at " + f.Where
	case f.Where != "":
		what = fmt.Sprintf("the line %q", f.Where)
	}
	switch {
	case what == "":
		return ""
	case f.DelayNs == 0 && f.On == OnCall:
		return ", during " + what
	case f.DelayNs == 0 && f.On != OnWrite && f.On != OnStart:
		return ", right after " + what
	}
	if f.HoldsSyncs {
		what += ", while later syncs still wait"
	}
	return fmt.Sprintf(", %v after %s", Rounded(f.DelayNs), what)
}

// linkText describes the parameters of a degraded link.
func linkText(f *Fault) string {
	var b strings.Builder
	if f.LatencyNs != 0 {
		fmt.Fprintf(&b, ", %v slower", Rounded(f.LatencyNs))
	}
	for _, chance := range []struct {
		ppm  uint64
		what string
	}{{f.LossPPM, "lost"}, {f.DuplicatePPM, "twice"}, {f.ReorderPPM, "reordered"}, {f.CorruptPPM, "corrupted"}} {
		if chance.ppm != 0 {
			fmt.Fprintf(&b, ", %s %s", Percent(chance.ppm), chance.what)
		}
	}
	if f.BytesPerSecond != 0 {
		fmt.Fprintf(&b, ", %d bytes a second left", f.BytesPerSecond)
	}
	if f.Bytes != 0 {
		fmt.Fprintf(&b, ", all over %d bytes lost", f.Bytes)
	}
	return b.String()
}

// Rounded returns a time with three significant digits.
func Rounded(ns int64) time.Duration {
	unit := int64(1)
	for ns/unit >= 1000 || ns/unit <= -1000 {
		unit *= 10
	}
	return time.Duration(ns).Round(time.Duration(unit))
}

// Percent formats parts per million as a percentage, with as many digits as
// needed.
func Percent(ppm uint64) string {
	whole, part := ppm/10_000, ppm%10_000
	if part == 0 {
		return fmt.Sprintf("%d%%", whole)
	}
	return strings.TrimRight(fmt.Sprintf("%d.%04d", whole, part), "0") + "%"
}
