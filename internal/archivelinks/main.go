// Command archivelinks repairs the manual in the archive of a release, which lacks most of the repository. It replaces each
// link to a file that is not there by a link into the repository.
//
//	archivelinks FOLDER URL
package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"
)

// link matches the target of an inline link, up to its fragment.
var link = regexp.MustCompile(`\]\([^)\s#:]+[)#]`)

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "archivelinks:", err)
		os.Exit(1) //nolint:forbidigo // this is a command
	}
}

func run(args []string) error {
	if len(args) != 2 {
		return errors.New("usage: archivelinks FOLDER URL")
	}
	return repair(args[0], args[1])
}

func repair(dir, url string) error {
	files := os.DirFS(dir)
	return fs.WalkDir(files, ".", func(name string, _ fs.DirEntry, err error) error {
		if err != nil || path.Ext(name) != ".md" {
			return err
		}
		text, err := fs.ReadFile(files, name)
		if err != nil {
			return err
		}
		return os.WriteFile(filepath.Join(dir, name), []byte(repaired(files, name, string(text), url)), 0o644)
	})
}

// repaired returns the text of a page with links that lead somewhere. It leaves blocks of code alone.
func repaired(files fs.FS, name, text, url string) string {
	parts := strings.Split(text, "```")
	for i := 0; i < len(parts); i += 2 {
		parts[i] = link.ReplaceAllStringFunc(parts[i], func(match string) string {
			end := len(match) - 1
			target := path.Join(path.Dir(name), match[len("]("):end])
			if _, err := fs.Stat(files, target); err == nil {
				return match
			}
			return "](" + url + "/" + target + match[end:]
		})
	}
	return strings.Join(parts, "```")
}
