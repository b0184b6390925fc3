package sweep

import (
	"fmt"
	"runtime"
	"slices"
	"time"

	"github.com/lockstep-log/lockstep/internal/shell"
	"github.com/lockstep-log/lockstep/internal/version"
)

// Origin describes how a report was made, so that somebody can repeat the sweep.
type Origin struct {
	// Began is when the sweep began, in UTC without fractions of a second. A merged report has the
	// earliest of these times.
	Began time.Time `json:"began"`
	// Commit is the git commit, which go build -buildvcs=true saves in the binary.
	Commit   string `json:"commit,omitempty"`
	Modified bool   `json:"modified,omitempty"` // whether the source tree differed from `Commit`
	Go       string `json:"go"`                 // version of Go, such as "go1.26.8"
	Platform string `json:"platform"`           // such as "linux/amd64"
	Cores    int    `json:"cores"`              // number of processor cores of the machine
	// Commands contains the command lines that made the report. There are several if the sweep had
	// several shards or was resumed.
	Commands []string `json:"commands"`
}

// Command returns the beginning of a shell command of the simulator, with the cluster file if there is one.
func Command(program, name, file string) string {
	if file != "" {
		name += " " + shell.Quote(file)
	}
	return program + " " + name
}

// originOf returns the origin of a report that this process makes. The parameter `command` is the
// command line of the process, or "".
func originOf(command string) Origin {
	o := Origin{
		Began: time.Now().UTC().Truncate(time.Second), Go: runtime.Version(),
		Platform: runtime.GOOS + "/" + runtime.GOARCH, Cores: runtime.NumCPU(),
	}
	if command != "" {
		o.Commands = []string{command}
	}
	o.Commit, o.Modified = version.Commit()
	return o
}

// and returns the Origin of a report that was merged from two reports. Both must be of the same
// build.
func (o Origin) and(p Origin) Origin {
	if o.Began.IsZero() {
		return p
	}
	if !p.Began.IsZero() && p.Began.Before(o.Began) {
		o.Began = p.Began
	}
	o.Cores = max(o.Cores, p.Cores)
	for _, command := range p.Commands {
		if !slices.Contains(o.Commands, command) {
			o.Commands = append(slices.Clone(o.Commands), command)
		}
	}
	return o
}

// version describes the commit for people.
func (o Origin) version() string {
	switch {
	case o.Commit == "":
		return "unknown: it was built without -buildvcs=true"
	case o.Modified:
		return fmt.Sprintf("%s, with changes", o.Commit)
	default:
		return o.Commit
	}
}
