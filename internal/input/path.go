package input

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

// Path replaces a ~ at the beginning of a path by the home directory. A shell does this only at the
// start of a word of a command line. Without this function, a ~ in other places, such as a
// configuration file, would be taken as the name of a directory.
func Path(path string) (string, error) {
	rest, ok := strings.CutPrefix(path, "~")
	if !ok {
		return path, nil
	}
	if rest != "" && rest[0] != '/' && rest[0] != filepath.Separator {
		return "", fmt.Errorf("%s: write another user's directory in full; for a name that begins with ~ write ./%s", path, path)
	}
	home, err := os.UserHomeDir()
	if err != nil {
		return "", fmt.Errorf("%s: the home directory is not known (%w); write the path in full", path, err)
	}
	return filepath.Join(home, rest), nil
}

// variable matches the variables of shells. A shell replaces them on a command line, but in a
// configuration file they would become part of the name of a directory. So NewDirectory refuses
// them.
var variable = regexp.MustCompile(`\$\w+|\$\{\w+\}|%\w+%`)

// NewDirectory checks the path of a directory that is about to be created. In the part of the path
// that does not exist yet, it refuses characters that are most likely a mistake, such as
// typographic quotes.
func NewDirectory(path string) error {
	there := filepath.Clean(path)
	for !exists(there) && filepath.Dir(there) != there {
		there = filepath.Dir(there)
	}
	names := strings.TrimPrefix(filepath.Clean(path), there)
	if name := variable.FindString(names); name != "" {
		return fmt.Errorf("%s: %s would be part of the name, since variables are not replaced here; write the path in full, or begin it with ~", path, name)
	}
	if strings.ContainsAny(names, "“”„‟«»") {
		return fmt.Errorf("%s: the typographic quotes would be part of the name; remove them", path)
	}
	if filepath.Separator == '/' && strings.Contains(names, `\`) {
		return fmt.Errorf(`%s: the \ would be part of the name; write / between directories`, path)
	}
	return nil
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return !errors.Is(err, fs.ErrNotExist)
}
