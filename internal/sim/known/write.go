package known

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// YAML returns the failure as an element of the file of known failures.
func (f *Failure) YAML() string {
	var b strings.Builder
	fmt.Fprintf(&b, "- name: %s\n", quote(f.Name))
	key := func(name string, values ...string) {
		switch {
		case len(values) == 1 && values[0] != `""`:
			fmt.Fprintf(&b, "  %s: %s\n", name, values[0])
		case len(values) > 1:
			fmt.Fprintf(&b, "  %s: [%s]\n", name, strings.Join(values, ", "))
		}
	}
	key("link", quote(f.Link))
	key("reason", quote(f.Reason))
	key("oracle", quote(f.Oracle))
	key("promise", f.Promise.yaml())
	key("message", each(f.Message, Text.yaml)...)
	key("function", f.Function.yaml())
	key("stack", each(f.Stack, Text.yaml)...)
	key("after", each(f.After, Text.yaml)...)
	key("faults", each(f.Faults, func(kinds []string) string { return strings.Join(kinds, "|") })...)
	key("without", f.Without...)
	if len(f.Settings) > 0 {
		key("settings", "{"+strings.Join(each(slices.Sorted(maps.Keys(f.Settings)), func(name string) string {
			return quote(name) + ": [" + strings.Join(each(f.Settings[name], quote), ", ") + "]"
		}), ", ")+"}")
	}
	key("files", each(f.Files, Text.yaml)...)
	key("places", each(f.Places, Text.yaml)...)
	key("log", each(f.Log, Text.yaml)...)
	key("timeline", each(f.Timeline, Text.yaml)...)
	if f.Within != 0 {
		key("within", f.Within.String())
	}
	key("unless", each(f.Unless, Text.yaml)...)
	return b.String()
}

func each[T any](all []T, text func(T) string) (texts []string) {
	for _, one := range all {
		texts = append(texts, text(one))
	}
	return texts
}

func (t Text) yaml() string {
	if t.Regexp != "" {
		return "{regexp: " + quote(t.Regexp) + "}"
	}
	return quote(t.Words)
}

var plain = regexp.MustCompile(`^\w[\w./-]*$`)

// quote returns a text as a value of YAML, which understands the escapes of Go.
func quote(text string) string {
	if plain.MatchString(text) && !strings.EqualFold(text, "null") {
		return text
	}
	return strconv.Quote(text)
}
