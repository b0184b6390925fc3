package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"regexp"
	"strings"
)

const (
	maxColumns = 120
	tabColumns = 4 // distance between two tab stops
)

var (
	// unbreakableComment matches a directive such as //go:generate, and a comment that is only a URL.
	unbreakableComment = regexp.MustCompile(`^//(go:|\s*https?://\S+$)`)
	// exampleOutput matches the comment that has the output of an example.
	exampleOutput = regexp.MustCompile(`(?i)^// *(unordered )?output:`)
)

// allLines returns a finding for each line of a file.
func allLines(name string, source []byte) (all []finding, _ error) {
	for line := range strings.Lines(string(source)) {
		all = append(all, lineFinding(name, len(all)+1, line))
	}
	return all, nil
}

// lineFinding leaves the indentation and the alignment out of the code, so a line stays the same if only they change.
func lineFinding(name string, number int, line string) finding {
	return finding{at: token.Position{Filename: name, Line: number}, code: strings.Join(strings.Fields(line), " ")}
}

// longLines returns the lines of a file that are too long, unless they cannot be broken.
func longLines(name string, source []byte) (found []finding, err error) {
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, name, source, parser.ParseComments|parser.SkipObjectResolution)
	if err != nil || ast.IsGenerated(file) {
		return nil, err
	}
	verbatim := verbatimLines(files, file)
	for i, line := range strings.Split(string(source), "\n") {
		width := columns(strings.TrimSuffix(line, "\r"))
		if width <= maxColumns || verbatim[i+1] || unbreakableComment.MatchString(strings.TrimSpace(line)) {
			continue
		}
		f := lineFinding(name, i+1, line)
		f.advice = fmt.Sprintf("break this line, which has %d columns where %d are allowed", width, maxColumns)
		found = append(found, f)
	}
	return found, nil
}

// verbatimLines returns the numbers of the lines that are data: those of raw strings with several lines, and the output
// of examples.
func verbatimLines(files *token.FileSet, file *ast.File) map[int]bool {
	lines := map[int]bool{}
	add := func(n ast.Node) {
		first := files.PositionFor(n.Pos(), false).Line
		last := files.PositionFor(n.End(), false).Line
		for line := first; line <= last; line++ {
			lines[line] = true
		}
	}
	for node := range ast.Preorder(file) {
		if literal, ok := node.(*ast.BasicLit); ok && strings.Contains(literal.Value, "\n") {
			add(literal)
		}
	}
	for _, group := range file.Comments {
		if exampleOutput.MatchString(group.List[0].Text) {
			add(group)
		}
	}
	return lines
}

// columns returns the width of a line. Each character but a tab takes one column.
func columns(line string) (width int) {
	for _, r := range line {
		if r == '\t' {
			width += tabColumns - width%tabColumns
		} else {
			width++
		}
	}
	return width
}
