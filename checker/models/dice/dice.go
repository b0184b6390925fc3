// Package dice draws the random histories in the tests of the models, with the library rapid.
package dice

import (
	"flag"
	"testing"

	"pgregory.net/rapid"
)

// Check tests a property 2,000 times from a fixed seed, unless the flags -rapid.checks and -rapid.seed say otherwise.
func Check(t *testing.T, property func(Dice)) {
	t.Helper()
	defaults := map[string]string{"rapid.checks": "2000", "rapid.seed": "1"}
	flag.Visit(func(given *flag.Flag) { delete(defaults, given.Name) })
	for name, value := range defaults {
		if err := flag.Set(name, value); err != nil {
			t.Fatal(err)
		}
	}
	rapid.Check(t, func(t *rapid.T) { property(Dice{t}) })
}

// Dice draws small numbers about evenly, whereas rapid's integers prefer 0.
type Dice struct{ *rapid.T }

var coin = rapid.Bool()

// Below returns a number from 0 to n-1.
func (d Dice) Below(n int) (x int) {
	for limit := 1; limit < 2*n; limit *= 2 {
		if x *= 2; coin.Draw(d.T, "") {
			x++
		}
	}
	return x % n
}

// OneIn returns true once in n times. Shrinking makes it false.
func (d Dice) OneIn(n int) bool { return d.Below(n) == n-1 }
