package main

import (
	"encoding/xml"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

// thousandASecond is the rate in MB/s at which a record is planned in each millisecond.
const thousandASecond = 1.024

func arriveAll(t *testing.T, table *timetable, at func(number int) time.Duration) {
	t.Helper()
	for number := range table.delays {
		if err := table.arrive(uint64(number), at(number)); err != nil {
			t.Fatal(err)
		}
	}
}

func TestPercentilesLeaveOutTheLeadIn(t *testing.T) {
	table := newTimetable(thousandASecond, 10*time.Second)
	arriveAll(t, table, func(number int) time.Duration {
		if table.planned(number) < leadIn {
			return time.Hour
		}
		return table.planned(number) + time.Duration(13_000-number)*time.Millisecond // from 10,000 ms down to 1 ms
	})
	got := table.percentiles()
	want := map[string]float64{"p50": 5000, "p99": 9900, "p99.9": 9990, "p99.99": 9999, "max": 10_000}
	for name, ms := range want {
		if got[name] != ms {
			t.Errorf("%s is %v, want %v", name, got[name], ms)
		}
	}
}

func TestAStallCountsForEveryRecordThatWasPlannedInIt(t *testing.T) {
	const from, until = leadIn + 1800*time.Millisecond, leadIn + 2300*time.Millisecond
	table := newTimetable(thousandASecond, 4*time.Second)
	arriveAll(t, table, func(number int) time.Duration {
		sent := table.planned(number)
		if sent >= from && sent < until {
			sent = until
		}
		return sent + 2*time.Millisecond
	})
	want := []int64{2, 502, 302, 2}
	if got := table.longest(); !slices.Equal(got, want) {
		t.Errorf("the longest delays are %v, want %v", got, want)
	}
	if got := table.percentiles(); got["p50"] != 2 || got["p99"] != 462 {
		t.Errorf("the percentiles are %v", got)
	}
}

func TestEachRecordArrivesOnce(t *testing.T) {
	table := newTimetable(thousandASecond, time.Second)
	if err := table.arrive(0, 0); err != nil {
		t.Fatal(err)
	}
	if table.arrive(0, time.Second) == nil {
		t.Error("a record has arrived twice")
	}
	if table.arrive(4000, time.Second) == nil {
		t.Error("a record has arrived that was not planned")
	}
	if table.missing != 3999 {
		t.Errorf("%d records are missing, want 3999", table.missing)
	}
}

// savedRuns returns the newest series of a file that two calls of the program have written.
func savedRuns(t *testing.T) []series {
	t.Helper()
	file := filepath.Join(t.TempDir(), "results.jsonl")
	add := func(call int64, row, system string, ms float64, failure string) {
		h, err := openHistory(file)
		if err != nil {
			t.Fatal(err)
		}
		r := runResult{
			Began: time.Unix(call, 0), Row: row, Rate: 20, Partitions: 16, System: system, Seconds: 60,
			Delays: map[string]float64{}, Written: 3, Failure: failure,
		}
		for i, level := range levels {
			r.Delays[levelName(level)] = ms * float64(i+1)
		}
		if err := h.add(r); err != nil {
			t.Fatal(err)
		}
	}
	add(1, "return", "Kafka", 1, "a node is missing")
	add(1, "steady", "Kafka", 9, "")
	add(1, "steady", "Lockstep", 100, "")
	add(1, "steady", "Kafka", 2, "")
	add(1, "steady", "Kafka", 3, "")
	add(2, "steady", "Lockstep", 0.1, "a record is missing")
	add(2, "steady", "Lockstep", 1.5, "")
	h, err := openHistory(file)
	if err != nil {
		t.Fatal(err)
	}
	return h.newest()
}

func TestTableHasTheMediansOfTheNewestRuns(t *testing.T) {
	const want = `| steady, 20 MB/s, 16 partitions | Lockstep | 1.5 | 9.0 | 14 | 20 | 3.0 | 1 of 60 s, and 1 failed |
|  | Kafka | 3.0 | 18 | 27 | 39 | 3.0 | 3 of 60 s |
| return, 20 MB/s, 16 partitions | Kafka |  |  |  |  |  | 0 of 60 s, and 1 failed |
`
	if _, got, _ := strings.Cut(table(savedRuns(t)), "--:|---|\n"); got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}

func TestPlotHasALineForEachSeriesThatHasPassed(t *testing.T) {
	var image struct {
		Panels []struct {
			Lines []struct{} `xml:"polyline"`
		} `xml:"g"`
	}
	if err := xml.Unmarshal([]byte(plot(savedRuns(t))), &image); err != nil {
		t.Fatal(err)
	}
	if len(image.Panels) != 1 || len(image.Panels[0].Lines) != 2 {
		t.Errorf("the plot has %+v, want one panel with two lines", image.Panels)
	}
}
