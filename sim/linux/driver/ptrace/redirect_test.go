//go:build linux && amd64

package ptrace

import (
	"slices"
	"strings"
	"testing"
)

func TestOnlyWholeNopsInReachAreUsed(t *testing.T) {
	const call, long, short, move = "\x0f\x05", "\x0f\x1f\x80\x00\x00\x00\x00", "\x0f\x1f\x44\x00\x00", "\x48\xb8"
	for name, c := range map[string]struct {
		before, after string
		want          []int
	}{
		"both sides":         {before: long + call, after: short + long, want: []int{5, -9}},
		"nop in a constant":  {before: call, after: move + long + "\x00"},
		"call in a constant": {before: long + move + "123456" + call, after: long},
		"just in reach":      {before: call, after: strings.Repeat("\x90", 125) + long, want: []int{125}},
		"out of reach":       {before: call, after: strings.Repeat("\x90", 126) + long},
		"after a vector":     {before: call, after: "\xc5\xf8\x77" + long},
	} {
		var got []int
		for _, n := range findNops([]byte(c.before+c.after), len(c.before)) {
			got = append(got, n.distance)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
