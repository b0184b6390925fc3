package compose

import (
	"bytes"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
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
	return strconv.Quote(escaped(text))
}

// escaped returns a text in which a cluster file finds no variables.
func escaped(text string) string { return strings.ReplaceAll(text, "${", "$${") }

func (g *group) list(words []string) string { return sequence(g.words(nil, words)) }

// sequence joins items that are YAML already.
func sequence(items []string) string { return "[" + strings.Join(items, ", ") + "]" }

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

func (f *file) text(now time.Time) []byte {
	var b bytes.Buffer
	b.WriteString("# Written by sim init. Each run takes the value of ${env NAME} from the shell or from .env.\n")
	notes := f.sortedNotes()
	for _, n := range notes {
		if len(n.services) != 1 {
			fmt.Fprintln(&b, "#", n.line(len(n.services)))
		}
	}
	// The date is ahead, so that a new certificate is valid even for a machine whose clock is behind.
	fmt.Fprintln(&b, "date:", now.UTC().Truncate(time.Minute).Add(time.Hour).Format(time.RFC3339))
	if f.folder != f.project.WorkingDir {
		fmt.Fprintln(&b, "dotenv:", scalar(relative(f.folder, filepath.Join(f.project.WorkingDir, ".env"))))
	}
	if len(f.tests) > 0 {
		b.WriteString("faults: [usual, new-address] # a container may return with another address\n")
		b.WriteString("duration: 3s # of the faults; raise it if the tests take longer\n")
		b.WriteString("accept: [only-recovery] # remove this once some tests are listed under always\n")
	}
	for _, section := range []string{"servers", "clients"} {
		heading := section + ":\n"
		for _, g := range f.groups {
			if g.client != (section == "clients") {
				continue
			}
			fmt.Fprintf(&b, "%s  %s:\n", heading, scalar(g.name))
			heading = ""
			for _, n := range notes {
				if slices.Equal(n.services, []string{g.Name}) {
					fmt.Fprintln(&b, "    #", n.sentence())
				}
			}
			for _, line := range g.keys {
				fmt.Fprintln(&b, "   ", line)
			}
		}
	}
	return b.Bytes()
}
