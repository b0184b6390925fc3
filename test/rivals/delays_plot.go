package main

import (
	"fmt"
	"html"
	"math"
	"slices"
	"strings"
)

// These are the sizes of the plot, in pixels. A panel includes its title and labels, and its grid does not.
const (
	panelColumns = 4
	panelWidth   = 230
	panelHeight  = 205
	gridLeft     = 54
	gridTop      = 40
	gridWidth    = 156
	gridHeight   = 135
	legendHeight = 30
)

// ink is the color of the text. The plot has no background, so all its colors must show on white and on black.
const ink = "#7d8590"

// strokes tell the systems apart, with and without colors.
var strokes = map[string]string{
	"Lockstep": `stroke="#2f81f7"`,
	otherBuild: `stroke="#2da44e" stroke-dasharray="2 3"`,
	"Kafka":    `stroke="#db6d28" stroke-dasharray="7 3"`,
}

// canvas is an SVG image whose panels have the same scales.
type canvas struct {
	strings.Builder
	low, high float64 // the grid goes from 10^low to 10^high ms
}

// plot draws the delays over the percentiles as SVG, with a panel for each row and a line for each system.
func plot(all []series) string {
	c := &canvas{high: 1}
	var titles []string
	panels := map[string][]series{}
	drawn := map[string]bool{}
	for _, s := range all {
		passed := s.passed()
		if len(passed) == 0 {
			continue
		}
		titles = append(titles, s[0].title())
		panels[s[0].title()] = append(panels[s[0].title()], passed)
		drawn[s[0].System] = true
		c.low = min(c.low, math.Floor(math.Log10(passed.delay("p50"))))
		c.high = max(c.high, math.Ceil(math.Log10(passed.delay("p99.99"))))
	}
	titles = slices.Compact(titles)
	height := legendHeight + (len(titles)+panelColumns-1)/panelColumns*panelHeight
	fmt.Fprintf(c, `<svg xmlns="http://www.w3.org/2000/svg" width="%d" height="%d" viewBox="0 0 %[1]d %[2]d"`+
		` font-family="sans-serif" font-size="12" fill="%s">`+"\n", panelColumns*panelWidth, height, ink)
	c.text(8, 18, "start", "Delay from the planned time to the consumer in ms, by percentile")
	x := 2.0*panelWidth + gridLeft
	for _, system := range systems {
		if drawn[system] {
			c.line(strokes[system], fmt.Sprintf("%v,14 %v,14", x, x+27))
			c.text(x+33, 18, "start", system)
			x += 130
		}
	}
	for i, title := range titles {
		fmt.Fprintf(c, `<g transform="translate(%d %d)">`+"\n",
			i%panelColumns*panelWidth+gridLeft, legendHeight+i/panelColumns*panelHeight+gridTop)
		c.panel(panels[title])
		c.WriteString("</g>\n")
	}
	c.WriteString("</svg>\n")
	return c.String()
}

// panel draws a row. The origin is the upper left corner of the grid.
func (c *canvas) panel(row []series) {
	name, load, _ := strings.Cut(row[0][0].title(), ", ")
	fmt.Fprintf(c, `<text y="-24" font-size="14" font-weight="bold">%s</text>`+"\n", html.EscapeString(name))
	c.text(0, -9, "start", load)
	const grid = `<path d="M%.1f %.1f%s%d" stroke="` + ink + `" stroke-opacity="0.35"/>` + "\n"
	for power := c.low; power <= c.high; power++ {
		ms := math.Pow(10, power)
		fmt.Fprintf(c, grid, 0.0, c.y(ms), "h", gridWidth)
		c.text(-5, c.y(ms)+4, "end", fmt.Sprint(ms))
	}
	for _, level := range []float64{50, 90, 99, 99.9, 99.99} {
		fmt.Fprintf(c, grid, c.x(level), 0.0, "v", gridHeight)
		c.text(c.x(level), gridHeight+16, "middle", fmt.Sprint(level))
	}
	for _, s := range row {
		var points []string
		for _, level := range levels[:len(levels)-1] { // the maximum has no place on this scale
			points = append(points, fmt.Sprintf("%.1f,%.1f", c.x(level), c.y(s.delay(levelName(level)))))
		}
		c.line(strokes[s[0].System], strings.Join(points, " "))
	}
}

// x gives each further nine of a percentile the same width.
func (*canvas) x(level float64) float64 {
	return gridWidth * math.Log(50/(100-level)) / math.Log(50/0.01)
}

func (c *canvas) y(ms float64) float64 {
	return gridHeight * (c.high - math.Log10(ms)) / (c.high - c.low)
}

func (c *canvas) text(x, y float64, anchor, text string) {
	fmt.Fprintf(c, `<text x="%.1f" y="%.1f" text-anchor="%s">%s</text>`+"\n", x, y, anchor, html.EscapeString(text))
}

func (c *canvas) line(stroke, points string) {
	fmt.Fprintf(c, `<polyline points="%s" fill="none" stroke-width="2" %s/>`+"\n", points, stroke)
}
