package compose

import (
	"bytes"
	"fmt"
	"io"
	"regexp"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// plain matches the texts that need no quotes in YAML, neither as a key nor in a list.
var plain = regexp.MustCompile(`^-{0,2}[\w/.]([\w./:@=+-]*[\w./@=+-])?$`)

// scalar returns a text as YAML, on one line. Go's escapes are among those of YAML.
func scalar(text string) string {
	if plain.MatchString(text) && !strings.EqualFold(text, "null") {
		return text
	}
	return strconv.Quote(text)
}

// literal is like scalar, for a place where a cluster file has variables.
func (g *group) literal(text string) string {
	if plain.MatchString(text) {
		return scalar(text)
	}
	return g.quoted(text)
}

// quoted is like literal, and always uses quotes.
func (g *group) quoted(text string) string {
	if !utf8.ValidString(text) {
		g.note("A text is not UTF-8, so its other bytes are read as Latin-1: %.40q.", text)
	}
	return strconv.Quote(strings.ReplaceAll(text, "${", "$${"))
}

func (g *group) list(words []string) string {
	var items []string
	for _, word := range words {
		items = append(items, g.literal(word))
	}
	return "[" + strings.Join(items, ", ") + "]"
}

func (g *group) set(key, value string) { g.keys = append(g.keys, key+": "+value) }

// setBlock adds a key with lines below it, unless there are none.
func (g *group) setBlock(key string, lines []string) {
	if len(lines) > 0 {
		g.keys = append(g.keys, key+":")
	}
	for _, line := range lines {
		g.keys = append(g.keys, "  "+line)
	}
}

// oneLine replaces what would end a comment or upset a terminal.
func oneLine(note string) string {
	return strings.Map(func(c rune) rune {
		if !unicode.IsPrint(c) {
			return '?'
		}
		return c
	}, note)
}

func (f *file) text() []byte {
	var b bytes.Buffer
	b.WriteString("# Written by sim init. Variables and env_file were replaced by their values, so look for secrets before you commit it.\n")
	for _, note := range f.notes {
		fmt.Fprintln(&b, "#", oneLine(note))
	}
	for _, section := range []string{"servers", "clients"} {
		heading := section + ":\n"
		for _, g := range f.groups {
			if g.client != (section == "clients") {
				continue
			}
			fmt.Fprintf(&b, "%s  %s:\n", heading, scalar(g.name))
			heading = ""
			for _, note := range g.notes {
				fmt.Fprintln(&b, "    #", oneLine(note))
			}
			for _, line := range g.keys {
				fmt.Fprintln(&b, "   ", line)
			}
		}
	}
	return b.Bytes()
}

func (f *file) printNotes(w io.Writer) {
	for _, g := range f.groups {
		for _, note := range g.notes {
			fmt.Fprintf(w, "sim: %s: %s\n", g.Name, oneLine(note))
		}
	}
	for _, note := range f.notes {
		fmt.Fprintln(w, "sim:", oneLine(note))
	}
}
