package clusterfile

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"

	"github.com/lockstep-log/lockstep/internal/shorttest"
)

// numbered returns a text n times, with the numbers from 0 in place of its %d.
func numbered(n int, format string) string {
	var b strings.Builder
	for i := range n {
		fmt.Fprintf(&b, format, i)
	}
	return b.String()
}

// TestSmallFilesStaySmall has files that would take gigabytes or many minutes if they were written out.
func TestSmallFilesStaySmall(t *testing.T) {
	shorttest.Skip(t)
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "large"), []byte(strings.Repeat("x", 4<<20)), 0o600); err != nil {
		t.Fatal(err)
	}
	const db, tooMuch = "servers:\n  db:\n    build: .\n", `c.yaml:\d+: .*more than 128 MiB`
	many := strings.Repeat
	long := many("x", 100_000)
	for name, c := range map[string]struct{ text, want string }{
		"setting":         {db + "    args: " + many("${s}", 100_000) + "\nsettings: {s: [" + long + "]}", tooMuch},
		"setting in file": {db + "    files: {/a: '" + many("${s}", 100_000) + "'}\nsettings: {s: [" + long + "]}", tooMuch},
		"count":           {db + "    count: " + many("${s}", 100_000) + "\nsettings: {s: [" + long + "]}", tooMuch},
		"each":            {db + "    count: 64\n    args: ${each db " + many("${s}", 1000) + "}\nsettings: {s: [" + long + "]}", tooMuch},
		"empty setting":   {db + "    count: 64\n    args: ${each db " + many("${s}", 100_000) + "}\nsettings: {s: ['']}", tooMuch},
		"short words":     {db + "    args: " + many("${s}", 1000) + "\nsettings: {s: [" + many("x ", 50_000) + "]}", tooMuch},
		"aliased text":    {db + "    args: &a " + long + "\n    env:\n" + numbered(50_000, "      A%d: *a\n"), tooMuch},
		"aliased values":  {db + "settings:\n  s: &a [" + many("a,", 20_000) + "]\n" + numbered(20_000, "  s%d: *a\n"), tooMuch},
		"versions":        {db + "    args: [" + many("a,", 20_000) + "]\n    versions:\n" + numbered(20_000, "      v%d: .\n"), tooMuch},
		"copies":          {db + "    files:\n" + numbered(10_000, "      /%d: {copy: large}\n"), tooMuch},
		"templates":       {db + "    files:\n" + numbered(10_000, "      /%d: {template: large}\n"), tooMuch},
		"deep path":       {db + "    files: {'/${s}': a}\nsettings: {s: [" + many("a/", 500_000) + "]}", tooMuch},
		"faults":          {db + "faults: [&a " + many("usual ", 10_000) + many(", *a", 330) + "]\nsectors: wrong", "sectors cannot be"},
		"variables":       {db + "    env:\n" + numbered(200_000, "      A%d: a\n") + "sectors: wrong", "sectors cannot be"},
		"values":          {db + "    count: 64\n    args: ${s} " + long + "\nsettings: {s: [" + numbered(50_000, "a%d,") + "]}", `c.yaml:6: warning: there is too much`},
		"settings":        {db + "    args: " + numbered(50_000, "${s%d}") + "\nsettings:\n" + numbered(50_000, "  s%d: [a, b]\n"), `c.yaml:\d+: warning: there is too much`},
	} {
		t.Run(name, func(t *testing.T) {
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			f, err := parse(filepath.Join(dir, "c.yaml"), []byte(c.text))
			runtime.ReadMemStats(&after)
			got := fmt.Sprint(err)
			if err == nil {
				got = fmt.Sprint(f.warnings)
			}
			if !regexp.MustCompile(c.want).MatchString(got) {
				t.Errorf("got %.300s, want %s", got, c.want)
			}
			if mib := (after.TotalAlloc - before.TotalAlloc) >> 20; mib > 1500 {
				t.Errorf("%d MiB were allocated", mib)
			}
		})
	}
}
