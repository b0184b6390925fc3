package input

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/dustin/go-humanize"
	"github.com/xhit/go-str2duration/v2"
)

// sizeWithUnit matches the sizes that humanize may parse. It would read 1,5GB as 15GB, and 1.5 as one byte.
var sizeWithUnit = regexp.MustCompile(`^([0-9]{0,30}\.?[0-9]{1,30})[\s\p{Zs}]*([a-zA-Z]+)$`)

// Size parses a number of bytes: a whole number, or a number with a unit, such as 64MiB or 1.5 GB. It drops a
// fraction of a byte.
func Size(text string) (int64, error) {
	if n, err := Int(text, 64); err == nil {
		return n, nil
	}
	m := sizeWithUnit.FindStringSubmatch(strings.TrimSpace(text))
	if m == nil {
		return 0, fmt.Errorf("%s is no size; write it as 64MiB, 1GB or a number of bytes", shown(text))
	}
	n, err := humanize.ParseBigBytes(m[1] + m[2]) // ParseBytes would make 8199999 bytes of 8.2MB
	if err != nil || !n.IsInt64() {
		return 0, fmt.Errorf("%s is no size that fits; write it as 64MiB, 1GB or a number of bytes", shown(text))
	}
	if unit := strings.ToUpper(m[2]); len(unit) == 1 && unit != "B" {
		return 0, fmt.Errorf("%s could mean %s%siB or %s%sB; write one of these", shown(text), m[1], unit, m[1], unit)
	}
	return n.Int64(), nil
}

// timeUnit matches a unit with the spaces around it. Pasted values often have no-break spaces.
var timeUnit = regexp.MustCompile(`[\s\p{Zs}]*\pL[\s\p{Zs}\pL]*`)

// shortUnits translates the words of the manual, as in "7 days" or "5 min", for str2duration.
var shortUnits = map[string]string{
	"sec": "s", "second": "s", "seconds": "s", "min": "m", "minute": "m", "minutes": "m",
	"hour": "h", "hours": "h", "day": "d", "days": "d", "week": "w", "weeks": "w",
}

// Duration parses a time with units, such as 500ms, 12h30m or 7d. Only 0 needs no unit.
func Duration(text string) (time.Duration, error) {
	short := timeUnit.ReplaceAllStringFunc(strings.TrimSpace(text), func(unit string) string {
		unit = strings.TrimSpace(unit)
		return cmp.Or(shortUnits[unit], unit)
	})
	d, err := str2duration.ParseDuration(short)
	if err != nil {
		return 0, fmt.Errorf("%s is no time; write it with a unit, as 500ms, 10s, 12h30m or 7d", shown(text))
	}
	return d, nil
}
