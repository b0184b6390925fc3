package input

import (
	"fmt"
	"math/big"
	"regexp"
	"strconv"
	"strings"
)

// number matches numbers in the notations of Go and YAML, and in those of spreadsheets and scripts,
// such as 3.0 or 1e6. The function `whole` then refuses those that are not whole, such as 1.5.
var number = regexp.MustCompile(`^[+-]?(0[xX][0-9a-fA-F_]+|0[oO][0-7_]+|0[bB][01_]+|[0-9][0-9_]*(\.[0-9]*)?([eE][+-]?[0-9]{1,2})?)$`)

// maxDigits limits the length of a number, and so the time to parse it.
const maxDigits = 100

// whole parses a whole number of any size.
func whole(text string) (*big.Int, error) {
	text = strings.TrimSpace(text)
	if len(text) > maxDigits || !number.MatchString(text) {
		return nil, fmt.Errorf("%s is no whole number", shown(text))
	}
	digits := strings.TrimLeft(text, "+-")
	if len(digits) > 1 && digits[0] == '0' && strings.Trim(digits, "01234567") == "" {
		if octal, _ := new(big.Int).SetString(digits, 8); octal.Cmp(big.NewInt(8)) >= 0 {
			return nil, fmt.Errorf("%s could also be meant as an octal number; leave the zeros at its beginning out", text)
		}
	}
	if len(digits) > 1 && strings.ContainsAny(digits[1:2], "xXoObB") {
		if n, ok := new(big.Int).SetString(text, 0); ok {
			return n, nil
		}
		return nil, fmt.Errorf("%s is no whole number", text)
	}
	r, ok := new(big.Rat).SetString(strings.ReplaceAll(text, "_", ""))
	if !ok || !r.IsInt() {
		return nil, fmt.Errorf("%s is no whole number", text)
	}
	return r.Num(), nil
}

// shown prepares a value for a message: it shortens and quotes the value.
func shown(text string) string {
	if len(text) > maxDigits {
		text = text[:maxDigits] + "..."
	}
	return strconv.Quote(text)
}

// Int parses a whole number that fits into a signed integer with the given number of bits.
func Int(text string, bits int) (int64, error) {
	n, err := whole(text)
	if err != nil {
		return 0, err
	}
	limit := new(big.Int).Lsh(big.NewInt(1), uint(bits-1))
	if n.Cmp(limit) >= 0 || n.Cmp(new(big.Int).Neg(limit)) < 0 {
		return 0, fmt.Errorf("%s is too large; the largest number here is %v", text, limit.Sub(limit, big.NewInt(1)))
	}
	return n.Int64(), nil
}

// Uint parses a whole number that fits into an unsigned integer with the given number of bits.
func Uint(text string, bits int) (uint64, error) {
	n, err := whole(text)
	switch limit := new(big.Int).Lsh(big.NewInt(1), uint(bits)); {
	case err != nil:
		return 0, err
	case n.Sign() < 0:
		return 0, fmt.Errorf("%s is negative", text)
	case n.Cmp(limit) >= 0:
		return 0, fmt.Errorf("%s is too large; the largest number here is %v", text, limit.Sub(limit, big.NewInt(1)))
	}
	return n.Uint64(), nil
}
