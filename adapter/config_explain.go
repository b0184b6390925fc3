package adapter

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"unicode"
)

// specialAddress matches an unquoted address whose first character has another meaning in YAML:
// [::1]:9101 starts a list, and *:9101 is an alias.
var specialAddress = regexp.MustCompile(`(\w+):\s+([\[*&!%@|>][^\s,}"'#]*:[0-9]*\]?(?::[0-9]+)?)`)

// syntaxFixes lists common mistakes that make a line invalid YAML, each with a hint on how to
// correct it. In a hint, $1 and so on are the submatches of the pattern.
var syntaxFixes = []struct {
	line *regexp.Regexp
	hint string
}{
	{regexp.MustCompile(`^[\s-]*(\w+)\s*=\s*(\S*)`), "replace the equals sign with a colon and a space: $1: $2"},
	{regexp.MustCompile(`^[\s-]*(\w+)\s*：\s*(\S*)`), "the colon is not the ASCII character; write $1: $2"},
	{regexp.MustCompile(`^[\s-]*([a-zA-Z]\w*):([^\s:/\\]+)\s*$`), "add a space after the colon: $1: $2"},
	{regexp.MustCompile(`(\w+):\s+([\w.-]+):\s+([0-9]+)`), "remove the space in the address: $1: $2:$3"},
	{regexp.MustCompile(`(\w+):\s+([%@` + "`" + `]\S*)`), "put the value in quotes, because YAML values must not start with this character: $1: '$2'"},
	{regexp.MustCompile(`(\w+):\s+"([^"]*\\[^"\\abefnrtuUvx0 /][^"]*)"`), "a \\ in double quotes starts an escape sequence; use single quotes: $1: '$2'"},
}

// explain looks for common mistakes in the text of a file. If it finds one, it returns an error
// that says how to correct it. Otherwise it returns err.
func explain(text []byte, err error) error {
	number := 0
	for line := range strings.Lines(string(text)) {
		number++
		indent := line[:len(line)-len(strings.TrimLeftFunc(line, unicode.IsSpace))]
		if i := strings.IndexFunc(line, func(r rune) bool { return unicode.IsControl(r) && !unicode.IsSpace(r) }); i >= 0 {
			return fmt.Errorf("line %d contains the control character 0x%02X; remove it", number, line[i])
		}
		line, _, _ = strings.Cut(line, " #")
		m := specialAddress.FindStringSubmatch(line)
		switch {
		case strings.HasPrefix(strings.TrimSpace(line), "#"):
		case strings.Contains(indent, "\t"):
			return fmt.Errorf("line %d starts with a tab, which YAML does not allow; indent it with spaces", number)
		case strings.ContainsFunc(line, func(r rune) bool { return r > unicode.MaxASCII && unicode.IsSpace(r) }):
			return fmt.Errorf("line %d contains a no-break space, which often comes from text copied from a web page; replace it with a plain space", number)
		case m != nil:
			return fmt.Errorf("line %d: put the address in quotes, because %s has another meaning in YAML: %s: %q", number, m[2][:1], m[1], m[2])
		}
	}
	return err
}

// explainSyntax looks for common mistakes in a text that is not valid YAML. If it finds one, it returns
// an error that says how to correct it. Otherwise it returns err.
func explainSyntax(text []byte, err error) error {
	if better := explain(text, err); !errors.Is(better, err) {
		return better
	}
	number := 0
	for line := range strings.Lines(string(text)) {
		number++
		line, _, _ = strings.Cut(line, " #")
		if strings.HasPrefix(strings.TrimSpace(line), "#") {
			continue
		}
		for _, fix := range syntaxFixes {
			if m := fix.line.FindStringSubmatchIndex(line); m != nil {
				return fmt.Errorf("line %d: %s", number, fix.line.ExpandString(nil, fix.hint, line, m))
			}
		}
	}
	return err
}
