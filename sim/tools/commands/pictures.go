package commands

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim/tools/page"
	"github.com/lockstep-log/lockstep/sim/tools/perfetto"
	"github.com/lockstep-log/lockstep/sim/tools/story"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

// pictureFlags has the names of the files for pictures of a run. If both are empty, no picture is
// made, and `sim run` does not collect the events that pictures need.
type pictureFlags struct {
	html     string
	perfetto string
}

func (f *pictureFlags) flags(flags *pflag.FlagSet) {
	flags.StringVar(&f.html, "html", "", "write a page that shows the run to this `FILE`")
	flags.StringVar(&f.perfetto, "perfetto", "", "write a trace for Perfetto or chrome://tracing to this `FILE`")
}

func (f *pictureFlags) wanted() bool { return f.html != "" || f.perfetto != "" }

// write writes the files. The page shows the parameter `text` at its top.
func (f *pictureFlags) write(s *story.Story, text string) error {
	if f.html != "" {
		p := &page.Page{Title: fmt.Sprintf("%s, seed %d", s.Scenario, s.Seed), Story: s, Text: text}
		if err := WritePage(f.html, p); err != nil {
			return err
		}
	}
	if f.perfetto != "" {
		if err := sweep.WriteFile(f.perfetto, func(w io.Writer) error { return perfetto.Write(w, s) }); err != nil {
			return BadInputf("--perfetto: %w", err)
		}
	}
	return nil
}

// WritePage writes a page to the file of --html, with pictures of the partitions that are not
// linearizable. At most mostPictures partitions get a picture.
func WritePage(file string, p *page.Page) error {
	var err error
	if p.Pictures, err = linearizability(p.Story); err != nil {
		return BadInputf("--html: %w", err)
	}
	if err := sweep.WriteFile(file, func(w io.Writer) error { return page.Write(w, p) }); err != nil {
		return BadInputf("--html: %w", err)
	}
	return nil
}

// mostPictures is the largest number of partitions that get a picture.
const mostPictures = 3

// linearizability returns pictures of partitions that are not linearizable, at most mostPictures.
// The library porcupine draws them. Each picture shows the first violation of its partition.
func linearizability(s *story.Story) ([]page.Picture, error) {
	h := &checker.History{Groups: s.Groups, Ops: s.Ops, Logs: s.Logs}
	var out []page.Picture
	all := s.ToExplain()
	for i := range all {
		v := &all[i]
		at := slices.IndexFunc(s.Ops, func(o checker.Op) bool { return slices.Contains(v.Ops(), o.Seq) })
		// If a violation was found with the user's own state machine, v.Ops() is empty. Then `at`
		// is -1, and there is nothing to draw.
		if v.Oracle != checker.Linearizability || at < 0 || len(out) == mostPictures {
			continue
		}
		title := fmt.Sprintf("Linearizability of %s/%d", s.Ops[at].Topic, s.Ops[at].Partition)
		if slices.ContainsFunc(out, func(p page.Picture) bool { return p.Title == title }) {
			continue
		}
		var b strings.Builder
		switch err := checker.VisualizeViolation(&b, h, v); {
		case errors.Is(err, checker.ErrNothingToDraw):
		case err != nil:
			return nil, err
		default:
			out = append(out, page.Picture{Title: title, HTML: b.String()})
		}
	}
	return out, nil
}
