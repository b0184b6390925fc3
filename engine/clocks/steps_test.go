package clocks

import (
	"testing"
	"time"
)

const (
	day   = 24 * hour
	today = 20_000 * day // the offset of a right clock
)

// restart saves the steps at `now`, and resumes them in a process whose monotonic clock begins at 0. The wall clock
// has advanced by `gap` meanwhile. It returns that clock's offset.
func restart(t *testing.T, s *stepLog, now, gap time.Duration) (wall time.Duration) {
	t.Helper()
	wall = s.wall + now + gap
	resumed, ok := resumeStepLog(s.Save(nil, s.wall, now), wall, 0)
	if !ok {
		t.Fatal("what was saved is malformed")
	}
	*s = resumed
	return wall
}

func TestAStepCountsAfterADay(t *testing.T) {
	s := newStepLog(0)
	for _, one := range []struct {
		what            string
		now, wall, step time.Duration
	}{
		{"a small movement", 1, time.Second, 0},
		{"an hour ahead", 2, hour + time.Second, hour},
		{"another hour", hour, 2*hour + time.Second, 2 * hour},
		{"the first step counts", day + 2, 2*hour + time.Second, hour},
		{"the second one counts", day + hour, 2*hour + time.Second, 0},
		{"set back", 2 * day, time.Second, -2 * hour},
		{"half corrected", 2*day + 1, hour + time.Second, -hour},
		{"corrected too much", 2*day + 2, 3*hour + time.Second, hour},
		{"corrected", 2*day + 3, 2*hour + time.Second, 0},
	} {
		if got := s.Read(one.wall, one.now); got != (Clock{Wall: one.wall, Step: one.step}) {
			t.Errorf("%s: %+v, want a step of %v", one.what, got, one.step)
		}
	}
}

func TestAGapOfARestartIsAStepUnlessItIsShort(t *testing.T) {
	for gap, want := range map[time.Duration]time.Duration{
		-hour: -hour, -time.Second: 0, restartLimit: 0, restartLimit + 1: restartLimit + 1, 400 * day: 400 * day,
	} {
		s := newStepLog(today)
		wall := restart(t, &s, hour, gap)
		if got := s.Read(wall, 0).Step; got != want {
			t.Errorf("after a gap of %v, the step is %v", gap, got)
		}
	}
}

// TestTheDayPassesInShortRuns restarts a node after each run. The shortest runs end before they save anything new.
func TestTheDayPassesInShortRuns(t *testing.T) {
	for _, run := range []struct{ saved, gap time.Duration }{{hour, time.Second}, {0, 20 * time.Second}} {
		s := newStepLog(today)
		wall := restart(t, &s, 0, 7*day)
		for passed := time.Duration(0); passed < day+hour; passed += run.saved + run.gap {
			if got := s.Read(wall, 0).Step; (got == 7*day) != (passed < day) || (got == 0) != (passed >= day) {
				t.Fatalf("%+v: after %v, the step is %v", run, passed, got)
			}
			wall = restart(t, &s, run.saved, run.gap)
		}
	}
}

// TestFrequentStepsCountInTheEnd steps a clock more often than steps are remembered, like a machine that is suspended
// again and again.
func TestFrequentStepsCountInTheEnd(t *testing.T) {
	s := newStepLog(0)
	for i := range time.Duration(1000) {
		got := s.Read((i+1)*time.Minute, i*hour/2).Step
		if got < min(i+1, 48)*time.Minute || got > 2*48*time.Minute {
			t.Fatalf("after %d steps of a minute, one each half hour, %v do not count", i+1, got)
		}
	}
}

func TestOnlyAMajorityConfirmsAStep(t *testing.T) {
	for name, test := range map[string]struct {
		step, left time.Duration
		others     []Clock
		silent     int
	}{
		"alone":                {step: day, left: day},
		"one of two":           {step: day, left: day, others: steady(day)},
		"two of three":         {step: day, others: steady(day, day)},
		"two, part of the way": {step: day, left: day - hour, others: steady(hour, 2*day)},
		"one of three":         {step: day, left: day, others: steady(day), silent: 1},
		"two of five":          {step: day, left: day, others: steady(day, day), silent: 2},
		"all have stepped":     {step: day, left: day, others: []Clock{{day, day}, {day, day}}},
		"all, in old programs": {step: day, left: day, others: []Clock{Clock{day, day}.Beside(day), {day, 0}}},
		"back, two of three":   {step: -day, others: steady(-day, -day)},
		"all have gone back":   {step: -day, left: -day, others: []Clock{{-day, -day}, {-day, -day}}},
	} {
		var c Clocks
		c.Set(test.others, test.silent)
		s := newStepLog(0)
		s.Confirm(c.Read(s.Read(test.step, 1)))
		if got := s.Read(test.step, 2).Step; got != test.left {
			t.Errorf("%s: the step is %v, want %v", name, got, test.left)
		}
	}
}

func TestATruncatedSaveIsRefused(t *testing.T) {
	s := newStepLog(0)
	saved := s.Save(nil, today, 1)
	for cut := range saved {
		if _, ok := resumeStepLog(saved[:cut], today, 0); ok {
			t.Errorf("%d of %d bytes are accepted", cut, len(saved))
		}
	}
}
