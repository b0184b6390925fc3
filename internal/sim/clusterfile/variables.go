package clusterfile

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"go.yaml.in/yaml/v4"
)

// mostBytes limits the arguments, variables and files of all machines together. Each worker has them in memory.
const mostBytes = 128 << 20

// template is a text with variables. It stands at a node, or in a file that the node names.
type template struct {
	Text string
	at   *yaml.Node
}

func (r *reader) template(n *yaml.Node, what string) template { return template{r.text(n, what), n} }

// optional returns the template of a key, or nil if the key is missing.
func (r *reader) optional(n *yaml.Node, what string) *template {
	if n == nil {
		return nil
	}
	return new(r.template(n, what))
}

// scope has what variables refer to.
type scope struct {
	member                     // empty for count
	groups   []crowd           // nil inside ${each}
	settings map[string]string // nil inside the value of a setting
	used     map[string]bool   // gets the names of the settings that are replaced
}

// expand replaces the variables of a template.
func (r *reader) expand(t template, s scope) string {
	if r.err != nil {
		return ""
	}
	out, rest, err := s.expand(t.Text)
	if err != nil {
		at := t.at
		if at != nil && at.Style&yaml.LiteralStyle != 0 { // the lines of the text are those of the file
			at = lineOf(at, 1+strings.Count(t.Text[:len(t.Text)-len(rest)], "\n"))
		}
		r.fail(at, "%w", err)
	}
	r.count(t.at, len(out))
	return out
}

// count adds to the bytes that the machines get.
func (r *reader) count(n *yaml.Node, bytes int) {
	if r.bytes += bytes; r.bytes > mostBytes {
		r.fail(n, "the machines get more than %d MiB of files and arguments; let a client write large data", mostBytes>>20)
	}
}

// expand replaces the variables in a text. After an error, rest begins with the variable that is wrong.
func (s scope) expand(text string) (out, rest string, err error) {
	var b strings.Builder
	for {
		before, after, found := strings.Cut(text, "${")
		b.WriteString(before)
		if !found {
			return b.String(), "", nil
		}
		if strings.HasSuffix(before, "$") {
			b.WriteString("{")
			text = after
			continue
		}
		end := closing(after)
		if end < 0 {
			return "", after, errors.New("a ${ has no }; add it, or write $${ for the characters themselves")
		}
		value, err := s.value(after[:end])
		if err != nil {
			return "", after, err
		}
		b.WriteString(value)
		text = after[end+1:]
	}
}

// closing returns the index of the first } that has no { before it, or -1.
func closing(text string) int {
	depth := 0
	for i, c := range text {
		switch {
		case c == '{':
			depth++
		case c == '}' && depth == 0:
			return i
		case c == '}':
			depth--
		}
	}
	return -1
}

// value returns what stands for ${inside}.
func (s scope) value(inside string) (string, error) {
	word, rest := cutWord(inside)
	if value, ok := s.settings[word]; ok && rest == "" {
		s.used[word], s.settings = true, nil
		value, _, err := s.expand(value)
		if err != nil {
			return "", fmt.Errorf("in the setting %s: %w", word, err)
		}
		return value, nil
	}
	switch {
	case s.name == "":
		return "", fmt.Errorf("there is no setting %q; only the names below the key settings can stand here", inside)
	case word == "each":
		return s.each(cutWord(rest))
	case rest != "":
	case word == "name":
		return s.name, nil
	case word == "index":
		return strconv.Itoa(s.index), nil
	case word == "ip":
		return s.ip, nil
	}
	var known strings.Builder
	for _, name := range slices.Sorted(maps.Keys(s.settings)) {
		known.WriteString("${" + name + "}, ")
	}
	return "", fmt.Errorf("there is no variable %q; write %s${name}, ${index}, ${ip} or ${each GROUP TEXT}, or $${ for the characters themselves", "${"+inside+"}", known.String())
}

// each repeats a text for the machines of a group.
func (s scope) each(name, text string) (string, error) {
	if s.groups == nil {
		return "", errors.New("${each} stands inside another one; write the inner list out")
	}
	i := slices.IndexFunc(s.groups, func(g crowd) bool { return g.Name == name })
	if i < 0 || text == "" {
		return "", fmt.Errorf("${each} needs the name of a group and a text, as in ${each %s ${name}:80}, but has %q and %q", s.groups[0].Name, name, text)
	}
	var items []string
	for _, m := range s.groups[i].members {
		item, _, err := scope{member: m, settings: s.settings, used: s.used}.expand(text)
		if err != nil {
			return "", err
		}
		items = append(items, item)
	}
	return strings.Join(items, ","), nil
}

// cutWord returns the first word of a text and the rest, without the white space around them.
func cutWord(text string) (word, rest string) {
	text = strings.TrimSpace(text)
	if i := strings.IndexFunc(text, unicode.IsSpace); i >= 0 {
		return text[:i], strings.TrimSpace(text[i:])
	}
	return text, ""
}

// split cuts a command line into words. Single and double quotes keep white space in a word. A backslash that stands
// alone is dropped, because it has ended a line in the shell command from which the text was copied.
func split(line string) (words []string, err error) {
	var word strings.Builder
	var quote rune
	quoted := false
	for _, c := range line + " " {
		switch {
		case quote != 0 && c == quote:
			quote = 0
		case quote != 0:
			word.WriteRune(c)
		case c == '"' || c == '\'':
			quote, quoted = c, true
		case strings.ContainsRune("“”„‘’", c):
			return nil, fmt.Errorf(`%c is a typographic quote; write ", or put it in plain quotes if the program should get it`, c)
		case !unicode.IsSpace(c):
			word.WriteRune(c)
		default:
			if quoted || word.Len() > 0 && word.String() != `\` {
				words = append(words, word.String())
			}
			word.Reset()
			quoted = false
		}
	}
	if quote != 0 {
		return nil, fmt.Errorf("a %c is not closed; add the second one, or write the arguments as a list", quote)
	}
	return words, nil
}
