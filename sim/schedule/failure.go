package schedule

import (
	"regexp"
	"strings"
)

// Failure is the violation for which a schedule was saved. It has no effect on the run.
type Failure struct {
	Oracle  string `json:"oracle"`
	Message string `json:"message"`         // the first line, with # for each number
	Known   string `json:"known,omitempty"` // its name among the known failures, if it had one
	// Servers has the names of a cluster file's servers, to which the numbers in Fault.Nodes refer.
	Servers []string `json:"servers,omitempty"`

	// Neighbours is how many similar schedules were run while the bug was there, or 0. Reached of them could have shown
	// the violation, and Failed did.
	Neighbours int `json:"neighbours,omitempty"`
	Reached    int `json:"reached,omitempty"`
	Failed     int `json:"failed,omitempty"`
	// SameClients is how many of Failed had the saved seed of the clients. It is 0 unless other seeds fail much less often.
	SameClients int `json:"sameClients,omitempty"`
	// Needs has the requests of clients and the check that all failed runs had. A run without them proves nothing.
	Needs []string `json:"needs,omitempty"`
}

// Recorded reports whether there is a violation.
func (f *Failure) Recorded() bool { return f.Oracle != "" }

func (f *Failure) check(c *fieldCheck) {
	c.between("failure.neighbours", int64(f.Neighbours), 0, million)
	c.between("failure.reached", int64(f.Reached), 0, int64(f.Neighbours))
	c.between("failure.failed", int64(f.Failed), 0, int64(f.Reached))
	c.between("failure.sameClients", int64(f.SameClients), 0, int64(f.Failed))
	if c.err == nil && !f.Recorded() && (f.Message != "" || f.Neighbours > 0) {
		c.err = &fieldError{"failure.oracle", "the name of the oracle is missing"}
	}
}

// buildSpecific matches a line number or an offset in a call site.
var buildSpecific = regexp.MustCompile(`:\d+|\+0x[0-9a-f]+`)

// StableSite returns a call site without its line numbers and offsets.
func StableSite(site string) string { return buildSpecific.ReplaceAllString(site, "") }

// StableWhere returns Where in a form that survives a rebuild. A step keeps only a call site in Go files, because the
// others are mostly inside an interpreter or a library.
func (f *Fault) StableWhere() string {
	step, site, _ := strings.Cut(f.Where, " at ")
	switch {
	case f.On == OnCall:
		return StableSite(f.Where)
	case !f.AtStep():
		return f.Where
	case strings.Contains(site, ".go"):
		return step + " at " + StableSite(site)
	}
	return step
}
