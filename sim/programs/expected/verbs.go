package expected

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/checker/models/delivery"
	"github.com/lockstep-log/lockstep/checker/models/isolation"
	"github.com/lockstep-log/lockstep/checker/models/linearizable"
)

// version is that of the format of the lines. New verbs do not change it, and the meaning of a line never changes.
const version = "1"

// verb is the first word of a line.
type verb struct {
	// usage names the further words. Those in brackets may be left out, and one with dots may stand any number of times.
	usage string
	// do carries out a line. It gets "" for each word that was left out.
	do func(d *device, words []string) error
}

// verbs has all that docs/reference/lines.md describes.
var verbs = map[string]verb{
	"version": {"NUMBER", (*device).version},

	"always":    {"NAME", func(d *device, w []string) error { d.asserted(notTrue + w[0]); return nil }},
	"broken":    {"NAME [PLACE] [DETAILS]", func(d *device, w []string) error { d.broken(notTrue+w[0], w[1], w[2]); return nil }},
	"sometimes": {"NAME", func(d *device, w []string) error { d.sometimes(w[0], false); return nil }},
	"held":      {"NAME", func(d *device, w []string) error { d.sometimes(w[0], true); return nil }},
	"skipped":   {"NAME [REASON]", (*device).skipped},

	"wait":  {"ID", (*device).wait},
	"late":  {"ID", (*device).late},
	"echo":  {"ID", func(d *device, w []string) error { d.answer(w[0]); return nil }},
	"fault": {"ID KIND MACHINE DURATION", (*device).fault},

	"ok":      {"ID VALUE...", ends(checker.OK)},
	"failed":  {"ID", ends(checker.Failed)},
	"unknown": {"ID", ends(checker.Unknown)},

	linearizable.Put:    {"ID KEY VALUE", begins(linearizable.Put)},
	linearizable.Get:    {"ID KEY", begins(linearizable.Get)},
	linearizable.Swap:   {"ID KEY OLD VALUE", begins(linearizable.Swap)},
	linearizable.Append: {"ID LOG VALUE", begins(linearizable.Append)},
	linearizable.Read:   {"ID LOG", begins(linearizable.Read)},

	"database":    {"NAME LEVEL", (*device).declareDatabase},
	"begin":       {"ID DATABASE [SESSION]", beginsTransaction(isolation.Ordinary)},
	"begin-stale": {"ID DATABASE", beginsTransaction(isolation.Stale)},
	"begin-final": {"ID DATABASE", beginsTransaction(isolation.Final)},
	"appends":     {"ID KEY VALUE", steps((*isolation.Transaction).Append)},
	"puts":        {"ID KEY VALUE", steps((*isolation.Transaction).Put)},
	"reads":       {"ID KEY VALUE...", (*device).reads},
	"gets":        {"ID KEY VALUE", steps((*isolation.Transaction).Get)},

	"queue":   {"NAME PROMISE...", (*device).declareQueue},
	"add":     {"ID NAME ITEM [PRODUCER]", (*device).addItem},
	"take":    {"ID QUEUE [CONSUMER]", takes(delivery.Take)},
	"drain":   {"ID QUEUE [CONSUMER]", takes(delivery.Drain)},
	"members": {"ID NAME", (*device).members},
}

// Asks reports whether a line of package expect is a question, whose sender waits for the answer.
func Asks(line []byte) bool {
	name, _ := cutBare(string(line))
	return slices.Contains([]string{"wait", "late", "echo", "fault"}, name)
}

// carryOut carries out a line with the given words.
func (d *device) carryOut(name string, words []string) error {
	v, known := verbs[name]
	if !known {
		return fmt.Errorf("there is no such verb; if package expect has written it, use the same version of sim; the verbs are %s",
			strings.Join(slices.Sorted(maps.Keys(verbs)), ", "))
	}
	open := strings.Count(v.usage, "...")
	named := strings.Count(v.usage, " ") + 1 - open
	switch {
	case len(words) < named-strings.Count(v.usage, "["):
		return fmt.Errorf(`a word is missing; write %s %s, with "" for an empty word`, name, v.usage)
	case len(words) > named && open == 0:
		return fmt.Errorf("there are too many words; write %s %s, with double quotes around a word that has spaces", name, v.usage)
	}
	for len(words) < named {
		words = append(words, "")
	}
	return v.do(d, words)
}

func (*device) version(words []string) error {
	if words[0] != version {
		return errors.New("this simulator only knows version " + version + " of the format")
	}
	return nil
}
