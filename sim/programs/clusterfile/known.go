package clusterfile

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"time"

	"go.yaml.in/yaml/v4"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/internal/input"
	"github.com/lockstep-log/lockstep/sim/known"
	"github.com/lockstep-log/lockstep/sim/schedule"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

// KnownPath returns the path of the known failures of a cluster file: cluster.known.yaml for cluster.yaml.
func KnownPath(cluster string) string {
	extension := filepath.Ext(cluster)
	return strings.TrimSuffix(cluster, extension) + ".known" + extension
}

// KnownFiles has the functions for known failures that the commands need.
var KnownFiles = &known.Files{Path: KnownPath, Read: ReadKnown, Add: AddKnown}

// ReadKnown reads a file of known failures. If the file does not exist, the list is nil; otherwise it is not.
func ReadKnown(path string) (known.List, error) {
	b, err := input.KnownFailures.Read(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	return parseKnown(path, b)
}

var (
	// filledLine matches a line that is neither empty, a comment nor the mark of a document's beginning or end.
	filledLine = regexp.MustCompile(`(?m)^[ \t]*(?:[^\s#.-]|-[^-]|-$|\.[^.]).*`)
	// wildcardFirst matches a value that begins with a wildcard, which YAML takes for an alias.
	wildcardFirst = regexp.MustCompile(`(?m)(?::[ \t]+|- |[\[,][ \t]*)\*\W`)
)

func parseKnown(path string, b []byte) (known.List, error) {
	text, err := input.Text(b)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	list := known.List{}
	if !filledLine.Match(text) {
		return list, nil
	}
	r := &reader{path: path, searched: map[*yaml.Node]bool{}}
	top, err := r.document(text)
	if err != nil {
		if wildcardFirst.Match(text) {
			err = fmt.Errorf("%w; a text that begins with * needs quotes", err)
		}
		return nil, err
	}
	if top.Kind != yaml.SequenceNode {
		r.fail(top, `the file must be a list, in which each known failure begins with "- name:"`)
		return nil, r.err
	}
	named := map[string]bool{}
	for _, n := range top.Content {
		f := r.knownFailure(target(n))
		if named[f.Name] {
			r.fail(n, "two known failures have the name %q; rename one", f.Name)
		}
		named[f.Name] = true
		list = append(list, f)
	}
	if r.err != nil {
		return nil, r.err
	}
	return list, nil
}

func (r *reader) knownFailure(n *yaml.Node) (f known.Failure) {
	keys := r.fields(n, "a known failure", "name: lost-write", slices.Concat([]string{"name", "link", "reason"}, conditions, []string{"except"})...)
	f.Name, f.Link, f.Reason = r.word(keys["name"], "name"), r.word(keys["link"], "link"), r.word(keys["reason"], "reason")
	f.Pattern = r.pattern(n, keys)
	switch {
	case f.Name == "" || strings.Contains(f.Name, "\n"):
		r.fail(n, "a known failure needs a name of one line, as in name: lost-write")
	case f.Link == "" && f.Reason == "":
		r.fail(n, "%s needs a link or a reason, so that others can tell why it does not fail a sweep", f.Name)
	case f.Oracle == checker.Nondeterminism || f.Oracle == checker.NothingProven:
		r.fail(keys["oracle"], "%s cannot be a known failure, because such a run says nothing about the programs; remove %s", f.Oracle, f.Name)
	case f.Promise == known.Text{} && f.Function == known.Text{} && len(f.Message)+len(f.Stack) == 0:
		r.fail(n, "%s would hide any failure; give it a promise, a message, a function or a stack", f.Name)
	}
	return f
}

// within reads the time into which the lines of a timeline must fall.
func (r *reader) within(n *yaml.Node, timeline []known.Text) time.Duration {
	if n == nil {
		return 0
	}
	d, err := input.Duration(r.word(n, "within"))
	if err != nil {
		r.fail(n, "within: %w", err)
	} else if d <= 0 || len(timeline) < 2 {
		r.fail(n, "within needs a time such as 1s, and a timeline with at least two lines")
	}
	return d
}

// conditions has the keys of a pattern.
var conditions = []string{"oracle", "promise", "message", "function", "stack", "after", "faults", "without", "settings", "files", "places", "log", "timeline", "within", "unless"}

func (r *reader) pattern(n *yaml.Node, keys map[string]*yaml.Node) (p known.Pattern) {
	p.Oracle = strings.ToLower(r.word(keys["oracle"], "oracle"))
	p.Promise, p.Function = r.wanted(keys["promise"], "promise"), r.wanted(keys["function"], "function")
	p.Message, p.Stack, p.After = r.allWanted(keys["message"], "message"), r.allWanted(keys["stack"], "stack"), r.allWanted(keys["after"], "after")
	p.Files, p.Places = r.allWanted(keys["files"], "files"), r.allWanted(keys["places"], "places")
	p.Log, p.Timeline = r.allWanted(keys["log"], "log"), r.allWanted(keys["timeline"], "timeline")
	p.Within, p.Unless = r.within(keys["within"], p.Timeline), r.allWanted(keys["unless"], "unless")
	p.Faults, p.Without = r.kindsOfFaults(keys["faults"]), slices.Concat(r.kindsOfFaults(keys["without"])...)
	for _, e := range r.entries(keys["settings"], "settings", "members: [3, 5]") {
		if p.Settings == nil {
			p.Settings = map[string][]string{}
		}
		for _, value := range items(e.value) {
			p.Settings[e.name] = append(p.Settings[e.name], r.text(value, "the value of a setting"))
		}
		if absent(e.value) || len(p.Settings[e.name]) == 0 {
			r.fail(e.key, `the setting %s needs a value; write "" for the empty one`, e.name)
		}
	}
	for _, e := range r.entries(n, "a known failure", "") {
		if (absent(e.value) || e.value.Kind != yaml.ScalarNode && len(e.value.Content) == 0) && e.name != "link" && e.name != "reason" {
			r.fail(e.key, "%s has no value, so it would not narrow the pattern; write one, in quotes if it begins with #, or remove the key", e.name)
		}
	}
	for _, item := range items(keys["except"]) {
		p.Except = append(p.Except, r.pattern(item, r.fields(item, "except", "faults: rot", conditions...)))
	}
	return p
}

// items returns the elements of a list, or else the value itself.
func items(n *yaml.Node) (all []*yaml.Node) {
	if n == nil {
		return nil
	}
	if n.Kind != yaml.SequenceNode {
		return []*yaml.Node{n}
	}
	for _, item := range n.Content {
		all = append(all, target(item))
	}
	return all
}

func (r *reader) allWanted(n *yaml.Node, key string) (all []known.Text) {
	for _, item := range items(n) {
		all = append(all, r.wanted(item, key))
	}
	return all
}

// wanted reads a text to look for.
func (r *reader) wanted(n *yaml.Node, key string) (t known.Text) {
	switch {
	case n == nil:
		return t
	case n.Kind == yaml.MappingNode && len(n.Content) == 2 && n.Content[0].Value == "regexp":
		t.Regexp = r.text(target(n.Content[1]), "regexp")
		if _, err := regexp.Compile(t.Regexp); err != nil {
			r.fail(n, "%s: %w", key, err)
		}
	default:
		t.Words = r.word(n, key)
	}
	if t.Regexp == "" && strings.Trim(t.Words, "* ") == "" {
		r.fail(n, "%s has a text that matches anything; write some words, in quotes if they begin with #", key)
	}
	return t
}

var aroundBar = regexp.MustCompile(`\s*\|\s*`)

// kindsOfFaults reads a list such as [crash|power-loss, pause].
func (r *reader) kindsOfFaults(n *yaml.Node) (all [][]string) {
	for _, item := range items(n) {
		text := aroundBar.ReplaceAllString(strings.ToLower(r.text(item, "a kind of fault")), "|")
		for word := range strings.FieldsSeq(strings.ReplaceAll(text, ",", " ")) {
			kinds := strings.Split(word, "|")
			for _, kind := range kinds {
				if schedule.KindOf(kind).Name == "" {
					r.fail(item, "there is no kind of fault %q; write kinds such as [crash|power-loss, pause], which docs/simulate/faults.md lists", kind)
				}
			}
			all = append(all, kinds)
		}
	}
	return all
}

// AddKnown appends failures to a file of known failures, and creates it if necessary. Its comments stay.
func AddKnown(path string, more known.List) error {
	b, err := input.KnownFailures.Read(path)
	if errors.Is(err, fs.ErrNotExist) {
		b = []byte("# These failures are counted apart, and do not fail a sweep.\n")
	} else if err != nil {
		return err
	}
	before, err := parseKnown(path, b)
	if err != nil {
		return err
	}
	plain, _ := input.Text(b) // parseKnown has checked it
	text := strings.TrimRight(string(plain), "\n") + "\n"
	first := filledLine.FindString(text)
	indent := first[:len(first)-len(strings.TrimLeft(first, " "))]
	for i := range more {
		text += "\n"
		for line := range strings.Lines(more[i].YAML()) {
			text += indent + line
		}
	}
	after, err := parseKnown(path, []byte(text))
	if err != nil || len(after) != len(before)+len(more) || !reflect.DeepEqual(after[:len(before)], before) {
		return errors.Join(fmt.Errorf("%s: nothing was added; write the file as a list whose elements begin with \"- name:\"", path), err)
	}
	if strings.Contains(string(b), "\r\n") {
		text = strings.ReplaceAll(text, "\n", "\r\n")
	}
	if limit := input.KnownFailures; int64(len(text)) > limit.Bytes {
		return fmt.Errorf("%s: nothing was added, because it would have more than %s, the limit for %s",
			path, limit.Limit(), limit.What)
	}
	return sweep.WriteBytes(path, []byte(text))
}
