package clocks

import (
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"
)

const hour = time.Hour

// steady returns clocks that have made no steps.
func steady(walls ...time.Duration) (all []Clock) {
	for _, wall := range walls {
		all = append(all, Clock{Wall: wall})
	}
	return all
}

func TestTheTimeIsThatOfAMajority(t *testing.T) {
	for name, test := range map[string]struct {
		own    time.Duration
		others []time.Duration
		silent int
		want   Time
	}{
		"one node":                        {own: hour, want: Time{hour, hour, hour, true}},
		"two that agree":                  {others: []time.Duration{0}, want: Time{Known: true}},
		"two, this one ahead":             {own: hour, others: []time.Duration{0}, want: Time{hour, 0, hour, true}},
		"two, this one behind":            {own: -hour, others: []time.Duration{0}, want: Time{-hour, -hour, 0, true}},
		"three, this one ahead":           {own: hour, others: []time.Duration{0, 0}, want: Time{Known: true}},
		"three, this one behind":          {own: -hour, others: []time.Duration{0, 0}, want: Time{Known: true}},
		"three, another one ahead":        {others: []time.Duration{hour, 0}, want: Time{Known: true}},
		"three, two in two directions":    {own: hour, others: []time.Duration{0, -hour}, want: Time{Known: true}},
		"three, nobody heard":             {own: hour, silent: 2, want: Time{hour, hour, hour, false}},
		"three, one heard":                {own: hour, others: []time.Duration{0}, silent: 1, want: Time{hour, 0, hour, true}},
		"four, two against two":           {own: hour, others: []time.Duration{0, hour, 0}, want: Time{hour, 0, hour, true}},
		"four, three against one":         {own: hour, others: []time.Duration{0, 0, 0}, want: Time{Known: true}},
		"five, two ahead":                 {own: hour, others: []time.Duration{0, 0, hour, 0}, want: Time{Known: true}},
		"five, two ahead and one unheard": {own: hour, others: []time.Duration{hour, 0, 0}, silent: 1, want: Time{hour, 0, hour, true}},
		"five, two ahead, others unheard": {own: hour, others: []time.Duration{hour}, silent: 3, want: Time{hour, hour, hour, false}},
	} {
		t.Run(name, func(t *testing.T) {
			var c Clocks
			c.Set(steady(test.others...), test.silent)
			if got := c.Read(Clock{Wall: test.own}); got != test.want {
				t.Errorf("got %+v, want %+v", got, test.want)
			}
		})
	}
}

// TestTimeChangesNoMoreThanNecessary checks the estimated time (Time.Now) in a cluster of two nodes.
// It must change only when both clocks are ahead of it, or both are behind it.
func TestTimeChangesNoMoreThanNecessary(t *testing.T) {
	var c Clocks
	c.Set(steady(0), 0)
	for _, step := range []struct{ own, other, want time.Duration }{
		{0, 0, 0}, {hour, 0, 0}, {hour, hour / 2, hour / 2}, {hour, 0, hour / 2}, {0, 0, 0}, {0, -hour, 0}, {-hour / 2, -hour, -hour / 2},
	} {
		c.Set(steady(step.other), 0)
		if got := c.Read(Clock{Wall: step.own}).Now; got != step.want {
			t.Errorf("own clock %v, the other %v: the time is %v, want %v", step.own, step.other, got, step.want)
		}
	}
}

func TestOffsetIsFromMedianOfOthers(t *testing.T) {
	for name, test := range map[string]struct {
		own    time.Duration
		others []time.Duration
		want   time.Duration
	}{
		"one node":              {own: hour},
		"two":                   {own: hour, others: []time.Duration{0}, want: hour},
		"three, another is off": {own: 0, others: []time.Duration{hour, 1}, want: -1},
		"three, this one is":    {own: -hour, others: []time.Duration{0, 1}, want: -hour},
		"two against two":       {own: hour, others: []time.Duration{0, hour, 0}, want: hour},
	} {
		var c Clocks
		c.Set(steady(test.others...), 0)
		if got := c.Offset(test.own); got != test.want {
			t.Errorf("%s: got %v, want %v", name, got, test.want)
		}
	}
}

func TestAlone(t *testing.T) {
	for name, test := range map[string]struct {
		clock, own time.Duration
		others     []time.Duration
		silent     int
		want       bool
	}{
		"one node":                    {clock: hour, own: hour},
		"two that disagree":           {clock: hour, own: hour, others: []time.Duration{0}},
		"this one of three":           {clock: hour, own: hour, others: []time.Duration{0, time.Second}, want: true},
		"another one of three":        {clock: hour, others: []time.Duration{hour, 0}, want: true},
		"one of three that agree":     {clock: 0, others: []time.Duration{hour, 0}},
		"three that disagree":         {clock: hour, own: hour, others: []time.Duration{0, -hour}},
		"one of two of three":         {clock: hour, own: hour, others: []time.Duration{0}, silent: 1},
		"two against two":             {clock: hour, own: hour, others: []time.Duration{hour, 0, 0}},
		"three against two":           {clock: hour, own: hour, others: []time.Duration{hour, 0, 0, 0}, want: true},
		"three against one, one mute": {clock: hour, own: hour, others: []time.Duration{0, 0, 0}, silent: 1, want: true},
	} {
		t.Run(name, func(t *testing.T) {
			var c Clocks
			c.Set(steady(test.others...), test.silent)
			if got := c.Alone(test.clock, test.own, time.Minute); got != test.want {
				t.Errorf("got %t, want %t", got, test.want)
			}
		})
	}
}

// TestAMinorityDecidesNothing checks that wrong clocks do not decide the cluster's time as long as they
// are a minority. Earliest must be at most the largest of the right clocks, and Latest at least the
// smallest. Some clocks may be unknown.
func TestAMinorityDecidesNothing(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		n := rapid.IntRange(1, 9).Draw(t, "nodes")
		wrong := rapid.IntRange(0, (n-1)/2).Draw(t, "wrong")
		all := make([]time.Duration, n)
		for i := range all {
			spread := int64(time.Second)
			if i < wrong {
				spread = int64(100 * hour)
			}
			all[i] = time.Duration(rapid.Int64Range(-spread, spread).Draw(t, "clock"))
		}
		right := slices.Clone(all[wrong:])
		self := rapid.IntRange(0, n-1).Draw(t, "self")
		own := all[self]
		others := slices.Delete(slices.Clone(all), self, self+1)
		silent := 0
		others = slices.DeleteFunc(others, func(time.Duration) bool {
			mute := rapid.IntRange(0, 3).Draw(t, "mute") == 0
			if mute {
				silent++
			}
			return mute
		})
		var c Clocks
		c.Set(steady(others...), silent)
		got := c.Read(Clock{Wall: own})
		switch {
		case got.Earliest > got.Now || got.Now > got.Latest:
			t.Fatalf("out of order: %+v", got)
		case !got.Known:
		case got.Earliest > slices.Max(right):
			t.Fatalf("%+v is ahead of every right clock, up to %v", got, slices.Max(right))
		case got.Latest < slices.Min(right):
			t.Fatalf("%+v is behind every right clock, from %v", got, slices.Min(right))
		}
	})
}
