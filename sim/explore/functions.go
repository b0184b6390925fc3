package explore

import (
	"io"
	"os/exec"

	core "github.com/lockstep-log/lockstep/internal/sim/tools/explore"
	"github.com/lockstep-log/lockstep/sim"
	"github.com/lockstep-log/lockstep/sim/cluster"
)

// SelfArgs are arguments that this binary needs before a command of the simulator. The binary of a test needs
// them to run only the test that simulates (see package simtest).
var SelfArgs []string

func init() { core.SelfArgs = &SelfArgs }

// CreateAtomic opens a temporary file, which Commit later renames to path. The temporary file is in
// the folder of path, and CreateAtomic creates this folder if it is missing. If path is a symbolic
// link, CreateAtomic uses the path that the link points to. Commit then replaces that file, not the
// link.
func CreateAtomic(path string) (*AtomicFile, error) { return core.CreateAtomic(path) }

// WriteFile writes a whole file atomically.
func WriteFile(path string, write func(io.Writer) error) error { return core.WriteFile(path, write) }

// WriteBytes writes a file with these contents atomically.
func WriteBytes(path string, b []byte) error { return core.WriteBytes(path, b) }

// Describe returns a recorded event in words.
func Describe(e sim.Event) string { return core.Describe(e) }

// CollectRarely prepares this process for many runs, one after the other. A garbage collection
// during a run is expensive, because the nodes, their disks and the history are all in use. So
// collections are rare until the process needs about WorkerHeapBytes of memory.
func CollectRarely() { core.CollectRarely() }

// Merge combines several reports into one. They must be of the same build and the same scenarios, and
// no seed may be in two of them. The result has the sum of their real times and of their virtual times.
// A merged report cannot be resumed.
func Merge(reports ...*Report) (*Report, error) { return core.Merge(reports...) }

// SelfCommand returns the command that starts this binary as a worker.
func SelfCommand() (*exec.Cmd, error) { return core.SelfCommand() }

// DefaultBudget is enough for a slow and busy machine. Usually a run takes well below a
// second and 300 MB.
func DefaultBudget() Budget { return core.DefaultBudget() }

// OpenTrace reads a trace file to its end, so that a truncated or damaged one is found
// before anything is run.
func OpenTrace(path string) (*Recorded, error) { return core.OpenTrace(path) }

// IsTrace reports whether a file begins like a trace file. The rest of the file may be damaged, and
// the file may be of another version.
func IsTrace(path string) bool { return core.IsTrace(path) }

// ParseReport reads and checks a report that Write wrote.
func ParseReport(b []byte) (*Report, error) { return core.ParseReport(b) }

// IsReport reports whether a file looks like the report of a sweep, of any version.
func IsReport(r io.Reader) bool { return core.IsReport(r) }

// MergeShards merges the reports of a sweep that was divided into shards. The parameter `of` is the
// number of shards. If the report of a shard is missing, the result is not complete, and says how
// many runs are missing.
func MergeShards(of uint64, reports ...*Report) (*Report, error) {
	return core.MergeShards(of, reports...)
}

// SignatureOf returns the signature of a violation: its oracle, and the first line of its
// message with # for each number. Numbers, such as nodes, offsets and times, differ from run
// to run.
func SignatureOf(v Violation) Signature { return core.SignatureOf(v) }

// Build identifies the running binary by a digest of its file.
func Build() (string, error) { return core.Build() }

// TargetColumns returns the titles of the columns of Target.Cells.
func TargetColumns() []string { return core.TargetColumns() }

// WriteText writes the full text of a run to a file.
func WriteText(path string, s cluster.Schedule, o *Outcome) error { return core.WriteText(path, s, o) }

// Text describes a run for people: the cluster, the violations, the timeline, the counts and
// the verdicts of the oracles. The last line is the result of the run. If `all` is false, long
// violations and parts of the timeline are left out.
func Text(w io.Writer, s cluster.Schedule, o *Outcome, all bool) error {
	return core.Text(w, s, o, all)
}

// VerdictLine returns the result of a run in one line.
func VerdictLine(o *Outcome) string { return core.VerdictLine(o) }

// Brief shortens the long quoted values in a message.
func Brief(message string) string { return core.Brief(message) }

// OpsText returns the number of operations by outcome, in words.
func OpsText(o Ops) string { return core.OpsText(o) }

// QuantilesText returns a metric in words. q is nil if it has no samples.
func QuantilesText(q *Quantiles) string { return core.QuantilesText(q) }

// DistributionText is like QuantilesText and also names the run with the longest time.
func DistributionText(d *Distribution) string { return core.DistributionText(d) }

// Counts returns a text such as "crash 3, partition 2".
func Counts[N int | uint64](m map[string]N) string { return core.Counts(m) }

// Clip shortens a text to the given number of characters. It adds dots if it has removed something.
func Clip(text string, characters int) string { return core.Clip(text, characters) }
