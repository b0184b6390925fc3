package schedule

import (
	"fmt"
	"strings"
)

// AtStep reports whether the fault waits for a step of whole programs.
func (f *Fault) AtStep() bool { return f.On == OnStep || f.On == OnRecoveryStep }

// Unpinned reports whether the fault does not name its step. It leaves the choice to the run, or has only a digest.
func (f *Fault) Unpinned() bool { return f.AtStep() && (f.Where == "" || f.HasDigest()) }

// DigestMark begins a Fault.Where that has the digest of a step's name in place of the name.
const DigestMark = "#"

// HasDigest reports whether the fault waits for the step with a digest.
func (f *Fault) HasDigest() bool { return f.AtStep() && strings.HasPrefix(f.Where, DigestMark) }

// Pin returns a schedule with the same run, in which each fault names its step. It takes Result.Pinned of that run, and
// drops the faults that have chosen no step. Call it before removing faults, or the others would choose other steps.
func (s Schedule) Pin(pinned map[int]Fault) Schedule {
	if pinned == nil { // there was nothing to choose, or the run has no result
		return s
	}
	faults := make([]Fault, 0, len(s.Faults))
	for i, f := range s.Faults {
		if named, has := pinned[i]; has {
			faults = append(faults, named)
		} else if !f.Unpinned() {
			faults = append(faults, f)
		}
	}
	SortFaults(faults)
	s.Faults = faults
	return s
}

// KindsAtSteps has the kinds of faults that seeds aim at steps. A schedule may also aim others.
var KindsAtSteps = []string{
	Crash, PowerLoss, Stop, Pause, KillChild, Partition, Reset, Silence, Clog, StallDisk, FailSync, SyncErrors, FullDisk, Shortage,
}

// The values of Fault.Side.
const (
	SideSender   = "sender"
	SideReceiver = "receiver"
)

// OnConnection reports whether the fault affects only the connection of the message that it waits for.
func (f *Fault) OnConnection() bool {
	return f.AtStep() && (f.Kind == Reset || f.Kind == Silence || f.Kind == Clog)
}

// checkStep returns a field about steps that makes no sense in this fault.
func (f *Fault) checkStep() (field, problem string) {
	switch {
	case f.Side != "" && !f.AtStep():
		return ".side", `this needs "on" with "step"`
	case f.Closes && (f.Kind != Reset || !f.AtStep()):
		return ".closes", `this needs the kind "reset", and "on" with "step"`
	case f.OnConnection() && f.DelayNs != 0 && f.Kind != Reset:
		return ".delayNs", "a " + f.Kind + " at a step strikes that very message, so it cannot be delayed"
	case f.OnConnection() && f.DelayNs != 0 && (f.Bytes != 0 || f.Closes):
		return ".delayNs", `a delayed reset lets its message arrive whole, so it cannot have "bytes" or "closes"`
	case f.OnConnection() && f.Direction != "":
		return ".direction", "a " + f.Kind + " at a step has the direction of its message"
	}
	return "", ""
}

// stepText names the step of a fault.
func stepText(f *Fault) string {
	if f.Where == "" {
		return "a step"
	}
	return `"` + f.Where + `"`
}

// connectionTitle is Title for a fault that is OnConnection.
func connectionTitle(f *Fault) string {
	message := stepText(f)
	if f.Bytes > 0 {
		message += fmt.Sprintf(" after byte %d", f.Bytes)
	}
	switch {
	case f.Kind == Clog:
		return "delay of " + message
	case f.Kind == Silence && f.Bytes == 0:
		return "silence on the connection after " + message
	case f.Kind == Silence:
		return "silence on the connection within " + message
	case f.DelayNs > 0:
		return fmt.Sprintf("reset of the connection %v after the arrival of %s", Rounded(f.DelayNs), message)
	case f.Closes:
		return "loss of " + message + " with a close of its connection"
	}
	return "loss of " + message + " with a reset of its connection"
}
