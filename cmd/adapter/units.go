package main

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/internal/input"
)

// This file converts amounts as people write them: 64MiB, 7d, forever.

type unit struct {
	name string
	size int64
}

var byteUnits = []unit{
	{"KiB", 1 << 10},
	{"MiB", 1 << 20},
	{"GiB", 1 << 30},
	{"TiB", 1 << 40},
}

// parseMillis parses a duration with a unit, or a number of milliseconds, and returns
// milliseconds.
func parseMillis(text string) (int64, error) {
	if n, err := input.Int(text, 64); err == nil {
		return n, nil
	}
	d, err := input.Duration(text)
	if err == nil && d%time.Millisecond != 0 {
		err = fmt.Errorf("%s is not a whole number of milliseconds", text)
	}
	return d.Milliseconds(), err
}

// parseSetting parses KEY=VALUE.
func parseSetting(text string) (c metadata.Chosen, err error) {
	name, value, ok := strings.Cut(text, "=")
	if !ok {
		return c, usage{fmt.Errorf("--set %s: write KEY=VALUE, as in retention.ms=7d; the keys are %s", text, settingNames())}
	}
	if value, err = plainNumber(name, value); err != nil {
		return c, usage{fmt.Errorf("--set %s: %w", name, err)}
	}
	if c, err = metadata.Choose(name, value); err != nil {
		return c, usage{fmt.Errorf("--set: %w", err)} // err contains the name of the setting
	}
	return c, nil
}

// plainNumber converts an amount to Kafka's unit, which is bytes or milliseconds. It returns other
// values unchanged.
func plainNumber(name, value string) (string, error) {
	info := metadata.InfoOf(name)
	if info == nil || info.Type != metadata.Int && info.Type != metadata.Long {
		return value, nil
	}
	if value == "forever" {
		return strconv.FormatInt(metadata.Forever, 10), nil
	}
	parse := func(text string) (int64, error) { return input.Int(text, 64) }
	switch {
	case strings.HasSuffix(name, ".bytes"):
		parse = input.Size
	case strings.HasSuffix(name, ".ms"):
		parse = parseMillis
	}
	n, err := parse(value)
	return strconv.FormatInt(n, 10), err
}

// settingNames returns the settings that change something. The others only exist for programs that
// were written for Kafka.
func settingNames() string {
	var names []string
	for _, info := range metadata.Infos() {
		if info.HasEffect() {
			names = append(names, info.Name)
		}
	}
	return strings.Join(names, ", ")
}

// settingList returns the settings for a help text, one per line.
func settingList() string { return "  " + strings.ReplaceAll(settingNames(), ", ", "\n  ") }

// showSetting returns the value of a setting in a form that is easy to read, such as "7d" instead of
// Kafka's "604800000".
func showSetting(name, value string) string {
	n, err := strconv.ParseInt(value, 10, 64)
	switch {
	case err != nil:
		return value
	case n == metadata.Forever && strings.HasPrefix(name, "retention."):
		return "forever"
	case n < 0:
		return value
	case strings.HasSuffix(name, ".bytes"):
		return showBytes(n)
	case strings.HasSuffix(name, ".ms"):
		return showMillis(n)
	default:
		return value
	}
}

// showBytes formats a size with the largest unit in which it is a whole number.
func showBytes(n int64) string {
	for i := 3; i >= 0; i-- {
		if u := byteUnits[i]; n >= u.size && n%u.size == 0 {
			return strconv.FormatInt(n/u.size, 10) + " " + u.name
		}
	}
	return strconv.FormatInt(n, 10) + " B"
}

func showMillis(ms int64) string {
	const day = int64(24 * time.Hour / time.Millisecond)
	if ms >= day && ms%day == 0 {
		return strconv.FormatInt(ms/day, 10) + "d"
	}
	if ms > math.MaxInt64/int64(time.Millisecond) {
		return strconv.FormatInt(ms, 10) // longer than a time.Duration can be
	}
	text := (time.Duration(ms) * time.Millisecond).String()
	text = strings.TrimSuffix(text, "m0s") + map[bool]string{true: "m"}[strings.HasSuffix(text, "m0s")]
	return strings.TrimSuffix(text, "h0m") + map[bool]string{true: "h"}[strings.HasSuffix(text, "h0m")]
}
