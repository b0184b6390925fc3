package input

import (
	"fmt"
	"math/big"
	"regexp"
	"strings"
	"time"
)

// sizes has the number of bytes of each unit of a size. The units are in lower case here, but input
// may also have capital letters.
var sizes = map[string]int64{
	"": 1, "b": 1, "byte": 1, "bytes": 1,
	"kb": 1e3, "mb": 1e6, "gb": 1e9, "tb": 1e12,
	"kib": 1 << 10, "mib": 1 << 20, "gib": 1 << 30, "tib": 1 << 40,
	"ki": 1 << 10, "mi": 1 << 20, "gi": 1 << 30, "ti": 1 << 40,
}

// times maps each unit of a time to its duration.
var times = map[string]time.Duration{
	"ns": time.Nanosecond, "us": time.Microsecond, "µs": time.Microsecond, "μs": time.Microsecond,
	"ms": time.Millisecond, "s": time.Second, "m": time.Minute, "h": time.Hour,
	"d": 24 * time.Hour, "w": 7 * 24 * time.Hour,
	"sec": time.Second, "second": time.Second, "seconds": time.Second,
	"min": time.Minute, "minute": time.Minute, "minutes": time.Minute,
	"hour": time.Hour, "hours": time.Hour, "day": 24 * time.Hour, "days": 24 * time.Hour,
	"week": 7 * 24 * time.Hour, "weeks": 7 * 24 * time.Hour,
}

// amount matches a number with its unit.
var amount = regexp.MustCompile(`^([0-9][0-9_]*(?:\.[0-9]+)?|\.[0-9]+)[ \t\x{a0}]*(\pL*)[ \t\x{a0}]*`)

// product multiplies a decimal number by a unit without rounding. It reports false if the result is
// not a whole number or overflows.
func product(digits string, unit int64) (int64, bool) {
	r, ok := new(big.Rat).SetString(strings.ReplaceAll(digits, "_", ""))
	if !ok || !r.Mul(r, new(big.Rat).SetInt64(unit)).IsInt() || !r.Num().IsInt64() {
		return 0, false
	}
	return r.Num().Int64(), true
}

// Size parses a number of bytes: a whole number, or a number with a unit, such as 64MiB or 1.5 GB.
func Size(text string) (int64, error) {
	if n, err := whole(text); err == nil {
		if n.IsInt64() {
			return n.Int64(), nil
		}
		return 0, fmt.Errorf("%s is too large", text)
	}
	trimmed := strings.TrimSpace(text)
	m := amount.FindStringSubmatch(trimmed)
	if m == nil || len(m[0]) < len(trimmed) || len(text) > maxDigits {
		return 0, fmt.Errorf("%s is no size; write it as 64MiB, 1GB or a number of bytes", shown(text))
	}
	unit, known := sizes[strings.ToLower(m[2])]
	if !known && len(m[2]) == 1 && sizes[strings.ToLower(m[2])+"b"] > 0 {
		letter := strings.ToUpper(m[2])
		return 0, fmt.Errorf("%s could mean %s%siB or %s%sB; write one of these", shown(text), m[1], letter, m[1], letter)
	}
	if n, ok := product(m[1], unit); known && ok {
		return n, nil
	}
	return 0, fmt.Errorf("%s is no size that fits; write it as 64MiB, 1GB or a number of bytes", shown(text))
}

// Duration parses a time with units, such as 500ms, 12h30m or 7d. Only 0 needs no unit.
func Duration(text string) (time.Duration, error) {
	fault := func() (time.Duration, error) {
		return 0, fmt.Errorf("%s is no time; write it with a unit, as 500ms, 10s, 12h30m or 7d", shown(text))
	}
	rest := strings.TrimSpace(text)
	negative := strings.HasPrefix(rest, "-")
	if rest = strings.TrimLeft(rest, "+-"); len(rest)+1 < len(strings.TrimSpace(text)) || len(text) > maxDigits || rest == "" {
		return fault()
	}
	if strings.Trim(rest, "0") == "" {
		return 0, nil
	}
	var sum int64
	for rest != "" {
		m := amount.FindStringSubmatch(rest)
		if m == nil {
			return fault()
		}
		unit, known := times[m[2]]
		n, fits := product(m[1], int64(unit))
		if !known || !fits || sum+n < sum {
			return fault()
		}
		sum += n
		rest = rest[len(m[0]):]
	}
	if negative {
		sum = -sum
	}
	return time.Duration(sum), nil
}
