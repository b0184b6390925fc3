package main

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"
)

// gap is the longest time in which a client made no progress.
type gap struct {
	length time.Duration
	open   bool // the client was still waiting at the end, so the gap may be of any length
}

// gaps has the results of a run, by names such as "java producer".
type gaps map[string]gap

var (
	gapLine         = regexp.MustCompile(`(?m)conductor: gap (\S+ \S+) (\S+) (ended|open)$`)
	passedWithFault = regexp.MustCompile(`(?ms)^ +faults +\S+ 1$.*^PASS `)
)

// parse finds the conductor's results in the log of a run.
func parse(log string) (gaps, error) {
	if !passedWithFault.MatchString(log) {
		return nil, errors.New("the run has not passed, or has not had exactly one fault")
	}
	found := gaps{}
	for _, line := range gapLine.FindAllStringSubmatch(log, -1) {
		length, err := time.ParseDuration(line[2])
		if err != nil {
			return nil, err
		}
		found[line[1]] = gap{length: length, open: line[3] == "open"}
	}
	for _, name := range measured() {
		if _, ok := found[name]; !ok {
			return nil, fmt.Errorf("the log has no gap of the %s", name)
		}
	}
	return found, nil
}

func (g gap) String() string {
	if g.open {
		return "no end"
	}
	return fmt.Sprintf("%.1f", g.length.Seconds())
}

func (all gaps) String() string {
	var parts []string
	for _, name := range measured() {
		if g, ok := all[name]; ok {
			parts = append(parts, name+" "+g.String())
		}
	}
	return strings.Join(parts, ", ")
}

// beyond returns the gaps that break the limits of a row. A gap without an end breaks any limit.
func (all gaps) beyond(r row) gaps {
	late := gaps{}
	for name, g := range all {
		if limit, limited := r.limit(name); limited && (g.open || g.length >= limit) {
			late[name] = g
		}
	}
	return late
}

// median returns the middle gap, or the longer of the two in the middle. One without an end is longer than all others.
func median(all []gap) gap {
	ended := slices.DeleteFunc(slices.Clone(all), func(g gap) bool { return g.open })
	slices.SortFunc(ended, func(a, b gap) int { return cmp.Compare(a.length, b.length) })
	if middle := len(all) / 2; middle < len(ended) {
		return ended[middle]
	}
	return gap{open: true}
}
