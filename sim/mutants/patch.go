package mutants

import (
	"errors"
	"fmt"
	"path"
	"strconv"
	"strings"
)

// Errors of ParsePatch and FilePatch.Apply, to be matched with errors.Is.
var (
	ErrPatch        = errors.New("this is not a unified diff that changes existing files")
	ErrPatchContext = errors.New("the patch does not match the file")
)

// FilePatch is the part of a unified diff that changes one existing file.
type FilePatch struct {
	Path  string // slash-separated, relative to the module
	hunks []hunk
}

// hunk replaces the lines in `old` by the lines in `new`. Each line includes its newline.
type hunk struct {
	at       int // line of the file at which the old lines are expected, from 1
	old, new []string
	line     int // line of the patch at which the hunk begins, for messages
}

// ParsePatch reads a unified diff. The result `header` contains the lines before the first file. A
// patch that creates, deletes or renames a file is an error.
func ParsePatch(b []byte) (header []string, files []FilePatch, err error) {
	p := patchReader{lines: strings.SplitAfter(string(b), "\n")}
	for !p.end() && !strings.HasPrefix(p.peek(), "--- ") {
		line := strings.TrimRight(p.take(), "\r\n")
		if len(files) == 0 {
			header = append(header, line)
		}
	}
	for !p.end() {
		f, err := p.file()
		if err != nil {
			return nil, nil, fmt.Errorf("line %d: %w", p.at, err)
		}
		files = append(files, f)
	}
	if len(files) == 0 {
		return nil, nil, fmt.Errorf("%w: it has no line \"--- a/...\"", ErrPatch)
	}
	return header, files, nil
}

type patchReader struct {
	lines []string
	at    int // number of lines read
}

func (p *patchReader) end() bool {
	return p.at >= len(p.lines) || p.at == len(p.lines)-1 && p.lines[p.at] == ""
}
func (p *patchReader) peek() string { return p.lines[p.at] }
func (p *patchReader) take() string { p.at++; return p.lines[p.at-1] }

func (p *patchReader) file() (FilePatch, error) {
	from, err := patchPath(p.take(), "--- ", "a/")
	if err != nil {
		return FilePatch{}, err
	}
	if p.end() {
		return FilePatch{}, fmt.Errorf("%w: it ends after %q", ErrPatch, from)
	}
	to, err := patchPath(p.take(), "+++ ", "b/")
	if err != nil {
		return FilePatch{}, err
	}
	if from != to {
		return FilePatch{}, fmt.Errorf("%w: it renames %s to %s", ErrPatch, from, to)
	}
	f := FilePatch{Path: from}
	for !p.end() && strings.HasPrefix(p.peek(), "@@") {
		h, err := p.hunk()
		if err != nil {
			return FilePatch{}, err
		}
		f.hunks = append(f.hunks, h)
	}
	if len(f.hunks) == 0 {
		return FilePatch{}, fmt.Errorf("%w: no hunk for %s", ErrPatch, from)
	}
	// git writes its own lines between two files.
	for !p.end() && !strings.HasPrefix(p.peek(), "--- ") {
		line := p.take()
		if strings.TrimSpace(line) != "" && !strings.HasPrefix(line, "diff ") && !strings.HasPrefix(line, "index ") {
			return FilePatch{}, fmt.Errorf("%w: unexpected %q after the last hunk of %s", ErrPatch, strings.TrimSpace(line), from)
		}
	}
	return f, nil
}

func patchPath(line, mark, side string) (string, error) {
	rest, ok := strings.CutPrefix(strings.TrimRight(line, "\r\n"), mark)
	if !ok {
		return "", fmt.Errorf("%w: found %q instead of a line that begins with %q", ErrPatch, strings.TrimSpace(line), mark)
	}
	rest, _, _ = strings.Cut(rest, "\t") // diff -u adds a time after the path
	name, ok := strings.CutPrefix(rest, side)
	if !ok {
		return "", fmt.Errorf("%w: %s does not begin with %s (a patch must not create or delete files)", ErrPatch, rest, side)
	}
	if name != path.Clean(name) || path.IsAbs(name) || name == ".." || strings.HasPrefix(name, "../") {
		return "", fmt.Errorf("%w: the path %q is outside the module", ErrPatch, name)
	}
	return name, nil
}

func (p *patchReader) hunk() (hunk, error) {
	h := hunk{line: p.at + 1}
	head := strings.Fields(p.take()) // the line is of the form @@ -12,7 +12,6 @@ func ...
	if len(head) < 4 || head[0] != "@@" || head[3] != "@@" {
		return h, fmt.Errorf("%w: invalid head of a hunk: %q", ErrPatch, strings.Join(head, " "))
	}
	at, oldLines, err := hunkRange(head[1], '-')
	if err != nil {
		return h, err
	}
	_, newLines, err := hunkRange(head[2], '+')
	if err != nil {
		return h, err
	}
	h.at = at
	for len(h.old) < oldLines || len(h.new) < newLines {
		if p.end() {
			return h, fmt.Errorf("%w: the hunk in line %d is incomplete", ErrPatch, h.line)
		}
		if err := h.add(p.take()); err != nil {
			return h, err
		}
	}
	if len(h.old) != oldLines || len(h.new) != newLines {
		return h, fmt.Errorf("%w: the hunk in line %d has more lines than its head says", ErrPatch, h.line)
	}
	return h, nil
}

func (h *hunk) add(line string) error {
	if line == "\n" || line == "\r\n" {
		line = " " + line // an editor may have removed the space that marks an empty context line
	}
	switch line[0] {
	case ' ':
		h.old, h.new = append(h.old, line[1:]), append(h.new, line[1:])
	case '-':
		h.old = append(h.old, line[1:])
	case '+':
		h.new = append(h.new, line[1:])
	default:
		return fmt.Errorf("%w: %q inside the hunk in line %d", ErrPatch, strings.TrimRight(line, "\n"), h.line)
	}
	return nil
}

// hunkRange parses "-12,7" or "-12".
func hunkRange(s string, sign byte) (at, lines int, err error) {
	if s == "" || s[0] != sign {
		return 0, 0, fmt.Errorf("%w: bad range %q", ErrPatch, s)
	}
	first, count, counted := strings.Cut(s[1:], ",")
	lines = 1
	at, err = strconv.Atoi(first)
	if err == nil && counted {
		lines, err = strconv.Atoi(count)
	}
	if err != nil || at < 0 || lines < 0 || lines > 1<<20 {
		return 0, 0, fmt.Errorf("%w: bad range %q", ErrPatch, s)
	}
	return at, lines, nil
}

// Apply returns the patched contents of a file. The file must contain the old lines of each hunk
// exactly, but they may begin at a different line than the hunk says. If the file contains them
// several times, Apply changes the occurrence that is nearest to the expected line. The expected
// line is the one that the hunk names, shifted by as much as the previous hunk was.
func (f *FilePatch) Apply(content []byte) ([]byte, error) {
	lines := strings.SplitAfter(string(content), "\n")
	var out []string
	done, moved := 0, 0
	for _, h := range f.hunks {
		at := h.find(lines, done, max(h.at-1, 0)+moved)
		if at < 0 {
			return nil, fmt.Errorf("%s: hunk in line %d of the patch (line %d of the file): %w", f.Path, h.line, h.at, ErrPatchContext)
		}
		moved = at - max(h.at-1, 0)
		out = append(append(out, lines[done:at]...), h.new...)
		done = at + len(h.old)
	}
	return []byte(strings.Join(append(out, lines[done:]...), "")), nil
}

// find returns the index in `lines` at which the old lines of the hunk begin, or -1 if they do not
// occur at the index `from` or later. If they occur several times, it returns the index nearest to
// `near`.
func (h *hunk) find(lines []string, from, near int) int {
	for away := 0; near-away >= from || near+away+len(h.old) <= len(lines); away++ {
		for _, at := range [...]int{near - away, near + away} {
			if at >= from && at+len(h.old) <= len(lines) && h.matches(lines[at:]) {
				return at
			}
		}
	}
	return -1
}

func (h *hunk) matches(lines []string) bool {
	for i, line := range h.old {
		if lines[i] != line {
			return false
		}
	}
	return true
}
