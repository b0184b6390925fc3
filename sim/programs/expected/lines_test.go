package expected

import (
	"encoding/json"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"unicode/utf8"
)

func TestTheManualHasEachVerb(t *testing.T) {
	page, err := os.ReadFile("../../../docs/reference/lines.md")
	if err != nil {
		t.Fatal(err)
	}
	documented := []string{"version NUMBER"} // it is not in a table
	for _, row := range regexp.MustCompile("(?m)^\\| `([a-z-]+ [A-Z][^`]*)`").FindAllSubmatch(page, -1) {
		documented = append(documented, string(row[1]))
	}
	var known []string
	for name, v := range verbs {
		known = append(known, name+" "+v.usage)
	}
	slices.Sort(documented)
	slices.Sort(known)
	if !slices.Equal(documented, known) {
		t.Errorf("the manual has\n%q\nand the simulator\n%q", documented, known)
	}
}

// FuzzSplit checks that any word survives the quoting of Go and of JSON, and that no line makes split panic.
func FuzzSplit(f *testing.F) {
	for _, word := range []string{"", "a b", `"`, `\`, `a"b`, "\xff\x00\n", "caf\xe9 au lait", "</\u2028>", "😀", `"\ud83d\ude00\/"`, `"a"b`, `"\q"`} {
		f.Add(word)
	}
	f.Fuzz(func(t *testing.T, word string) {
		_, _ = split(word)
		forms := []string{strconv.Quote(word), strconv.QuoteToASCII(word)}
		if quoted, _ := json.Marshal(word); utf8.ValidString(word) {
			forms = append(forms, string(quoted))
		}
		if word != "" && word[0] != '"' && !strings.ContainsAny(word, blanks) {
			forms = append(forms, word)
		}
		if !strings.ContainsAny(word, "\"\\\n") { // as a shell quotes it
			forms = append(forms, `"`+word+`"`)
		}
		for _, form := range forms {
			if got, err := split("verb " + form + "\t" + form + "\r"); err != nil || !slices.Equal(got, []string{"verb", word, word}) {
				t.Errorf("%s gives %q, %v", form, got, err)
			}
		}
	})
}

func TestTheEscapesOfPython(t *testing.T) {
	if got, err := split(`"\ud83d\ude00\/"`); err != nil || !slices.Equal(got, []string{"😀/"}) {
		t.Errorf("%q, %v", got, err)
	}
}
