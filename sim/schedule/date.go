package schedule

import (
	"fmt"
	"strings"
	"time"
)

// The years in which a run can begin. They leave room for wrong clocks within the range of Unix time in nanoseconds.
const (
	firstYear = 1980
	lastYear  = 2200
)

// ParseDate reads a date that begins with the year, and may have a time and a zone. The defaults are midnight and UTC.
func ParseDate(text string) (time.Time, error) {
	plain := strings.NewReplacer("UTC", "Z", "GMT", "Z", "T", " ", "/", "-").Replace(strings.ToUpper(text))
	plain = strings.Join(strings.Fields(plain), " ")
	for _, clock := range []string{"", " 15:04", " 15:04:05"} {
		for _, zone := range []string{"", "Z07:00", " Z07:00", "Z0700", " Z0700", "Z07"} {
			date, err := time.Parse("2006-1-2"+clock+zone, plain)
			if err != nil || (clock == "" && zone != "") {
				continue
			}
			date = date.UTC()
			if date.Year() < firstYear || date.Year() > lastYear {
				return time.Time{}, fmt.Errorf("%q is not within the years %d to %d", text, firstYear, lastYear)
			}
			return date, nil
		}
	}
	return time.Time{}, fmt.Errorf("%q is no fixed date with the year first; write one such as 2030-12-31 or 2030-12-31T23:59:00Z", text)
}

func (s *Schedule) checkDate(c *fieldCheck) {
	if c.err != nil || s.Date == "" {
		return
	}
	if _, err := ParseDate(s.Date); err != nil {
		c.err = &fieldError{path: "date", problem: err.Error()}
	}
}
