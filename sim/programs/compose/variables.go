package compose

import (
	"context"
	"fmt"
	"maps"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/compose-spec/compose-go/v2/loader"
	"github.com/compose-spec/compose-go/v2/template"
	"github.com/compose-spec/compose-go/v2/types"
)

// original is the project as its files have it. The cluster file gets its variables in place of their values, which may
// be secrets. The project with the values only decides what the services are, and in which order they start.
type original struct {
	model    map[string]any             // the merged files, without interpolation
	envFiles map[string][]types.EnvFile // by service
	values   map[string]string          // of the variables that the files use, if they are set
	fields   []field
}

// field is a text with variables, or a part of it between colons, as in the short syntax of volumes and ports.
type field struct {
	text, value string
	isLast      bool
}

// record is an option of the loader that fills values and fields.
func (o *original) record(options *loader.Options) {
	if options.Interpolate == nil {
		return
	}
	options.Interpolate.Substitute = func(text string, lookUp template.Mapping) (string, error) {
		texts := []string{""}
		for piece, isVariable := range pieces(text) {
			parts := []string{piece}
			if !isVariable {
				parts = strings.Split(piece, ":")
			}
			texts[len(texts)-1] += parts[0]
			texts = append(texts, parts[1:]...)
		}
		for i, part := range texts {
			value, err := template.SubstituteWithOptions(part, lookUp, template.WithoutLogging)
			if err == nil && hasVariable(part) {
				o.fields = append(o.fields, field{part, value, i == len(texts)-1})
			}
		}
		return template.Substitute(text, func(name string) (string, bool) {
			value, isSet := lookUp(name)
			if isSet {
				o.values[name] = value
			}
			return value, isSet
		})
	}
}

// read loads the files of a project again, without interpolation.
func (o *original) read(ctx context.Context, p *types.Project) (err error) {
	details := types.ConfigDetails{
		WorkingDir: p.WorkingDir, ConfigFiles: types.ToConfigFiles(p.ComposeFiles), Environment: types.Mapping{},
	}
	for _, s := range p.AllServices() {
		o.envFiles[s.Name] = s.EnvFiles
		for name := range s.Environment { // the loader fills in the entries without a value even so
			details.Environment[name] = "${" + name + "}"
		}
	}
	o.model, err = loader.LoadModelWithContext(ctx, details, func(options *loader.Options) {
		options.SetProjectName(p.Name, true)
		options.SkipInterpolation = true
		options.SkipValidation = true
		options.SkipNormalization = true
		options.ResolvePaths = false
		options.ResourceLoaders = append(options.ResourceLoaders, pathWithVariables{p})
	})
	return err
}

// pathWithVariables is a loader.ResourceLoader for the files of include and extends.
type pathWithVariables struct{ project *types.Project }

func (pathWithVariables) Accept(path string) bool { return hasVariable(path) }

func (l pathWithVariables) Load(_ context.Context, path string) (string, error) {
	path, err := template.Substitute(path, l.project.Environment.Resolve)
	if err != nil || path == "" {
		return "", err
	}
	return l.project.RelativePath(path), nil
}

func (l pathWithVariables) Dir(path string) string {
	path, _ = l.Load(context.Background(), path) // the loader has called Load before
	return filepath.Dir(path)
}

// at returns what the files have below some keys, or nil.
func (o *original) at(keys ...string) any {
	var value any = o.model
	for _, key := range keys {
		mapping, _ := value.(map[string]any)
		value = mapping[key]
	}
	return value
}

// written returns what the files have below some keys of the service, or nil.
func (g *group) written(keys ...string) any {
	return g.file.original.at(append([]string{"services", g.Name}, keys...)...)
}

var (
	dollar       = regexp.MustCompile(`\$(\$|\{|[A-Za-z_]\w*)`)
	variableName = regexp.MustCompile(`\$\{?[A-Za-z_]\w*`)
)

// pieces yields the variables of a text and what is between them, and which of the two each is.
func pieces(text string) func(yield func(piece string, isVariable bool) bool) {
	return func(yield func(string, bool) bool) {
		for {
			at := dollar.FindStringIndex(text)
			if at == nil {
				yield(text, false)
				return
			}
			end := at[1]
			for depth := strings.Count(text[at[0]:end], "{"); depth > 0 && end < len(text); end++ {
				depth += strings.Count(text[end:end+1], "{") - strings.Count(text[end:end+1], "}")
			}
			if !yield(text[:at[0]], false) || !yield(text[at[0]:end], text[at[0]:end] != "$$") {
				return
			}
			text = text[end:]
		}
	}
}

func hasVariable(text string) bool {
	for _, isVariable := range pieces(text) {
		if isVariable {
			return true
		}
	}
	return false
}

// references translates a text from the syntax of Compose to that of cluster files.
func references(text string) string {
	var result strings.Builder
	literal := ""
	for piece, isVariable := range pieces(text) {
		if !isVariable {
			literal += strings.ReplaceAll(piece, "$$", "$")
			continue
		}
		kept := strings.TrimRight(literal, "$") // a dollar would escape the reference
		result.WriteString(escaped(kept) + strings.Repeat("${env $}", len(literal)-len(kept)))
		literal = ""
		if name, inBraces := strings.CutPrefix(piece, "${"); inBraces {
			result.WriteString("${env " + name)
		} else {
			result.WriteString("${env " + piece[1:] + "}")
		}
	}
	return result.String() + escaped(literal)
}

// referring returns a text of the files as YAML if it has variables, and else the YAML of its value.
func referring(written any, value string) string {
	if text, _ := written.(string); hasVariable(text) {
		return strconv.Quote(references(text))
	}
	return value
}

// words returns a command as YAML items. Compose splits a line only after it has replaced the variables.
func (g *group) words(written any, values []string) (items []string) {
	if line, _ := written.(string); hasVariable(line) {
		return []string{strconv.Quote("${split " + line + "}")}
	}
	list, _ := written.([]any)
	for i, value := range values {
		items = append(items, g.literal(value))
		if i < len(list) {
			items[i] = referring(list[i], items[i])
		}
	}
	return items
}

// find returns a field that suits, and whose first variable occurs in what is written.
func (o *original) find(written any, suits func(field) bool) (_ field, found bool) {
	names := variableName.FindAllString(fmt.Sprint(written), -1)
	for _, f := range slices.SortedFunc(slices.Values(o.fields), byText) {
		if suits(f) && slices.Contains(names, variableName.FindString(f.text)) {
			return f, true
		}
	}
	return field{}, false
}

func byText(a, b field) int { return strings.Compare(a.text, b.text) }

// part returns the YAML for a value that the loader has taken out of a longer text, such as the target of a volume.
func (g *group) part(value string, written ...any) string {
	bare := strings.TrimSuffix(value, "/")
	if f, found := g.file.original.find(written, func(f field) bool { return path.Clean(f.value) == bare }); found {
		if !strings.HasSuffix(f.value, "/") {
			f.text += value[len(bare):]
		}
		return referring(f.text, "")
	}
	return g.literal(value)
}

// target is like part for a path on the machine. That of a config or a secret may be relative to their usual folder.
func (g *group) target(at string) string {
	for _, kind := range [][2]string{{"configs", "/"}, {"secrets", "/run/secrets/"}} {
		isRelative := func(f field) bool { return !path.IsAbs(f.value) && path.Join(kind[1], f.value) == at }
		if f, found := g.file.original.find(g.written(kind[0]), isRelative); found {
			return referring(kind[1]+f.text, "")
		}
	}
	return g.part(at, g.written("volumes"), g.written("configs"), g.written("secrets"), g.written("working_dir"))
}

// path returns the YAML for a real path. One that begins with the working directory is a path in the project.
func (f *file) path(written any, path string) string {
	from, found := f.original.find(written, func(from field) bool {
		return from.value != "" && filepath.Clean(f.project.RelativePath(from.value)) == filepath.Clean(path) &&
			strings.TrimLeft(variableName.FindString(from.text), "${") != "PWD"
	})
	if !found {
		return scalar(relative(f.folder, path))
	}
	if base := relative(f.folder, f.project.WorkingDir); base != "." && !filepath.IsAbs(from.value) &&
		!strings.HasPrefix(from.value, "~") {
		from.text = strings.ReplaceAll(base, "$", "$$") + "/" + from.text
	}
	return referring(from.text, "")
}

// hide replaces the values of variables in a part of a note, where they are whole words.
func (f *file) hide(text string) string {
	values := f.original.values
	longestFirst := func(a, b string) int { return len(values[b]) - len(values[a]) }
	for _, name := range slices.SortedStableFunc(slices.Values(slices.Sorted(maps.Keys(values))), longestFirst) {
		value := strings.TrimPrefix(values[name], "./")
		word, err := regexp.Compile(`(^|[^\pL\pN{])` + regexp.QuoteMeta(value) + `($|[^\pL\pN}])`)
		if err == nil && strings.Trim(value, "./") != "" && f.find(value) == nil {
			text = word.ReplaceAllString(text, "${1}$${"+name+"}${2}")
		}
	}
	return text
}

// noteIncluded names the variables that only the .env of an included project sets. A run does not read that file.
func (f *file) noteIncluded() {
	for name := range f.original.values {
		if _, isSet := f.project.Environment[name]; !isSet {
			f.add(important, "", "List the .env of the included project under dotenv, for these variables", name)
		}
	}
}
