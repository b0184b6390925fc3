package repo_test

import (
	"fmt"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

var (
	codeBlock = regexp.MustCompile("(?ms)^ *```.*?^ *```")
	heading   = regexp.MustCompile(`(?m)^#+ (.*)$`)
	// link matches an inline link, the definition of a reference, or an attribute of HTML.
	link = regexp.MustCompile(`(?m)(?:\]\(|^\[[^\]]+\]: +|\b(?:href|src)=")([^)\s"]+)`)
	// notInAnchor matches what a heading has and its anchor lacks.
	notInAnchor = regexp.MustCompile(`\]\([^)]*\)|[^\p{L}\p{N}_ -]`)
	// mention matches the path of a page of the manual in any text, such as a comment or a message.
	mention = regexp.MustCompile(`(?:^|[^\w/.-]|/blob/main/)(docs/[\w/-]+\.md(?:#[\w-]+)?)`)
	// mentioning matches the names of the files in which such paths are checked.
	mentioning = regexp.MustCompile(`\.(md|go|ya?ml|json|html|sh|service|proto)$`)
)

// TestLinks checks that each link in a Markdown file, and each path of a page in other files, leads to a file, and to a
// heading if it names one.
func TestLinks(t *testing.T) {
	broken, checked := brokenLinks(t, os.DirFS(repository))
	for _, problem := range broken {
		t.Error(problem)
	}
	if checked < 500 {
		t.Errorf("only %d links were checked", checked)
	}
}

func TestBrokenLinksAreFound(t *testing.T) {
	broken, _ := brokenLinks(t, fstest.MapFS{
		"docs/README.md": {Data: []byte("# The `sim` [command](../a.md)\n## Twice\n## Twice\n```sh\n# comment\n[a](in-code)\n```\n")},
		"a.md": {Data: []byte(`[a](docs#the-sim-command) [b](docs/README.md#twice-1 "title") [c](https://example.com/docs/x.md)
[d](docs#twice-2) [e](docs#comment) [f](../a.md) <img src="g.png"> [h](#own)

[i]: A.md`)},
		"a.go":      {Data: []byte("// See docs/README.md#twice and docs/gone.md.")},
		"out/no.md": {Data: []byte("[a](gone)")},
	})
	want := []string{"docs/gone.md", "docs#twice-2", "docs#comment", "../a.md", "g.png", "#own", "A.md"}
	if !slices.EqualFunc(broken, want, strings.HasSuffix) {
		t.Errorf("got %q, want problems with %q", broken, want)
	}
}

func brokenLinks(t *testing.T, files fs.FS) (broken []string, checked int) {
	t.Helper()
	check := func(from, dir, address string) {
		checked++
		file, anchor, _ := strings.Cut(address, "#")
		if file == "" {
			file = path.Base(from)
		}
		if !leadsSomewhere(files, path.Join(dir, file), anchor) {
			broken = append(broken, from+": there is no "+address)
		}
	}
	err := fs.WalkDir(files, ".", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && slices.Contains([]string{"out", ".git", "node_modules", "target"}, d.Name()):
			return fs.SkipDir
		case d.IsDir() || !mentioning.MatchString(name) || strings.HasSuffix(name, "_test.go"):
			return nil
		}
		text, err := fs.ReadFile(files, name)
		if path.Ext(name) == ".md" {
			text = codeBlock.ReplaceAll(text, nil)
			for _, m := range link.FindAllStringSubmatch(string(text), -1) {
				if !strings.Contains(m[1], ":") { // not on the internet
					check(name, path.Dir(name), m[1])
				}
			}
			text = link.ReplaceAll(text, nil)
		}
		for line := range strings.Lines(string(text)) {
			if strings.Contains(line, "docs/") { // the regular expression is slow
				for _, m := range mention.FindAllStringSubmatch(line, -1) {
					check(name, ".", m[1])
				}
			}
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return broken, checked
}

// leadsSomewhere reports whether a file exists and has the anchor, as on GitHub. A folder has those of its README.md.
func leadsSomewhere(files fs.FS, file, anchor string) bool {
	info, err := fs.Stat(files, file)
	if err != nil || anchor == "" {
		return err == nil
	}
	if info.IsDir() {
		file = path.Join(file, "README.md")
	}
	text, err := fs.ReadFile(files, file)
	if err != nil || path.Ext(file) != ".md" {
		return err == nil
	}
	seen := map[string]int{}
	for _, m := range heading.FindAllStringSubmatch(codeBlock.ReplaceAllString(string(text), ""), -1) {
		name := strings.ReplaceAll(notInAnchor.ReplaceAllString(strings.ToLower(m[1]), ""), " ", "-")
		if n := seen[name]; anchor == name || anchor == fmt.Sprint(name, "-", n) && n > 0 {
			return true
		}
		seen[name]++
	}
	return false
}
