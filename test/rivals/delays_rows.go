package main

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// load is what the producer sends. Rows with the same load share a warm-up.
type load struct {
	rate       float64 // MB/s
	partitions int
	keys       int // 0 if the records have no keys
	compacted  bool
}

// row is a load, and what else happens meanwhile.
type row struct {
	name string
	load
	retention bool
	work      work
}

// allRows are the rows in the order in which they are measured. The row return is last, because it leaves Apache Kafka
// with a node that is not warm.
var allRows = []row{
	{name: "steady", load: load{rate: 20, partitions: partitions}},
	{name: "retention", load: load{rate: 20, partitions: partitions}, retention: true, work: shrinking},
	{name: "heavy", load: load{rate: 50, partitions: partitions}},
	{name: "deletion", load: load{rate: 2, partitions: partitions}, work: deleting},
	{name: "backlog", load: load{rate: 2, partitions: partitions}, work: catchingUp},
	{name: "compaction", load: load{rate: 10, partitions: partitions, keys: 20_000, compacted: true}, work: shrinking},
	{name: "wide", load: load{rate: 5, partitions: 500, keys: 100_000}},
	{name: "return", load: load{rate: 20, partitions: partitions}, work: returning},
}

func allRowNames() string {
	var names []string
	for _, r := range allRows {
		names = append(names, r.name)
	}
	return strings.Join(names, ",")
}

// rowIndex returns the place of a row in allRows, or -1.
func rowIndex(name string) int {
	return slices.IndexFunc(allRows, func(r row) bool { return r.name == name })
}

// chosenRows checks the flags, and returns the rows that they describe.
func (o *delayOptions) chosenRows() (rows []row, err error) {
	if o.length < time.Second || o.backlog < 1 || (o.rate != 0 && o.rate < 0.01) || o.partitions < 0 || o.warmUp < 0 {
		return nil, errors.New("the least values are -length 1s, -backlog 1, -rate 0.01, -partitions 1 and -warm-up 0")
	}
	names := strings.Split(o.rows, ",")
	for _, name := range names {
		if rowIndex(name) < 0 {
			return nil, fmt.Errorf("there is no row %q; the rows are %s", name, allRowNames())
		}
	}
	for _, r := range allRows {
		if slices.Contains(names, r.name) {
			r.rate = cmp.Or(o.rate, r.rate)
			r.partitions = cmp.Or(o.partitions, r.partitions)
			rows = append(rows, r)
		}
	}
	return rows, nil
}

// settings returns the settings of the row's topic. Retention and compaction work only on closed segments, so each
// partition fills six segments in a run of the given length.
func (r row) settings(length time.Duration) map[string]string {
	if !r.retention && !r.compacted {
		return nil
	}
	const smallestSegment = 1 << 20 // Apache Kafka accepts no less
	each := (leadIn + length) / 6
	bytes := int(r.rate * 1e6 * each.Seconds() / float64(r.partitions))
	settings := map[string]string{"segment.bytes": strconv.Itoa(min(max(bytes, smallestSegment), 1<<30))}
	if bytes < smallestSegment {
		settings["segment.ms"] = strconv.FormatInt(each.Milliseconds(), 10)
	}
	if r.compacted {
		settings["cleanup.policy"] = "compact"
	} else {
		settings["retention.bytes"] = strconv.Itoa(bytes)
	}
	return settings
}
