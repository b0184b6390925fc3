package main

import (
	"testing"
	"time"
)

func TestThePageHasTheSavedResults(t *testing.T) {
	t.Chdir("../..")
	for _, m := range []benchmark{goPrograms, otherLanguages, oneFault} {
		if saved, fresh, err := m.pages(); err != nil {
			t.Fatal(err)
		} else if saved != fresh {
			t.Errorf("%s is outdated; run: go run ./test/realbugs page", m.page)
		}
	}
}

func TestOnlyConfirmedBugsCount(t *testing.T) {
	after := func(d time.Duration, found bool) effort { return effort{ProcessorMs: d.Milliseconds(), Found: found} }
	soon, clean := after(time.Second, true), &control{Search: after(time.Minute, false)}
	for name, c := range map[string]struct {
		result *result
		fixed  string
		want   standing
	}{
		"nothing":         {nil, "v1.0.0", unmeasured},
		"short sweep":     {&result{Search: after(29*time.Minute, false)}, "", givenUp},
		"full sweep":      {&result{Search: after(30*time.Minute, false)}, "", lost},
		"late":            {&result{Search: after(31*time.Minute, true), Shrunk: true}, "", lost},
		"not shrunk":      {&result{Search: soon, Control: clean}, "v1.0.0", unconfirmed},
		"no control":      {&result{Search: soon, Shrunk: true}, "v1.0.0", unconfirmed},
		"control replays": {&result{Search: soon, Shrunk: true, Control: &control{Replayed: true}}, "v1.0.0", lost},
		"control finds":   {&result{Search: soon, Shrunk: true, Control: &control{Search: soon}}, "v1.0.0", lost},
		"open":            {&result{Search: soon, Shrunk: true}, "", counted},
		"fixed":           {&result{Search: soon, Shrunk: true, Control: clean}, "v1.0.0", counted},
	} {
		if got, why := c.result.judge(&bug{Fixed: c.fixed, system: &system{}}); got != c.want {
			t.Errorf("%s: %s", name, why)
		}
	}
	late := &result{Search: after(16*time.Minute, true), Shrunk: true}
	if got, why := late.judge(&bug{system: &system{Install: "db"}}); got != lost {
		t.Errorf("in another language, after 16 minutes: %s", why)
	}
}

func TestAMissIsSlowerThanAnyFind(t *testing.T) {
	miss, slow, fast := effort{ProcessorMs: 60}, effort{ProcessorMs: 61, Found: true}, effort{ProcessorMs: 1, Found: true}
	if got := median([]effort{miss, slow, fast}); got != slow {
		t.Errorf("of three: %+v", got)
	}
	if got := median([]effort{miss, fast}); got != miss {
		t.Errorf("of two: %+v", got)
	}
}

func TestEarlierMissesCount(t *testing.T) {
	miss, find := &result{Search: effort{1, 100, 60_000, false}}, effort{2001, 2, 400, true}
	if got, want := miss.plus(find), (effort{1, 102, 60_400, true}); got != want {
		t.Errorf("after a miss: got %+v, want %+v", got, want)
	}
	if again := (effort{1, 200, 120_000, true}); miss.plus(again) != again {
		t.Error("seeds that have run twice count twice")
	}
	if found := (&result{Search: effort{1, 5, 900, true}}); found.plus(find) != find || (*result)(nil).plus(find) != find {
		t.Error("something is added although nothing was missed")
	}
}
