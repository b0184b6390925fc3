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
	budget   *budget
	out      *strings.Builder // nil while a text is only measured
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
	return out
}

// expand replaces the variables in a text. It measures the result before it makes it. After an error, rest begins with
// the variable that is wrong.
func (s scope) expand(text string) (out, rest string, err error) {
	before := s.budget.bytes
	if rest, err = s.replace(text); err != nil {
		return "", rest, err
	}
	if !strings.Contains(text, "${") {
		return text, "", nil
	}
	s.out = new(strings.Builder)
	s.out.Grow(s.budget.bytes - before)
	s.budget = new(budget) // all is paid for
	rest, err = s.replace(text)
	return s.out.String(), rest, err
}

// write adds to the result.
func (s scope) write(text string) error {
	if s.out != nil {
		s.out.WriteString(text)
	}
	return s.budget.spend(len(text), itemBytes)
}

// replace writes a text with its variables replaced. After an error, rest begins with the variable that is wrong.
func (s scope) replace(text string) (rest string, err error) {
	for {
		before, after, found := strings.Cut(text, "${")
		if err := s.write(before); err != nil || !found {
			return text, err
		}
		if strings.HasSuffix(before, "$") {
			text, err = after, s.write("{")
		} else if end := closing(after); end < 0 {
			err = errors.New("a ${ has no }; add it, or write $${ for the characters themselves")
		} else {
			text, err = after[end+1:], s.value(after[:end])
		}
		if err != nil {
			return after, err
		}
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

// value writes what stands for ${inside}.
func (s scope) value(inside string) error {
	if err := s.budget.spend(0, itemBytes+len(inside)); err != nil {
		return err
	}
	word, rest := cutWord(inside)
	if value, ok := s.settings[word]; ok && rest == "" {
		s.used[word], s.settings = true, nil
		if _, err := s.replace(value); err != nil {
			return fmt.Errorf("in the setting %s: %w", word, err)
		}
		return nil
	}
	switch {
	case s.name == "":
		return fmt.Errorf("there is no setting %q; only the names below the key settings can stand here", inside)
	case word == "each":
		return s.each(cutWord(rest))
	case rest != "":
	case word == "name":
		return s.write(s.name)
	case word == "index":
		return s.write(strconv.Itoa(s.index))
	case word == "ip":
		return s.write(s.ip)
	}
	var known strings.Builder
	for _, name := range slices.Sorted(maps.Keys(s.settings)) {
		known.WriteString("${" + name + "}, ")
	}
	return fmt.Errorf("there is no variable %q; write %s${name}, ${index}, ${ip} or ${each GROUP TEXT}, or $${ for the characters themselves", "${"+inside+"}", known.String())
}

// each repeats a text for the machines of a group.
func (s scope) each(name, text string) error {
	if s.groups == nil {
		return errors.New("${each} stands inside another one; write the inner list out")
	}
	i := slices.IndexFunc(s.groups, func(g crowd) bool { return g.Name == name })
	if i < 0 || text == "" {
		return fmt.Errorf("${each} needs the name of a group and a text, as in ${each %s ${name}:80}, but has %q and %q", s.groups[0].Name, name, text)
	}
	if err := s.budget.spend(0, i*itemBytes); err != nil { // for the search
		return err
	}
	inner, separator := s, ""
	inner.groups = nil
	for _, inner.member = range s.groups[i].members {
		if err := s.write(separator); err != nil {
			return err
		}
		if _, err := inner.replace(text); err != nil {
			return err
		}
		separator = ","
	}
	return nil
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
