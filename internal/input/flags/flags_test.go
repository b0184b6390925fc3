package flags_test

import (
	"io"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"github.com/lockstep-log/lockstep/internal/input/flags"
)

type values struct {
	timeout time.Duration
	batch   int
	size    int64
	seed    uint64
	file    string
	name    string
	quick   bool
}

func parse(args string) (v values, err error) {
	root, c := &cobra.Command{Use: "tool", SilenceErrors: true, SilenceUsage: true}, &cobra.Command{Use: "do", RunE: func(*cobra.Command, []string) error { return nil }}
	c.Flags().DurationVar(&v.timeout, "timeout", time.Second, "")
	c.Flags().IntVar(&v.batch, "batch-bytes", 1, "")
	c.Flags().Int64VarP(&v.size, "size", "s", 1, "`bytes` of it")
	c.Flags().Uint64Var(&v.seed, "seed", 1, "")
	c.Flags().StringVar(&v.file, "report", "", "save it in this `FILE`")
	c.Flags().StringVar(&v.name, "name", "", "a `name`")
	c.Flags().BoolVar(&v.quick, "quick", false, "")
	c.Flags().IntSlice("in-flight", nil, "")
	root.AddCommand(c)
	root.SetArgs(append([]string{"do"}, strings.Fields(args)...))
	root.SetOut(io.Discard)
	root.SetFlagErrorFunc(func(c *cobra.Command, err error) error { return flags.Suggest(c, flags.Explain(err)) })
	flags.Spell(root)
	return v, root.Execute()
}

func TestFlagsTakeWhatPeopleWrite(t *testing.T) {
	t.Setenv("HOME", "/home/ada")
	got, err := parse("--timeout 7d --batch-bytes 8MiB -s 1.5GB --seed 18446744073709551615 --report=~/r.json --name ~ --quick")
	want := values{7 * 24 * time.Hour, 8 << 20, 1_500_000_000, 1<<64 - 1, "/home/ada/r.json", "~", true}
	if err != nil || got != want {
		t.Errorf("%+v, %v\nwant %+v", got, err, want)
	}
}

// TestFlagsTakeWhatTheyTook checks that flags still accept all spellings that pflag itself accepts.
func TestFlagsTakeWhatTheyTook(t *testing.T) {
	for args, want := range map[string]values{
		"--quick=1":                 {quick: true},
		"--quick=T":                 {quick: true},
		"--quick=0":                 {},
		"--quick":                   {quick: true},
		"--timeout 1h30m0.5s":       {timeout: 90*time.Minute + 500*time.Millisecond},
		"--timeout .5s":             {timeout: 500 * time.Millisecond},
		"--size 0x10 --seed 1_000":  {size: 16, seed: 1000},
		"--batch-bytes=-1 --seed 0": {batch: -1},
	} {
		got, err := parse("--timeout 0 --batch-bytes 0 --size 0 --seed 0 " + args)
		if err != nil || got != want {
			t.Errorf("%s: %+v, %v", args, got, err)
		}
	}
}

func TestFlagsRefuseTheRestInPlainWords(t *testing.T) {
	for args, want := range map[string]string{
		"--timeout 7x":           `--timeout: "7x" is no time; write it with a unit, as 500ms, 10s, 12h30m or 7d`,
		"--timeout=-5s":          `--timeout: -5s is negative`,
		"--timeout 30":           `--timeout: "30" is no time; write it with a unit`,
		"--batch-bytes 8M":       `--batch-bytes: "8M" could mean 8MiB or 8MB`,
		"--seed 1.5":             `--seed: "1.5" is no whole number`,
		"--seed -1":              `--seed: -1 is negative`,
		"--size 9999999999999GB": `--size: "9999999999999GB" is no size that fits`,
		"--quick=maybe":          `--quick: "maybe" is neither true nor false`,
		"--in-flight 1,x":        `--in-flight: "x" is no whole number`,
		"--colour red":           `unknown flag: --colour`,
		"--sede 3":               `unknown flag: --sede (did you mean --seed`,
		"-x":                     `unknown shorthand flag: 'x' in -x`,
	} {
		if _, err := parse(args); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%s: %v\nwant %s", args, err, want)
		}
	}
}
