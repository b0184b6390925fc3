package clusterfile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/lockstep-log/lockstep/internal/input"
)

// reader walks through the nodes of a file. It keeps the first mistake. Its methods return zero values for what is
// wrong, so that callers need not check each step.
type reader struct {
	path   string
	err    error
	merges int             // how often << was followed
	used   map[string]bool // the settings that variables have named
	taken  int             // size of the values that were read
	budget budget
	real   environment
	swaps  *yaml.Node // where the file asks for swap-disks

	warnings []string
	lines    []string            // of the file, without the white space around them
	searched map[*yaml.Node]bool // for slips; aliases lead to a node many times
}

// mostMerges ends the walk through a mapping that includes itself.
const mostMerges = 1000

// fail notes a mistake in the line of n. After the file has been read, there are no lines any more, and n is nil.
func (r *reader) fail(n *yaml.Node, format string, args ...any) {
	switch {
	case r.err != nil:
	case n == nil:
		r.err = fmt.Errorf("%s: %w", r.path, fmt.Errorf(format, args...))
	default:
		r.err = fmt.Errorf("%s:%d: %w", r.path, n.Line, fmt.Errorf(format, args...))
	}
}

// lineOf returns a node that stands some lines below n, or nil if n is nil.
func lineOf(n *yaml.Node, below int) *yaml.Node {
	if n == nil {
		return nil
	}
	return &yaml.Node{Line: n.Line + below}
}

// slips has mistakes that make a line invalid YAML. In a remedy, $1 and so on are the submatches of the pattern.
var slips = []struct {
	line   *regexp.Regexp
	remedy string
}{
	{regexp.MustCompile(`^ *\t`), "YAML does not allow a tab here; indent the line with spaces"},
	{regexp.MustCompile(`^\s*[\x{a0}\x{202f}\x{3000}]|:[\x{a0}\x{202f}\x{3000}]`), "the line has a no-break space, perhaps from a web page; replace it with a plain space"},
	{regexp.MustCompile(`(?::\s+[\[{]|,)\s*(?:[\w-]+:\s+)?([^\s"',]*\$\{[\w.-]+\}[^\s"',\]}]*)`), `inside [ ] and { }, a value with a variable needs quotes: "$1"`},
	{regexp.MustCompile(`^\s*(\w+)\s*[=：]\s*(\S*)`), "write a colon and a space after the key: $1: $2"},
	{regexp.MustCompile(`^\s*([a-z]+):([^\s/]\S*)\s*$`), "write a space after the colon: $1: $2"},
}

// document returns the top node of a file.
func (r *reader) document(b []byte) (*yaml.Node, error) {
	b, err := input.Text(b)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", r.path, err)
	}
	for line := range strings.Lines(string(b)) {
		r.lines = append(r.lines, strings.TrimSpace(line))
	}
	var document, second yaml.Node
	d := yaml.NewDecoder(bytes.NewReader(b))
	if err = d.Decode(&document); errors.Is(err, io.EOF) || err == nil && len(document.Content) == 0 {
		return nil, fmt.Errorf("%s:1: the file is empty; %s", r.path, leastFile)
	} else if err != nil {
		return nil, r.syntax(b, err)
	}
	if err = d.Decode(&second); err == nil && len(second.Content) > 0 && !absent(second.Content[0]) {
		return nil, fmt.Errorf("%s:%d: a second document begins here; give each cluster a file of its own", r.path, second.Line)
	} else if err != nil && !errors.Is(err, io.EOF) {
		return nil, r.syntax(b, err)
	}
	return document.Content[0], nil
}

// syntax explains why a text is not YAML. The library often notices a mistake only in the next line.
func (r *reader) syntax(text []byte, err error) error {
	line, problem := 1, strings.Join(strings.Fields(err.Error()), " ")
	if e, ok := errors.AsType[*yaml.LoadError](err); ok {
		line, problem = max(e.Mark.Line, 1), e.Message
	}
	lines := strings.Split(string(text), "\n")
	for _, at := range []int{line, line - 1, 1} {
		for _, slip := range slips {
			if at < 1 || at > len(lines) {
				break
			}
			if m := slip.line.FindStringSubmatchIndex(lines[at-1]); m != nil {
				return fmt.Errorf("%s:%d: %s", r.path, at, slip.line.ExpandString(nil, slip.remedy, lines[at-1], m))
			}
		}
	}
	return fmt.Errorf("%s:%d: this is not valid YAML (%s); check the indentation, quotes and brackets here and above", r.path, line, problem)
}

// target returns the node that an alias stands for, or n itself.
func target(n *yaml.Node) *yaml.Node {
	if n != nil && n.Kind == yaml.AliasNode {
		return n.Alias
	}
	return n
}

// absent reports whether a key is missing or has no value.
func absent(n *yaml.Node) bool {
	return n == nil || n.Kind == yaml.ScalarNode && n.ShortTag() == "!!null"
}

// entry is a key of a mapping, with its value.
type entry struct {
	name       string
	key, value *yaml.Node
}

// entries returns the entries of a mapping in order, followed by those that it includes with << and does not replace.
// The example is for the message if n is no mapping.
func (r *reader) entries(n *yaml.Node, what, example string) (all []entry) {
	if absent(n) || r.err != nil {
		return nil
	}
	if n.Kind != yaml.MappingNode {
		r.fail(n, "%s needs keys with values, such as %s", what, example)
		return nil
	}
	var included []*yaml.Node
	seen := map[string]bool{}
	for pair := range slices.Chunk(n.Content, 2) {
		e := entry{r.word(target(pair[0]), "a key"), pair[0], target(pair[1])}
		switch {
		case e.name == "<<" && e.value.Kind == yaml.SequenceNode:
			included = append(included, e.value.Content...)
		case e.name == "<<":
			included = append(included, e.value)
		case seen[e.name]:
			r.fail(e.key, "%q stands twice in %s; remove one", e.name, what)
		default:
			seen[e.name], all = true, append(all, e)
		}
	}
	for _, other := range included {
		if r.merges++; r.merges > mostMerges {
			r.fail(other, "<< includes too much, perhaps its own mapping; write the keys out")
			return nil
		}
		for _, e := range r.entries(target(other), "<<", example) {
			if r.take(other, len(e.name)) && !seen[e.name] {
				seen[e.name], all = true, append(all, e)
			}
		}
	}
	return all
}

// fields is entries for a mapping that may only have the given keys. It omits keys without a value.
func (r *reader) fields(n *yaml.Node, what, example string, keys ...string) map[string]*yaml.Node {
	values := map[string]*yaml.Node{}
	for _, e := range r.entries(n, what, example) {
		if !slices.Contains(keys, e.name) {
			r.fail(e.key, "%s has no key %q; check its spelling and indentation. The keys here are %s", what, e.name, strings.Join(keys, ", "))
		} else if !absent(e.value) {
			values[e.name] = e.value
		}
	}
	return values
}

// text returns a single value as it was written. So 010 and 1.10 stay what they are.
func (r *reader) text(n *yaml.Node, what string) string {
	if n == nil {
		return ""
	}
	if n.Kind != yaml.ScalarNode {
		r.fail(n, "%s must be a single value; if it has a colon or begins with [ or {, put it in quotes", what)
		return ""
	}
	if !r.take(n, len(n.Value)) {
		return ""
	}
	return n.Value
}

// word is text without the white space around it.
func (r *reader) word(n *yaml.Node, what string) string { return strings.TrimSpace(r.text(n, what)) }

// words returns the words of a list or of a single value, each with its node. Commas and spaces separate them.
func (r *reader) words(n *yaml.Node, what string) (all []entry) {
	if n == nil {
		return nil
	}
	items := []*yaml.Node{n}
	if n.Kind == yaml.SequenceNode {
		items = n.Content
	}
	for _, item := range items {
		for word := range strings.FieldsSeq(strings.ReplaceAll(r.text(target(item), what), ",", " ")) {
			if !r.take(item, 0) {
				return nil
			}
			all = append(all, entry{name: word, key: item})
		}
	}
	return all
}
