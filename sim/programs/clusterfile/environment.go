package clusterfile

import (
	"bytes"
	"errors"
	"io/fs"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/dotenv"
	interpolation "github.com/compose-spec/compose-go/v2/template"
	"github.com/mattn/go-shellwords"
	"go.yaml.in/yaml/v4"

	"github.com/lockstep-log/lockstep/internal/input"
)

// These begin the references to the real environment. They are replaced once, before the rest of the file is read.
const (
	envReference   = "${env "
	splitReference = "${split "
)

// environment has the variables of the shell and of the files under the key dotenv.
type environment struct {
	files   []*yaml.Node
	inFiles map[string]string // nil until a variable is needed
	taken   map[string]string // names by their values, of all variables that the cluster has got
	missing []string
	first   *yaml.Node // where the first of missing is needed
}

// replaceEnvironment replaces the references to the real environment in the whole file.
func (r *reader) replaceEnvironment(top *yaml.Node, keys map[string]*yaml.Node) {
	r.real = environment{files: items(keys["dotenv"]), taken: map[string]string{}}
	if keys["dotenv"] == nil {
		r.real.files = []*yaml.Node{{Kind: yaml.ScalarNode, Value: ".env", Line: 1}}
	}
	checked := map[*yaml.Node]bool{} // many settings may be aliases of one long list
	for _, setting := range r.entries(keys["settings"], "settings", "cache-size: [1000, 10]") {
		if checked[setting.value] {
			continue
		}
		checked[setting.value] = true
		if slices.ContainsFunc(items(setting.value), func(n *yaml.Node) bool { return refers(n.Value) }) {
			r.fail(setting.key, "a setting cannot have ${env}, because schedules would keep the value")
		}
	}
	r.replaceBelow(top)
	r.checkMissing()
}

func refers(text string) bool {
	return strings.Contains(strings.ReplaceAll(text, "$${", ""), envReference)
}

func (r *reader) replaceBelow(n *yaml.Node) {
	if n.Kind == yaml.ScalarNode && refers(n.Value) {
		n.Value = r.withEnvironment(n.Value, n)
		n.Tag = "!!str"
		r.searched[n] = true // a value is no slip, and a warning would print it
	}
	var content []*yaml.Node
	for _, item := range n.Content {
		line, isSplit := strings.CutPrefix(item.Value, splitReference)
		if !isSplit || n.Kind != yaml.SequenceNode || !strings.HasSuffix(line, "}") {
			r.replaceBelow(item)
			content = append(content, item)
			continue
		}
		words, err := shellwords.Parse(r.interpolate(strings.TrimSuffix(line, "}"), item))
		if err != nil {
			r.fail(item, "${split} cannot split its text once the variables are replaced: %w", err)
		}
		for _, word := range words {
			one := *item
			one.Value = escaped(word)
			r.searched[&one] = true
			content = append(content, &one)
		}
	}
	n.Content = content
}

// escaped returns a template without variables.
func escaped(text string) string { return strings.ReplaceAll(text, "${", "$${") }

// withEnvironment replaces ${env} in a template, and leaves its other variables.
func (r *reader) withEnvironment(text string, at *yaml.Node) string {
	var done, literal strings.Builder // literal is not escaped yet
	for r.err == nil {
		before, after, found := strings.Cut(text, "${")
		literal.WriteString(before)
		if !found {
			break
		}
		text = after
		switch {
		case strings.HasSuffix(before, "$"):
			literal.WriteString("{")
		case strings.HasPrefix(after, "env "):
			end := closing(after)
			if end < 0 {
				r.fail(at, "a ${env has no }; add it, or write $${ for the characters themselves")
				break
			}
			text = after[end+1:]
			if inside := strings.TrimLeft(after[len("env "):end], " "); inside == "$" {
				literal.WriteString("$")
			} else {
				literal.WriteString(r.interpolate("${"+inside+"}", at))
			}
		case strings.HasSuffix(literal.String(), "$"):
			r.fail(at, "a value that ends in $ stands right before another variable; put something between them")
		default:
			done.WriteString(escaped(literal.String()) + "${")
			literal.Reset()
		}
	}
	return done.String() + escaped(literal.String())
}

// withoutDefault matches an escaped dollar, or a variable that Compose would replace by nothing if it is not set.
var withoutDefault = regexp.MustCompile(`\$(\$|[A-Za-z_]\w*|\{[A-Za-z_]\w*\})`)

// interpolate replaces the variables in a text of Compose's syntax, and notes one that is missing.
func (r *reader) interpolate(text string, at *yaml.Node) string {
	required := withoutDefault.ReplaceAllStringFunc(text, func(variable string) string {
		if variable == "$$" {
			return variable
		}
		return "${" + strings.Trim(variable, "${}") + "?}"
	})
	result, err := interpolation.Substitute(required, func(name string) (string, bool) {
		value, isSet := r.lookUp(name)
		if !r.take(at, len(value)) {
			return "", true
		}
		r.real.taken[value] = name
		return value, isSet
	})
	if missing, is := errors.AsType[*interpolation.MissingRequiredError](err); is {
		if r.real.first == nil {
			r.real.first = at
		}
		if missing.Reason != "" {
			missing.Variable += " (" + missing.Reason + ")"
		}
		r.real.missing = append(r.real.missing, missing.Variable)
		return ""
	} else if err != nil {
		r.fail(at, "%q is no valid variable; write ${env NAME} or ${env NAME:-default}", text)
	}
	return result
}

func (r *reader) checkMissing() {
	if names := slices.Compact(slices.Sorted(slices.Values(r.real.missing))); len(names) > 0 {
		r.fail(r.real.first, "these variables are not set: %s; set them in the shell or in .env, "+
			"or give them a default, as in ${env NAME:-}", strings.Join(names, ", "))
	}
}

// lookUp returns the value of a variable. The shell comes first, as in Compose.
func (r *reader) lookUp(name string) (string, bool) {
	if value, isSet := os.LookupEnv(name); isSet {
		return value, true
	}
	if r.real.inFiles == nil {
		r.real.inFiles = map[string]string{}
		for _, n := range r.real.files {
			maps.Copy(r.real.inFiles, r.readEnvFile(n, false, r.lookUp))
		}
	}
	value, isSet := r.real.inFiles[name]
	return value, isSet
}

// readEnvFile reads a file with lines such as NAME=value.
func (r *reader) readEnvFile(n *yaml.Node, required bool, lookUp dotenv.LookupFn) map[string]string {
	path := r.beside(n, r.word(n, "the path of a file with variables"))
	info, err := os.Stat(path)
	if !required && (errors.Is(err, fs.ErrNotExist) || (err == nil && info.IsDir())) { // Python's .env is a folder
		return nil
	}
	var values map[string]string
	text, err := input.Variables.Read(path)
	if err == nil {
		values, err = dotenv.ParseWithLookup(bytes.NewReader(text), lookUp)
	}
	if err != nil {
		r.fail(n, "the variables in %s cannot be read: %w", path, err)
	}
	return values
}

// withEnvFiles adds the variables of the key env_file to those of env, which have precedence.
func (r *reader) withEnvFiles(env []template, files *yaml.Node) []template {
	own := map[string]string{}
	for _, t := range env {
		name, value, _ := strings.Cut(t.Text, "=")
		own[name] = strings.ReplaceAll(value, "$${", "${")
	}
	values := map[string]string{}
	lookUp := func(name string) (string, bool) {
		value, isSet := r.lookUp(name)
		for _, other := range []map[string]string{own, values} {
			if !isSet {
				value, isSet = other[name]
			}
		}
		return value, isSet
	}
	for _, n := range items(files) {
		required := true
		if n.Kind == yaml.MappingNode {
			keys := r.fields(n, "env_file", "path: ./db.env", "path", "required")
			required = r.boolean(keys["required"], "required", true)
			if keys["path"] == nil {
				r.fail(n, "env_file needs a path, as in {path: ./db.env, required: false}")
				return nil
			}
			n = keys["path"]
		}
		maps.Copy(values, r.readEnvFile(n, required, lookUp))
	}
	for _, name := range slices.Sorted(maps.Keys(values)) {
		if _, replaced := own[name]; !replaced && r.take(files, len(values[name])) {
			r.real.taken[values[name]] = name
			env = append(env, template{name + "=" + escaped(values[name]), lineOf(files, 0)})
		}
	}
	return env
}
