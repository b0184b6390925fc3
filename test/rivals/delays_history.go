package main

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/adapter/bench"
)

// runResult is one run, and one line in the file of results.
type runResult struct {
	Began      time.Time `json:"began"`   // when the program started; the same for runs that were measured together
	Counted    time.Time `json:"counted"` // when the measured time began
	Row        string    `json:"row"`
	Rate       float64   `json:"rateMBPerSecond"`
	Partitions int       `json:"partitions"`
	System     string    `json:"system"`
	Seconds    float64   `json:"seconds"`

	Delays  map[string]float64 `json:"delaysMs"`  // by levelName
	Longest []int64            `json:"longestMs"` // for each second
	Late    float64            `json:"senderLateMs"`
	Written float64            `json:"writtenPerByte"`
	Notes   []string           `json:"notes,omitempty"`
	Failure string             `json:"failure,omitempty"`
}

// title names the row with its load. A row that was measured with another load is another row.
func (r runResult) title() string {
	return fmt.Sprintf("%s, %v MB/s, %d partitions", r.Row, r.Rate, r.Partitions)
}

func (r runResult) String() string {
	var s strings.Builder
	fmt.Fprintf(&s, "%s, %s:", r.title(), r.System)
	for _, name := range shownLevels {
		fmt.Fprintf(&s, " %s %s,", name, rounded(r.Delays[name]))
	}
	fmt.Fprintf(&s, " sender late by up to %s ms; %.2f bytes written for each byte", rounded(r.Late), r.Written)
	fmt.Fprintf(&s, "\n  longest in each second from %s: %v", r.Counted.Format("15:04:05.000"), r.Longest)
	for _, note := range r.Notes {
		fmt.Fprintf(&s, "\n  %s", note)
	}
	return s.String()
}

// history has the runs of this and of earlier calls of the program, oldest first.
type history struct {
	file string // if empty, the runs are not saved
	runs []runResult
}

// openHistory reads the file. It creates one that is missing, so that a wrong path shows before the first run.
func openHistory(file string) (*history, error) {
	h := &history{file: file}
	if file == "" {
		return h, nil
	}
	if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o755), h.save(nil)); err != nil {
		return nil, err
	}
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	for lines := json.NewDecoder(bytes.NewReader(text)); lines.More(); {
		var r runResult
		if err := lines.Decode(&r); err != nil {
			return nil, fmt.Errorf("%s, run %d: %w", file, len(h.runs)+1, err)
		}
		h.runs = append(h.runs, r)
	}
	return h, nil
}

func (h *history) add(r runResult) error {
	h.runs = append(h.runs, r)
	line, err := json.Marshal(r)
	if err != nil || h.file == "" {
		return err
	}
	return h.save(append(line, '\n'))
}

func (h *history) save(line []byte) error {
	f, err := os.OpenFile(h.file, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	_, err = f.Write(line)
	return errors.Join(err, f.Close())
}

// series are the runs of one row and system that one call of the program has made. There is at least one.
type series []runResult

// systems are the names of the systems, in the order of the table.
var systems = []string{"Lockstep", otherBuild, "Kafka"}

// newest returns the newest series of each row and system, in the order of the table. It never mixes the runs of
// several calls, because they may have measured different builds.
func (h *history) newest() (all []series) {
	for _, r := range h.runs {
		i := slices.IndexFunc(all, func(s series) bool { return s[0].title() == r.title() && s[0].System == r.System })
		switch {
		case i < 0:
			all = append(all, series{r})
		case all[i][0].Began.Equal(r.Began):
			all[i] = append(all[i], r)
		default:
			all[i] = series{r}
		}
	}
	slices.SortFunc(all, func(a, b series) int {
		return cmp.Or(
			cmp.Compare(rowIndex(a[0].Row), rowIndex(b[0].Row)),
			cmp.Compare(a[0].Rate, b[0].Rate),
			cmp.Compare(a[0].Partitions, b[0].Partitions),
			cmp.Compare(slices.Index(systems, a[0].System), slices.Index(systems, b[0].System)))
	})
	return all
}

// passed returns the runs that have not failed. There may be none.
func (s series) passed() series {
	return slices.DeleteFunc(slices.Clone(s), func(r runResult) bool { return r.Failure != "" })
}

// median returns the median of a figure. Of an even number of runs, it takes the lower one.
func (s series) median(figure func(runResult) float64) float64 {
	var values []float64
	for _, r := range s {
		values = append(values, figure(r))
	}
	return bench.SpreadOf(values).Median
}

// delay returns the median of the delays at a level, in ms.
func (s series) delay(level string) float64 {
	return s.median(func(r runResult) float64 { return r.Delays[level] })
}
