package sweep

import (
	"fmt"
	"strings"
)

// Size of the curve, in units of its SVG image.
const (
	curveWidth, curveHeight = 640, 280
	curveLeft, curveBottom  = 44, 28 // space for the labels of the axes
	curveTop, curveRight    = 12, 8
)

// curve is a diagram of a sweep. It shows how the number of reached behaviours (see Exploration)
// grows with the number of runs.
type curve struct {
	Width, Height int
	Path, Area    string // the line, and the surface below it, as SVG paths
	X, Y          []tick
	Left, Base    int // position of the axes
	Right         int
	Steps         [][2]uint64 // for each step of the curve, the number of runs and of behaviours
	Half, Most    uint64      // after how many runs half and nine tenths of the behaviours were reached
	Runs          uint64
	Newest        []Discovery // the behaviours that the sweep reached last, newest first
}

// tick is a label on an axis.
type tick struct {
	At   string
	Text string
}

// maxNewest is the largest number of elements of curve.Newest.
const maxNewest = 10

func newCurve(all []Discovery, runs uint64) *curve {
	c := &curve{
		Width: curveWidth, Height: curveHeight, Left: curveLeft, Base: curveHeight - curveBottom, Right: curveWidth - curveRight, Runs: runs,
	}
	for i, d := range all {
		if n := len(c.Steps); n > 0 && c.Steps[n-1][0] == d.Number {
			c.Steps[n-1][1]++
		} else {
			c.Steps = append(c.Steps, [2]uint64{d.Number, uint64(i + 1)})
		}
		if c.Half == 0 && 2*(i+1) >= len(all) {
			c.Half = d.Number
		}
		if c.Most == 0 && 10*(i+1) >= 9*len(all) {
			c.Most = d.Number
		}
	}
	for i := len(all) - 1; i >= max(len(all)-maxNewest, 0); i-- {
		c.Newest = append(c.Newest, all[i])
	}
	top := max(uint64(len(all)), 1)
	x := func(n uint64) string {
		return fmt.Sprintf("%.1f", curveLeft+float64(n)/float64(max(runs, 1))*(curveWidth-curveLeft-curveRight))
	}
	y := func(n uint64) string {
		return fmt.Sprintf("%.1f", float64(c.Base)-float64(n)/float64(top)*float64(c.Base-curveTop))
	}
	var line strings.Builder
	fmt.Fprintf(&line, "M%s %s", x(0), y(0))
	for _, s := range c.Steps {
		fmt.Fprintf(&line, "H%sV%s", x(s[0]), y(s[1]))
	}
	fmt.Fprintf(&line, "H%s", x(runs))
	c.Path = line.String()
	c.Area = c.Path + "V" + y(0) + "Z"
	for _, n := range ticks(runs) {
		c.X = append(c.X, tick{x(n), thousands(n)})
	}
	for _, n := range ticks(top) {
		c.Y = append(c.Y, tick{y(n), thousands(n)})
	}
	return c
}

// ticks returns at most six round numbers, from 0 up to a limit.
func ticks(limit uint64) []uint64 {
	step := uint64(1)
	for ten := uint64(1); limit/step > 5; ten *= 10 {
		for _, step = range []uint64{ten, 2 * ten, 5 * ten} {
			if limit/step <= 5 {
				break
			}
		}
	}
	var all []uint64
	for n := uint64(0); n <= limit; n += step {
		all = append(all, n)
	}
	return all
}
