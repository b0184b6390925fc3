package main

import (
	"fmt"
	"math"
	"slices"
	"time"
)

// leadIn is the beginning of a run, in which the clients connect. Its records are not counted.
const leadIn = 3 * time.Second

const notArrived time.Duration = -1

// timetable says when each record of a run is planned, and keeps its delay. A delay counts from the planned time, so a
// stall that holds up the producer shows in every record that should have been sent meanwhile. All times are relative
// to the start of the run.
type timetable struct {
	perSecond int
	delays    []time.Duration // by the number of the record
	missing   int
}

// newTimetable plans the records for leadIn and then for length, at a rate in MB/s.
func newTimetable(rate float64, length time.Duration) *timetable {
	perSecond := int(math.Round(rate * 1e6 / recordBytes))
	records := int(float64(perSecond) * (leadIn + length).Seconds())
	return &timetable{
		perSecond: perSecond,
		delays:    slices.Repeat([]time.Duration{notArrived}, records),
		missing:   records,
	}
}

func (t *timetable) planned(number int) time.Duration {
	return time.Duration(number) * time.Second / time.Duration(t.perSecond)
}

// arrive notes that the consumer has got a record.
func (t *timetable) arrive(number uint64, at time.Duration) error {
	if number >= uint64(len(t.delays)) {
		return fmt.Errorf("record %d has arrived, but was never sent", number)
	}
	if t.delays[number] != notArrived {
		return fmt.Errorf("record %d has arrived twice", number)
	}
	t.delays[number] = at - t.planned(int(number))
	t.missing--
	return nil
}

// counted returns the delays of the records after leadIn.
func (t *timetable) counted() []time.Duration {
	return t.delays[t.perSecond*int(leadIn/time.Second):]
}

// levels are the percentiles that are kept of a run.
var levels = []float64{50, 75, 90, 95, 98, 99, 99.5, 99.8, 99.9, 99.95, 99.98, 99.99, 100}

func levelName(level float64) string {
	if level == 100 {
		return "max"
	}
	return fmt.Sprint("p", level)
}

// percentiles returns the delay in ms for the name of each level, by the nearest-rank method.
func (t *timetable) percentiles() map[string]float64 {
	sorted := slices.Clone(t.counted())
	slices.Sort(sorted)
	all := map[string]float64{}
	for _, level := range levels {
		ppm := int64(math.Round(level * 1e4)) // with floats, a rank that is whole could be rounded up
		rank := (ppm*int64(len(sorted)) + 1e6 - 1) / 1e6
		all[levelName(level)] = milliseconds(sorted[rank-1])
	}
	return all
}

// longest returns, for each second after leadIn, the longest delay in ms of the records that were planned in it.
func (t *timetable) longest() (all []int64) {
	for second := range slices.Chunk(t.counted(), t.perSecond) {
		all = append(all, slices.Max(second).Round(time.Millisecond).Milliseconds())
	}
	return all
}

func milliseconds(d time.Duration) float64 { return float64(d.Microseconds()) / 1e3 }
