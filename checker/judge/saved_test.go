package judge

import "testing"

func TestChangeOf(t *testing.T) {
	type part struct{ epoch int }
	type state struct {
		list   []part
		one    *part
		byName map[string]int
	}
	for _, c := range []struct {
		was, is state
		want    string
	}{
		{state{list: []part{}, byName: map[string]int{}}, state{}, ""},
		{state{one: &part{1}, byName: map[string]int{"a": 1, "b": 2}}, state{one: &part{1}, byName: map[string]int{"b": 2, "a": 1}}, ""},
		{state{list: []part{{1}, {2}}}, state{list: []part{{1}, {0}}}, "s.list[1].epoch is 0 instead of 2"},
		{state{list: []part{{1}}}, state{}, "s.list has 0 elements instead of 1"},
		{state{one: &part{}}, state{}, "s.one exists in only one of them"},
		{state{byName: map[string]int{"a": 1}}, state{byName: map[string]int{"a": 2}}, "s.byName is map[a:2] instead of map[a:1]"},
	} {
		if got := changeOf("s", &c.was, &c.is); got != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}
