package commands

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/lockstep-log/lockstep/checker"
	"github.com/lockstep-log/lockstep/sim/known"
	"github.com/lockstep-log/lockstep/sim/tools/sweep"
)

const (
	knownFlag = "known"
	knownOff  = "off"
)

// chooseKnown sets the known failures of the registry: those of --known, or else those beside the cluster file, which may
// be "". They stay nil if there is no such file.
func (t *Tool) chooseKnown(c *cobra.Command, cluster string) (err error) {
	files := t.Clusters.Known
	path, _ := c.Flags().GetString(knownFlag) // "" if the command lacks the flag
	switch {
	case path == knownOff:
		t.Registry.Known = known.List{}
	case files == nil || c.Name() == "known":
	case path != "":
		if t.Registry.Known, err = files.Read(path); err == nil && t.Registry.Known == nil {
			err = fmt.Errorf("--known: %s: no such file", path)
		}
	case cluster != "":
		t.Registry.Known, err = files.Read(files.Path(cluster))
	}
	if err != nil {
		return BadInputf("%w", err)
	}
	return nil
}

type knownFlags struct{ name, link, reason, artefacts string }

func newKnown(t *Tool) *cobra.Command {
	var f knownFlags
	c := &cobra.Command{
		Use:   "known CAUSE... --reason TEXT [--link URL]",
		Short: "Add causes of the last sweep to the known failures",
		Long: "Add causes of the last sweep to the known failures of a cluster file, which are in\n" +
			"cluster.known.yaml for cluster.yaml. They are then counted apart, and no longer fail a\n" +
			"run or a sweep. CAUSE is a number that sweep, merge or report has printed last, or all.\n\n" +
			"The engine has no cluster file. Name a file with --known, here and in each run or sweep.\n\n" +
			"The command prints the patterns that it adds. They match what the runs of a cause have\n" +
			"in common; docs/simulate/known-failures.md says how to change them. A pattern can\n" +
			"also match another bug, which then fails no sweep.",
		Example: "  sim known cluster.yaml 2 --name lost-rename --link https://example.com/issues/12\n" +
			"  sim known 1 --known engine.known.yaml --reason 'It is older than this branch.'",
		RunE: func(c *cobra.Command, args []string) error { return f.run(c, t, args) },
	}
	flags := c.Flags()
	flags.StringVar(&f.name, "name", "", "the `NAME` of the failure (default some words of its message)")
	flags.StringVar(&f.link, "link", "", "the `URL` of its report")
	flags.StringVar(&f.reason, "reason", "", "a `TEXT` that says why it does not fail a sweep")
	flags.StringVar(&f.artefacts, "artefacts", usualArtefacts, "the `FOLDER` that the sweep has written")
	return c
}

func (f *knownFlags) run(c *cobra.Command, t *Tool, args []string) error {
	cluster, files := t.Registry.File, t.Clusters.Known
	f.name, f.link, f.reason = strings.TrimSpace(f.name), strings.TrimSpace(f.link), strings.TrimSpace(f.reason)
	path, _ := c.Flags().GetString(knownFlag)
	if path == knownOff {
		path = ""
	}
	switch {
	case (cluster == "" && path == "") || len(args) == 0:
		return BadInputf("known takes a cluster file and the numbers of causes, as in: " +
			"sim known cluster.yaml 2 --reason TEXT; for the engine, give --known FILE in place of the cluster file")
	case f.link == "" && f.reason == "":
		return BadInputf("known needs --link or --reason, so that others can tell why the failure does not fail a sweep")
	}
	causes, err := lastCauses("known", f.artefacts, cluster, args)
	if err != nil {
		return err
	}
	if path == "" {
		path = files.Path(cluster)
	}
	list, err := files.Read(path)
	if err != nil {
		return BadInputf("%w", err)
	}
	before := len(list)
	for _, cause := range causes {
		if i := slices.IndexFunc(list, func(old known.Failure) bool { return reflect.DeepEqual(old.Pattern, cause.Pattern) }); i >= 0 {
			fmt.Fprintf(c.OutOrStdout(), "Cause %d is already known as %s.\n", cause.Number, list[i].Name)
		} else {
			list = append(list, known.Failure{Name: f.freeName(list, cause), Link: f.link, Reason: f.reason, Pattern: cause.Pattern})
		}
	}
	if len(list) == before {
		return nil
	}
	if err := files.Add(path, list[before:]); err != nil {
		return BadInputf("%w", err)
	}
	fmt.Fprintf(c.OutOrStdout(), "Added to %s:\n", path)
	for i := range list[before:] {
		fmt.Fprintf(c.OutOrStdout(), "\n%s", list[before+i].YAML())
	}
	return nil
}

// lastCauses returns the causes of the last sweep that the arguments of a command name. The cluster file may be "".
func lastCauses(name, artefacts, cluster string, args []string) (chosen []*sweep.Cause, err error) {
	path := filepath.Join(artefacts, sweep.LastSweep)
	if _, err := os.Stat(path); err != nil {
		return nil, BadInputf("%s: the last sweep has left no causes in %s; sweep first, or give its --artefacts", name, artefacts)
	}
	report, err := loadReport(name, path)
	if err != nil {
		return nil, err
	}
	given, err := os.Stat(cluster)
	if err != nil && cluster != "" {
		return nil, BadInputf("%s: %w", name, err)
	}
	if swept, err := os.Stat(report.File); cluster != "" && (!report.OwnGuest || (err == nil && !os.SameFile(given, swept))) {
		return nil, BadInputf("%s: the last sweep in %s was not one of %s; sweep that first", name, artefacts, cluster)
	}
	for word := range strings.FieldsSeq(strings.ReplaceAll(strings.Join(args, " "), ",", " ")) {
		from, to := 1, len(report.Causes)
		if !strings.EqualFold(word, "all") {
			if from, err = strconv.Atoi(strings.TrimSuffix(word, ".")); err != nil || from < 1 || from > to {
				return nil, BadInputf("%s: there is no cause %q; the last sweep has the causes 1 to %d", name, word, to)
			}
			to = from
		}
		for n := from; n <= to; n++ {
			cause := &report.Causes[n-1]
			if cause.Oracle == checker.Nondeterminism {
				return nil, BadInputf("%s: cause %d is a run that differs when it is repeated, which cannot be a known failure or a test", name, n)
			}
			chosen = append(chosen, cause)
		}
	}
	return chosen, nil
}

var nameWord = regexp.MustCompile(`[a-z]{2,}`)

// freeName returns a name for a cause that no failure of the list has.
func (f *knownFlags) freeName(list known.List, cause *sweep.Cause) string {
	first := f.name
	if first == "" {
		text := cause.Message
		if function := cause.Pattern.Function.Words; function != "" {
			text = "panic " + function
		}
		first = nameFor(text, cause.Oracle)
	}
	name := first
	for n := 2; slices.ContainsFunc(list, func(old known.Failure) bool { return old.Name == name }); n++ {
		name = fmt.Sprintf("%s-%d", first, n)
	}
	return name
}

// nameFor joins the first words of a message. If it has none, the name is that of the oracle.
func nameFor(message, oracle string) string {
	const mostWords = 8
	text, _, _ := strings.Cut(strings.TrimPrefix(message, "not true: "), ", ")
	return cmp.Or(strings.Join(nameWord.FindAllString(strings.ToLower(text), mostWords), "-"), oracle)
}
