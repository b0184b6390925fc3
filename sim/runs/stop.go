package runs

// Stop lets a user look at the machines of whole programs in the middle of a run. It does not change the run.
type Stop struct {
	AtNs int64
	// Stopped is called at the first event from that time on, if there is one. The run continues when it returns.
	Stopped func(nowNs int64, machines []Stopped)
}

// Stopped is a machine while its run is stopped.
type Stopped struct {
	Name      string
	ProcessID int // on the real machine; 0 if no program runs
	// Save writes the machine's files and goroutines to a folder. Unlike the stop itself, it changes the rest of the
	// run: Go's runtime draws random numbers when it prints a stack.
	Save func(folder string) error
}
