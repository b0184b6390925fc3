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
	lines := slices.Concat(entry("name", quote(f.Name)), entry("link", quote(f.Link)), entry("reason", quote(f.Reason)), f.entries())
	return "- " + strings.Join(lines, "\n  ") + "\n"
}

// entry returns a key with its values, or nothing if there are none.
func entry(key string, values ...string) []string {
	switch {
	case len(values) > 1:
		return []string{fmt.Sprintf("%s: [%s]", key, strings.Join(values, ", "))}
	case len(values) == 1 && values[0] != `""`:
		return []string{key + ": " + values[0]}
	default:
		return nil
	}
}

func (p *Pattern) entries() (all []string) {
	key := func(name string, values ...string) { all = append(all, entry(name, values...)...) }
	key("oracle", quote(p.Oracle))
	key("promise", p.Promise.yaml())
	key("message", each(p.Message, Text.yaml)...)
	key("function", p.Function.yaml())
	key("stack", each(p.Stack, Text.yaml)...)
	key("after", each(p.After, Text.yaml)...)
	key("faults", each(p.Faults, func(kinds []string) string { return strings.Join(kinds, "|") })...)
	key("without", p.Without...)
	if len(p.Settings) > 0 {
		key("settings", "{"+strings.Join(each(slices.Sorted(maps.Keys(p.Settings)), func(name string) string {
			return quote(name) + ": [" + strings.Join(each(p.Settings[name], quote), ", ") + "]"
		}), ", ")+"}")
	}
	key("files", each(p.Files, Text.yaml)...)
	key("places", each(p.Places, Text.yaml)...)
	key("log", each(p.Log, Text.yaml)...)
	key("timeline", each(p.Timeline, Text.yaml)...)
	if p.Within != 0 {
		key("within", p.Within.String())
	}
	key("unless", each(p.Unless, Text.yaml)...)
	key("except", each(p.Except, func(e Pattern) string { return "{" + strings.Join(e.entries(), ", ") + "}" })...)
	return all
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
