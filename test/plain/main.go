// Plain is the part of the linter that concerns only new code. It reports what is hard to read:
//
//   - an assignment of several values to several variables, such as a, b, c = x, y, z, unless it swaps them
//   - && and || in one expression without brackets
//   - a line of more than 120 columns, with a tab stop every four columns
//
// Code that is older than a rule is left alone, even if it has moved, and so are generated files. Run it in the root
// of a clone with its history:
//
//	go run ./test/plain
package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
)

// finder returns the findings in one file.
type finder func(name string, source []byte) ([]finding, error)

// rule is a check that applies to the code that was written after a certain commit.
type rule struct {
	base string // the last commit before the rule
	find finder
	old  finder // what a file of the base has that the rule leaves alone
}

var rules = []rule{
	{base: "acc26355", find: hardStatements, old: hardStatements},
	{base: "f5c91d55", find: longLines, old: allLines}, // gofmt may push an old line beyond the limit
}

func main() {
	var found []finding
	for _, r := range rules {
		more, err := r.newFindings()
		if err != nil {
			fmt.Fprintln(os.Stderr, "plain:", err)
			os.Exit(2)
		}
		found = append(found, more...)
	}
	for _, f := range found {
		fmt.Printf("%s: %s: %s\n", f.at, f.advice, f.code)
	}
	if len(found) > 0 {
		os.Exit(1)
	}
}

// finding is a piece of code that breaks a rule.
type finding struct {
	at     token.Position
	code   string
	advice string
}

// newFindings returns the findings in the changed files, without those that these files had at the base.
func (r rule) newFindings() ([]finding, error) {
	atBase := func(name string) ([]byte, error) { return git("show", r.base+":"+name) }
	old, err := findIn(r.old, atBase, r.changed("MD"))
	if err != nil {
		return nil, err
	}
	untracked := []string{"ls-files", "-z", "--others", "--exclude-standard"}
	now, err := findIn(r.find, os.ReadFile, r.changed("MA"), untracked)
	return without(now, old), err
}

// changed returns the arguments with which git lists the files that have changed in one of the given ways.
func (r rule) changed(ways string) []string {
	return []string{"diff", "-z", "--name-only", "--no-renames", "--diff-filter=" + ways, r.base}
}

// without removes one finding with the same code for each old one.
func without(now, old []finding) []finding {
	had := map[string]int{}
	for _, f := range old {
		had[unqualified(f.code)]++
	}
	return slices.DeleteFunc(now, func(f finding) bool {
		code := unqualified(f.code)
		had[code]--
		return had[code] >= 0
	})
}

var qualifier = regexp.MustCompile(`(^|[^.\w])[a-z]+\.([A-Z])`)

// unqualified returns code without the names of packages, so that it stays old when what it uses has moved.
func unqualified(code string) string { return qualifier.ReplaceAllString(code, "$1$2") }

// findIn returns the findings in the Go files that some commands of git list.
func findIn(find finder, read func(name string) ([]byte, error), commands ...[]string) ([]finding, error) {
	var all []finding
	for _, args := range commands {
		names, err := git(args...)
		if err != nil {
			return nil, err
		}
		for name := range strings.SplitSeq(string(names), "\x00") {
			if !strings.HasSuffix(name, ".go") {
				continue
			}
			source, err := read(name)
			if err != nil {
				return nil, err
			}
			found, err := find(name, source)
			if err != nil {
				return nil, err
			}
			all = append(all, found...)
		}
	}
	return all, nil
}

func git(args ...string) ([]byte, error) {
	cmd := exec.Command("git", args...)
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("%s: %w", cmd, err)
	}
	return out, nil
}

// hardStatements returns the assignments and conditions of a file that break a rule.
func hardStatements(name string, source []byte) (found []finding, err error) {
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, name, source, parser.ParseComments|parser.SkipObjectResolution)
	if err != nil || ast.IsGenerated(file) {
		return nil, err
	}
	for node := range ast.Preorder(file) {
		f := finding{at: files.Position(node.Pos())}
		switch n := node.(type) {
		case *ast.AssignStmt:
			if len(n.Rhs) > 1 && !swaps(n) {
				f.code = fmt.Sprintf("%s %s %s", strings.Join(texts(n.Lhs), ", "), n.Tok, strings.Join(texts(n.Rhs), ", "))
				f.advice = "write one assignment for each variable"
			}
		case *ast.BinaryExpr:
			if n.Op == token.LOR && (isAnd(n.X) || isAnd(n.Y)) {
				f.code = types.ExprString(n)
				f.advice = "put brackets around the part with &&"
			}
		}
		if f.advice != "" {
			found = append(found, f)
		}
	}
	return found, nil
}

// swaps reports whether both sides of an assignment have the same operands.
func swaps(a *ast.AssignStmt) bool {
	return slices.Equal(slices.Sorted(slices.Values(texts(a.Lhs))), slices.Sorted(slices.Values(texts(a.Rhs))))
}

func isAnd(e ast.Expr) bool {
	b, ok := e.(*ast.BinaryExpr)
	return ok && b.Op == token.LAND
}

func texts(list []ast.Expr) (all []string) {
	for _, e := range list {
		all = append(all, types.ExprString(e))
	}
	return all
}
