package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"regexp"
	"runtime"
	"time"

	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

// benchmark is a set of systems that have a page and a score together.
type benchmark struct {
	page   string
	budget time.Duration // the processor time within which a bug must be found
}

var (
	goPrograms     = benchmark{page: home + "/README.md", budget: 30 * time.Minute}
	otherLanguages = benchmark{page: home + "/other-languages.md", budget: 15 * time.Minute}
	oneFault       = benchmark{page: home + "/one-fault.md", budget: 2 * time.Minute}
)

// result is what was measured for a bug.
type result struct {
	Criteria string `json:"criteria"` // see bug.criteria
	Date     string `json:"date"`
	Machine  string `json:"machine"`

	Search  effort   `json:"search"`
	Shrunk  bool     `json:"shrunk,omitempty"`
	Control *control `json:"control,omitempty"`
}

// control is what the fixed release has done.
type control struct {
	Replayed bool   `json:"scheduleShowsBug"`
	Search   effort `json:"search"`
}

var processorName = regexp.MustCompile(`model name\s*: (.*)`)

func newResult(b *bug, e effort) *result {
	processor := runtime.GOARCH
	info, _ := os.ReadFile("/proc/cpuinfo") // without it, the architecture must do
	if m := processorName.FindSubmatch(info); m != nil {
		processor = string(m[1])
	}
	return &result{Criteria: b.criteria(), Date: time.Now().UTC().Format(time.DateOnly), Machine: processor + ", " + runtime.Version(), Search: e}
}

// plus adds a saved miss to a sweep of later seeds. Otherwise one could try ranges until one of them begins with a find.
func (r *result) plus(e effort) effort {
	if r == nil {
		return e
	}
	latest := r.Search
	if latest.Found || e.First < latest.First+latest.Seeds {
		return e
	}
	return effort{First: latest.First, Seeds: latest.Seeds + e.Seeds, ProcessorMs: latest.ProcessorMs + e.ProcessorMs, Found: e.Found}
}

// standing is how far a bug has got. Only counted bugs are in the score.
type standing int

const (
	unmeasured  standing = iota
	givenUp              // not found, in less than the full budget
	lost                 // not found within the full budget, or also found in the fixed release
	unconfirmed          // found, but not shrunk or without a control
	counted
)

// judge returns how far a bug has got, and why. The result is nil if nothing was measured.
func (r *result) judge(b *bug) (standing, string) {
	budget := b.system.benchmark().budget
	switch {
	case r == nil:
		return unmeasured, "not measured"
	case !r.Search.Found && r.Search.time() < budget:
		return givenUp, "not found in a short sweep"
	case !r.Search.Found:
		return lost, "not found"
	case r.Search.time() > budget:
		return lost, "found too late"
	case r.Control != nil && (r.Control.Replayed || r.Control.Search.Found):
		return lost, "the fixed release fails in the same way"
	case !r.Shrunk:
		return unconfirmed, "found, but not shrunk"
	case r.Control == nil && b.Fixed != "":
		return unconfirmed, "found, but without a control"
	default:
		return counted, "found"
	}
}

func (r *result) verdict(b *bug) string {
	s, why := r.judge(b)
	if s == counted {
		return "counts, found after " + r.Search.String()
	}
	return "does not count: " + why
}

// results reads the results of a system, by the ids of its bugs.
func (s *system) results() (map[string]*result, error) {
	all := map[string]*result{}
	text, err := os.ReadFile(s.path("results.json"))
	if errors.Is(err, fs.ErrNotExist) {
		return all, nil
	} else if err == nil {
		err = json.Unmarshal(text, &all)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", s.path("results.json"), err)
	}
	return all, nil
}

// result returns the saved result. It is nil if there is none for today's releases and patterns.
func (b *bug) result() (*result, error) {
	all, err := b.system.results()
	if r := all[b.ID]; r != nil && r.Criteria == b.criteria() {
		return r, nil
	}
	return nil, err
}

// save reads the file again, because another command may have measured other bugs meanwhile.
func (b *bug) save(r *result) error {
	all, err := b.system.results()
	if err != nil {
		return err
	}
	all[b.ID] = r
	text, err := json.MarshalIndent(all, "", "  ")
	if err != nil {
		return err
	}
	return sweep.WriteBytes(b.system.path("results.json"), append(text, '\n'))
}
