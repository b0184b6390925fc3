// Changes tells .ci/run which of its expensive steps, and which planted bugs, a change needs:
//
//	go run ./test/changes
//	CI_BASE=HEAD~3 go run ./test/changes
//
// Each line of the output is one of these:
//
//	change DESCRIPTION
//	run STEP REASON
//	omit STEP REASON
//	bugs ID,ID,... REASON
//
// Steps that it does not name run for each change. test/README.md describes the rules. The program imports
// nothing of this module, so that it also works if a change does not compile.
package main

import (
	"fmt"
	"io"
	"os"
	"strings"
)

func main() {
	if err := plan(os.Stdout, ".", os.Getenv); err != nil {
		fmt.Fprintln(os.Stderr, "changes:", err)
		os.Exit(2)
	}
}

// plan prints what the change in the repository at root needs.
func plan(w io.Writer, root string, getenv func(string) string) error {
	c, err := findChange(clone(root), getenv)
	if err != nil {
		return err
	}
	bugs, err := readBugs(os.DirFS(root))
	if err != nil {
		return err
	}
	fmt.Fprintln(w, "change", c)
	for _, s := range steps {
		verb := "omit"
		needed, reason := s.neededBy(c)
		if needed {
			verb = "run"
		}
		fmt.Fprintln(w, verb, s.name, reason)
	}
	if c.onlyMarkdown() {
		fmt.Fprintln(w, "omit mutants the change touches only Markdown")
		return nil
	}
	ids, reason := chooseBugs(bugs, c)
	fmt.Fprintln(w, "bugs", strings.Join(ids, ","), reason)
	return nil
}
