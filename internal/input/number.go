package input

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
)

// Int parses a whole number in Go's notation that fits into a signed integer with the given number of bits.
func Int(text string, bits int) (int64, error) { return whole(text, bits, strconv.ParseInt) }

// Uint is like Int, for an unsigned integer.
func Uint(text string, bits int) (uint64, error) {
	if n, _ := Int(text, 64); n < 0 {
		return 0, fmt.Errorf("%d is negative", n)
	}
	return whole(strings.TrimPrefix(text, "+"), bits, strconv.ParseUint)
}

// whole parses a number with a function of strconv. It refuses a number such as 010, which may mean 8 or 10.
func whole[T int64 | uint64](text string, bits int, parse func(string, int, int) (T, error)) (T, error) {
	text = strings.TrimSpace(text)
	n, err := parse(text, 0, bits)
	decimal, notDecimal := parse(strings.ReplaceAll(text, "_", ""), 10, bits)
	switch {
	case notDecimal == nil && err == nil && n != decimal:
		return 0, fmt.Errorf("%s could also be meant as an octal number; leave the zeros at its beginning out", text)
	case notDecimal == nil:
		return decimal, nil
	case errors.Is(err, strconv.ErrRange): // n is then the limit
		return 0, fmt.Errorf("%s is too large; the limit here is %d", shortened(text), n)
	case err != nil:
		return 0, fmt.Errorf("%s is no whole number, such as 3 or 1000000", shown(text))
	}
	return n, nil
}

// shortened cuts a value that is too long for a message.
func shortened(text string) string {
	const most = 100
	if len(text) > most {
		return text[:most] + "..."
	}
	return text
}

// shown prepares a value for a message: it shortens and quotes the value.
func shown(text string) string { return strconv.Quote(shortened(text)) }
