package sweep

import "testing"

func TestTwoReasonsOfOneAssertionAreToldApart(t *testing.T) {
	const reused = "client-1 at stream.go:107: s1: s1-m7 got number 3, after 5 had been acknowledged"
	for said, alike := range map[string]bool{
		"client-2 at stream.go:107: s9: s9-m12 got number 1, after 40 had been acknowledged": true,
		"client-1 at stream.go:110: s1: s1-m7 got number 3, after 5 had been acknowledged":   false,
		"client-1 at stream.go:107: s1: s1-m7 got number 3, which s1-m2 has had":             false,
	} {
		if saysAlike(said, reused) != alike {
			t.Errorf("%q: alike is not %v", said, alike)
		}
	}
	for _, pair := range [][2]string{{"", ""}, {"db", "client"}, {`a: lost ["pear" "fig"]`, `b: lost ["plum"]`}, {`a: {"key":"x"}`, `a: {"key":"y"}`}} {
		if !saysAlike(pair[0], pair[1]) {
			t.Errorf("%q and %q differ only in values", pair[0], pair[1])
		}
	}
}
