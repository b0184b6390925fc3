package schedule

// AtStep reports whether the fault waits for a step of whole programs.
func (f *Fault) AtStep() bool { return f.On == OnStep || f.On == OnRecoveryStep }

// Unpinned reports whether the fault leaves the choice of its step to the run.
func (f *Fault) Unpinned() bool { return f.AtStep() && f.Where == "" }

// Pin returns a schedule with the same run, in which each fault names its step. It takes Result.Pinned of that run, and
// drops the faults that have chosen no step. Call it before removing faults, or the others would choose other steps.
func (s Schedule) Pin(pinned map[int]Fault) Schedule {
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
