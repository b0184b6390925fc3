package compose

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"

	composecli "github.com/compose-spec/compose-go/v2/cli"
	"github.com/compose-spec/compose-go/v2/dotenv"
	"github.com/compose-spec/compose-go/v2/template"
	"github.com/compose-spec/compose-go/v2/types"
	"go.yaml.in/yaml/v4"

	"github.com/lockstep-log/lockstep/internal/input"
)

// compose-go opens the files of a project itself, and reads whatever it finds. So this file visits them first, and
// refuses those beyond the limits. It leaves all other mistakes to compose-go.

const (
	mostValues = 100_000 // in one file, with its aliases expanded
	mostFiles  = 1000    // a file counts each time that it is included
)

// checkEnvFiles is the option that must come before composecli.WithDotEnv.
func checkEnvFiles(o *composecli.ProjectOptions) error { return checkVariables(o.EnvFiles) }

// checkFiles checks the compose files and all files that they name. Standard input and pipes can be read only once, so
// it replaces them in the options by copies in the folder `copies`.
func checkFiles(o *composecli.ProjectOptions, copies string) error {
	dir, err := o.GetWorkingDir()
	if err != nil {
		return err
	}
	v := visitor{extended: map[string]bool{}}
	for i, path := range o.ConfigPaths {
		if path == "-" || isStream(path) {
			o.WorkingDir = dir
			o.ConfigPaths[i] = filepath.Join(copies, fmt.Sprint(i, "-", filepath.Base(path)))
			if err := copyStream(path, o.ConfigPaths[i]); err != nil {
				return err
			}
		}
		if path, err = filepath.Abs(o.ConfigPaths[i]); err != nil {
			return err
		}
		if err := v.file(path, scope{dir: dir, env: o.Environment}); err != nil {
			return err
		}
	}
	return nil
}

func copyStream(from, to string) (err error) {
	var text []byte
	if from == "-" {
		text, err = input.ComposeFile.ReadStream("standard input", os.Stdin)
	} else {
		text, err = input.ComposeFile.Read(from)
	}
	if err != nil {
		return err
	}
	return os.WriteFile(to, text, 0o600)
}

// isStream reports whether a path is a pipe or a device that may never end.
func isStream(path string) bool {
	info, err := os.Stat(path)
	return err == nil && !info.Mode().IsRegular() && !info.IsDir() && path != os.DevNull
}

// readNamed returns nothing for a file that cannot be read, because compose-go knows whether it is needed.
func readNamed(kind input.File, path string) ([]byte, error) {
	if isStream(path) {
		return nil, fmt.Errorf("%s is a pipe or a device; %s must be a regular file here", path, kind.What)
	}
	text, err := kind.Read(path)
	if refused, ok := errors.AsType[*input.RefusedError](err); ok {
		return nil, refused
	}
	return text, nil
}

func checkVariables(paths []string) error {
	for _, path := range paths {
		if _, err := readNamed(input.Variables, path); err != nil {
			return err
		}
	}
	return nil
}

// scope is what gives the paths in a compose file their meaning.
type scope struct {
	dir      string
	env      types.Mapping
	includes []string // the files that have led to this one
}

// paths returns the files that a value names: a path, a mapping with the key "path", or a list of these.
func (s scope) paths(value any) (all []string) {
	switch v := value.(type) {
	case []any:
		for _, item := range v {
			all = append(all, s.paths(item)...)
		}
	case map[string]any:
		return s.paths(v["path"])
	case string:
		path, err := template.SubstituteWithOptions(v, s.env.Resolve, template.WithoutLogging)
		if err != nil || path == "" {
			return nil
		}
		if home, err := input.Path(path); err == nil {
			path = home
		}
		if !filepath.IsAbs(path) {
			path = filepath.Join(s.dir, path)
		}
		return []string{path}
	}
	return all
}

// visitor follows the references between the files of a project.
type visitor struct {
	files    int
	extended map[string]bool
}

func (v *visitor) file(path string, s scope) error {
	if v.files++; v.files > mostFiles {
		return fmt.Errorf("%s: the project includes more than %d files", path, mostFiles)
	}
	text, err := readNamed(input.ComposeFile, path)
	if err != nil {
		return err
	}
	s.includes = append(slices.Clip(s.includes), path)
	left := mostValues
	for d := yaml.NewDecoder(bytes.NewReader(text)); ; {
		var document yaml.Node
		if ended := d.Decode(&document) != nil; ended {
			return nil
		}
		if err := checkSize(&document, 0, &left); err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
		var top map[string]any
		_ = document.Decode(&top) // compose-go explains what is wrong
		if err := v.document(top, s); err != nil {
			return err
		}
	}
}

// checkSize subtracts the values in a node from left, as often as aliases repeat them.
func checkSize(n *yaml.Node, depth int, left *int) error {
	if *left--; *left < 0 {
		return fmt.Errorf("it has more than %d values with its aliases expanded, the limit for a compose file",
			mostValues)
	}
	if depth > input.MaxDepth {
		return fmt.Errorf("line %d: it is nested more than %d levels deep, the limit for a compose file",
			n.Line, input.MaxDepth)
	}
	for _, inner := range cmp.Or(n.Alias, n).Content {
		if err := checkSize(inner, depth+1, left); err != nil {
			return err
		}
	}
	return nil
}

func (v *visitor) document(top map[string]any, s scope) error {
	includes, _ := top["include"].([]any)
	for _, include := range includes {
		if err := v.include(include, s); err != nil {
			return err
		}
	}
	for _, key := range []string{"services", "jobs"} {
		services, _ := top[key].(map[string]any)
		for _, name := range slices.Sorted(maps.Keys(services)) {
			if err := v.service(services[name], s); err != nil {
				return err
			}
		}
	}
	return nil
}

func (v *visitor) include(include any, outer scope) error {
	paths := outer.paths(include)
	if len(paths) == 0 {
		return nil
	}
	keys, _ := include.(map[string]any)
	s := outer
	s.dir = append(outer.paths(keys["project_directory"]), filepath.Dir(paths[0]))[0]
	envFiles := outer.paths(keys["env_file"])
	if len(envFiles) == 0 {
		envFiles = []string{filepath.Join(s.dir, ".env")}
	}
	if err := checkVariables(envFiles); err != nil {
		return err
	}
	more, _ := dotenv.GetEnvFromFile(outer.env, envFiles) // .env may be missing
	s.env = outer.env.Clone().Merge(more)
	for _, path := range paths {
		if slices.Contains(s.includes, path) {
			return fmt.Errorf("%s includes itself; remove the cycle", path)
		}
		if err := v.file(path, s); err != nil {
			return err
		}
	}
	return nil
}

// service checks the files of a service, or of one of its hooks.
func (v *visitor) service(service any, s scope) error {
	keys, _ := service.(map[string]any)
	if err := checkVariables(s.paths([]any{keys["env_file"], keys["label_file"]})); err != nil {
		return err
	}
	hooks, _ := keys["pre_start"].([]any)
	for _, hook := range hooks {
		if err := v.service(hook, s); err != nil {
			return err
		}
	}
	extends, _ := keys["extends"].(map[string]any)
	for _, path := range s.paths(extends["file"]) {
		if v.extended[path] {
			continue
		}
		v.extended[path] = true
		if err := v.file(path, scope{dir: filepath.Dir(path), env: s.env}); err != nil {
			return err
		}
	}
	return nil
}
