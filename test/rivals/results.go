package main

import (
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/lockstep-log/lockstep/adapter/bench"
)

// results has the measured values of all rounds by name. The names are in the order in which they got
// their first values.
type results struct {
	names  []string
	values map[string][]float64
}

// add stores a value of the current round, and shows it as progress.
func (r *results) add(name string, value float64) {
	if r.values == nil {
		r.values = map[string][]float64{}
	}
	if r.values[name] == nil {
		r.names = append(r.names, name)
	}
	r.values[name] = append(r.values[name], value)
	progress(name + ": " + short(value))
}

func progress(text string) {
	fmt.Fprintf(os.Stderr, "%s  %s\n", time.Now().Format(time.TimeOnly), text)
}

// addTimes stores the median and the 99th percentile of the given times.
func (r *results) addTimes(name string, times []time.Duration) {
	l := bench.LatencyOf(times)
	r.add(name+", p50, ms", l.P50/1e3)
	r.add(name+", p99, ms", l.P99/1e3)
}

// write prints the median, the smallest and the largest value of each measurement, and all values. The
// ratios between Lockstep and the other clusters follow.
func (r *results) write(to io.Writer) {
	w := tabwriter.NewWriter(to, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "MEASURED\tMEDIAN\tMIN\tMAX\tROUNDS")
	for _, name := range r.names {
		writeRow(w, name, r.values[name])
	}
	others := []string{"Kafka", syncedKafka}
	if slices.ContainsFunc(r.names, func(name string) bool { return strings.Contains(name, otherBuild) }) {
		others = append(others, otherBuild)
	}
	for _, other := range others {
		fmt.Fprintf(w, "\t\t\t\t\nLOCKSTEP / %s\tMEDIAN\tMIN\tMAX\tROUNDS\n", strings.ToUpper(other))
		for _, name := range r.names {
			if ratios := r.ratios(name, other); len(ratios) > 0 {
				writeRow(w, strings.Replace(name, ", Lockstep", "", 1), ratios)
			}
		}
	}
	_ = w.Flush()
}

// ratios divides each value of Lockstep by that of another cluster in the same round.
func (r *results) ratios(name, other string) (ratios []float64) {
	before, after, ok := strings.Cut(name, ", Lockstep")
	if !ok {
		return nil
	}
	ours, theirs := r.values[name], r.values[before+", "+other+after]
	for i := range min(len(ours), len(theirs)) {
		if theirs[i] > 0 {
			ratios = append(ratios, ours[i]/theirs[i])
		}
	}
	return ratios
}

func writeRow(w io.Writer, name string, values []float64) {
	var all []string
	for _, v := range values {
		all = append(all, short(v))
	}
	s := bench.SpreadOf(values)
	fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\n", name, short(s.Median), short(s.Min), short(s.Max), strings.Join(all, " "))
}

func short(v float64) string {
	if v >= 20 {
		return fmt.Sprintf("%.0f", v)
	}
	return fmt.Sprintf("%.2f", v)
}
